// The faults of a run. The list is generated from the seed or given explicitly, and can be shrunk. Pure.
//
// Some kinds act on the node from outside (killed actors, the disk, the clock); the injected kinds use its own fault registry. Others apply
// only to files, clusters or external services.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "testkit/rng.hpp"

namespace crema::sim {

enum class fault_kind : std::uint8_t {
  crash,        ///< kill -9 of the node
  kill_entity,  ///< an actor of that kind, when it is about to run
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
  disk_slow,      ///< no commit for a while
  clock_forward,  ///< the wall clock jumps
  clock_back,
  stop_context,  ///< for a while
  sink_fails,    ///< notifications fail for a while
  inject_crash,  ///< an entity ends in the middle of a message
  inject_throw,
  inject_slow,
  inject_hang,
  inject_drop,  ///< on the route between two contexts
  inject_delay,
  inject_repeat,
  inject_reorder,
  inject_full,     ///< a mailbox
  inject_stall,    ///< a projector
  cut_power,       ///< during an upcoming file operation, and maybe again during the restart
  fail_file,       ///< an upcoming file operation fails, for lack of space or spuriously
  flip_bit,        ///< of the log and of the data file, while no node runs
  cut_node,        ///< isolates a node for a while
  cut_connection,  ///< from one node to another, but not back
  pause_node,
  hand_over,         ///< the leader transfers its leadership
  skip_to_timer,     ///< skips to just before a timer fires, so that it races with requests
                     ///< draw_faults() never draws skip_to_timer or the kinds below.
  lose_requests,     ///< from now on, some requests to external services do not arrive, or get 503
  lose_responses,    ///< some are carried out, and the response is lost or is a proxy's 502
  slow_service,      ///< some run for seconds, so that a repetition meets them
  store_errors,      ///< some get an internal error that is stored under their key; most are carried out later
  lose_webhooks,     ///< some are never sent
  shuffle_webhooks,  ///< some come late or twice
  service_outage,    ///< services stop responding, and minutes or days pass before they are back
  restore,           ///< of one node with one shard: its data go back to an earlier record, and the services remember everything
};

struct fault {
  fault_kind kind{};
  std::uint64_t step = 0;  ///< the scheduler step at which it fires
  std::uint64_t pick = 0;  ///< selects the target or duration, depending on the kind
  friend bool operator==(const fault&, const fault&) = default;
};
using fault_list = std::vector<fault>;

/// "crash@120:7,kill-entity@300:1"; "none" for an empty list.
std::string to_text(const fault_list& faults);
/// Throws std::invalid_argument with a sentence that names what cannot be read.
fault_list parse_faults(std::string_view text);
std::string_view name_of(fault_kind kind) noexcept;
/// The kind's name in the node's fault registry. Empty if it is applied from outside.
std::string_view registry_name_of(fault_kind kind) noexcept;
const std::vector<fault_kind>& all_fault_kinds();
/// Whether the fault persists until it is healed.
bool lasts(fault_kind kind) noexcept;

/// Whether it affects some of the requests or webhooks of external services, from its step on.
bool is_service_message_fault(fault_kind kind) noexcept;

/// Where a system runs. A single node's store is in memory or in files; a cluster always uses files.
enum class place : std::uint8_t { in_memory, on_files, on_cluster };
/// Returns faults in step order. Each run uses a random subset of kinds and a random density, often favoring kinds specific to `where`.
fault_list draw_faults(testing::rng& random, std::uint64_t steps, place where);

}  // namespace crema::sim
