// The faults of a run. The list of faults is generated from the seed or given explicitly, and can be shrunk. These functions have no side
// effects; fault_driver applies the faults.
//
// Some kinds of fault act on the node from outside, for example on its actors, its disk or its clock. The inject_* kinds use the node's own
// fault registry. The remaining kinds apply only to files, clusters or external services.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "testkit/rng.hpp"

namespace crema::sim {

enum class fault_kind : std::uint8_t {
  crash,        ///< kill -9 of the node
  kill_entity,  ///< each kill_* fault kills an actor of that kind that is about to run
  kill_partition,
  kill_bulkhead,
  kill_projector,
  kill_calls,  ///< the dispatcher of calls or notifications
  kill_timers,
  kill_context,  ///< a context's supervisor
  kill_root,
  commit_lost,    ///< a commit fails and is not on the disk
  commit_kept,    ///< a commit fails, but is on the disk
  disk_full,      ///< every write fails for a while, also after a restart
  disk_slow,      ///< the disk completes no commit for a while
  clock_forward,  ///< the wall clock jumps
  clock_back,
  stop_context,  ///< a context is stopped for a while
  sink_fails,    ///< notifications fail for a while
  inject_crash,  ///< an entity crashes while it handles a message
  inject_throw,
  inject_slow,
  inject_hang,
  inject_drop,  ///< drops messages on the route between two contexts
  inject_delay,
  inject_repeat,
  inject_reorder,
  inject_full,     ///< a mailbox is full
  inject_stall,    ///< a projector stalls
  cut_power,       ///< during an upcoming file operation, and maybe again during the restart
  fail_file,       ///< an upcoming file operation fails, for lack of space or spuriously
  flip_bit,        ///< flips a bit in the log and in the data file while the node is down
  cut_node,        ///< isolates a node for a while
  cut_connection,  ///< cuts the link from one node to another, in one direction only
  pause_node,
  hand_over,  ///< the leader transfers its leadership
  // draw_faults() never draws skip_to_timer or the kinds below.
  skip_to_timer,   ///< skips to just before a timer fires, so that it races with requests
  lose_requests,   ///< from now on, some requests to external services do not arrive, or get 503
  lose_responses,  ///< some requests are executed, but the response is lost or is a proxy's 502
  slow_service,    ///< some requests run for seconds, so that a retry arrives meanwhile
  /// Some requests get an internal error, which is stored under their idempotency key. Most of these requests are executed later.
  store_errors,
  lose_webhooks,     ///< some webhooks are never sent
  shuffle_webhooks,  ///< some webhooks arrive late or twice
  service_outage,    ///< services stop responding, and minutes or days pass before they are back
  /// Restores the data to an earlier record, while the services keep their state. Only for one node with one shard.
  restore,
};

struct fault {
  fault_kind kind{};
  std::uint64_t step = 0;  ///< the scheduler step at which it fires
  std::uint64_t pick = 0;  ///< selects the target or duration, depending on the kind
  friend bool operator==(const fault&, const fault&) = default;
};
using fault_list = std::vector<fault>;

/// Formats the faults as KIND@STEP:PICK, for example "crash@120:7,kill-entity@300:1". An empty list gives "none".
std::string to_text(const fault_list& faults);
/// Parses the result of to_text(). Throws std::invalid_argument, with a message that names the malformed part.
fault_list parse_faults(std::string_view text);
std::string_view name_of(fault_kind kind) noexcept;
/// The kind's name in the node's fault registry. Empty for a kind that acts on the node from outside.
std::string_view registry_name_of(fault_kind kind) noexcept;
const std::vector<fault_kind>& all_fault_kinds();
/// Whether the fault persists until it is healed.
bool lasts(fault_kind kind) noexcept;

/// Whether the fault affects a share of the requests or webhooks of external services, starting at the fault's step.
bool is_service_message_fault(fault_kind kind) noexcept;

/// Where a system runs. A single node's files are in memory, where they never fail, or on a faulty disk. A cluster has a faulty disk.
enum class place : std::uint8_t { in_memory, on_files, on_cluster };
/// Returns faults in step order. Each run uses a random subset of kinds and a random density, often favoring kinds specific to `where`.
fault_list draw_faults(testing::rng& random, std::uint64_t steps, place where);

}  // namespace crema::sim
