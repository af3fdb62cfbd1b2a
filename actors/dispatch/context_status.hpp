// The live status of a context. The context's actors write it, and health checks, metrics and operator reports read it. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <numeric>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/settings.hpp"
#include "core/base/process/synchronized.hpp"
#include "storage/layout/record.hpp"
#include "storage/layout/used_ids.hpp"

namespace crema::actors {

enum class circuit_state : std::uint8_t { closed, open, half_open };
constexpr std::string_view name_of(circuit_state s) noexcept {
  constexpr std::string_view names[] = {"CLOSED", "OPEN", "HALF_OPEN"};
  return names[static_cast<std::size_t>(s)];
}

struct circuit_counts {
  std::uint32_t calls = 0, failed = 0, slow = 0;
};

/// When and why a circuit breaker opened.
struct circuit_opening {
  timestamp at;
  circuit_counts window;  ///< the calls in the breaker's window at the moment when it opened
  /// The error of the last failed call. It is empty if the calls were only slow.
  std::string last_error;
};

struct bulkhead_status {
  std::atomic<circuit_state> state{circuit_state::closed};
  std::atomic<std::uint32_t> calls{0}, window_failed{0}, window_slow{0}, in_flight{0}, queued{0};
  std::atomic<std::uint64_t> passed{0}, rejected{0}, timed_out{0}, failed{0};
  /// True while a bulkhead actor publishes its status here and supervises the context's partitions.
  std::atomic<bool> has_owner{false};
  synchronized<std::optional<circuit_opening>> opening;  ///< the last opening; nullopt if the circuit never opened
};

/// The status of an external service that the bulkhead_status does not cover.
struct service_status {
  /// True while the service is paused after a restore. Only calls that change nothing at the service are then sent.
  std::atomic<bool> paused{false};
  /// If the calls were paused at the start: the time of the restore, and of the last record that it kept. Set before any actor runs.
  timestamp restored_at, restored_until;
  /// If the calls were paused at the start: the restore may have lost any step before this time. The time of the restore is no such bound,
  /// because it comes from another clock, or from the backup's last record.
  timestamp lost_before;
  /// Until this time on the steady clock, the service's circuit is open. A request is then rejected if it would make a call that is
  /// declared with fails_fast().
  std::atomic<std::int64_t> rejects_until_ms{0};
  /// If at least this many calls to the service are in flight or queued, a request is rejected if it would make a call that is declared
  /// with fails_fast().
  std::atomic<std::int64_t> calls_max{std::numeric_limits<std::int64_t>::max()};
  /// No call that was recorded at this journal sequence or later has been sent to the service since this shard's actors started.
  std::atomic<std::uint64_t> untried_from{0};
  /// Why the service rejected the credentials in its last response. It is empty if the service accepted them.
  synchronized<std::string> unauthorized;
  /// If the service keeps rejecting one type of call, the reason that it gave last. Otherwise empty.
  synchronized<std::string> rejection_reason;
};

/// The live counters and flags of one context in one shard.
struct context_status {
  context_settings settings;  ///< set before any actor runs
  std::atomic<bool> running{false};
  /// True if an operator has stopped the context. The flag is stored, so it survives a restart. A context that is neither running nor
  /// stopped is starting.
  std::atomic<bool> stopped{false};
  std::atomic<std::int64_t> active{0};
  std::vector<std::atomic<std::int64_t>> active_in;  ///< the number of active aggregates in each partition
  std::atomic<std::int64_t> mailbox{0};              ///< the number of deliveries that are queued or being handled
  /// The number of durable messages to this context that are still in the outbox. A message counts until the record of its handling is on
  /// disk.
  std::atomic<std::int64_t> outbox{0};
  /// For each other shard, the number of durable messages that wait here to be sent to this context in that shard.
  std::vector<std::atomic<std::int64_t>> leaving;
  std::atomic<std::int64_t> timers{0};  ///< the number of timers that have not fired yet
  std::atomic<std::uint64_t> restarts{0};
  std::atomic<std::uint64_t> dead_letters{0};
  /// The number of external receivers, such as services or webhook endpoints, for which the last attempt to send a call or a notification
  /// failed.
  std::atomic<std::uint64_t> failing_receivers{0};
  /// The number of calls that wait because the last attempt to reach their external receiver failed.
  std::atomic<std::uint64_t> waiting_for_receivers{0};
  /// How many of the context's partition supervisors and bulkheads are starting, and do not accept requests yet.
  std::atomic<int> partitions_closed{0};
  std::atomic<std::uint64_t> last_id{0};  ///< the highest aggregate id that has been allocated
  /// The checkpoint of each view: the view's committed rows reflect all records before this sequence.
  std::vector<std::atomic<std::uint64_t>> committed_view_positions;
  /// How many asks this context's aggregates have sent to other shards, indexed by the participant's context.
  std::vector<std::atomic<std::uint64_t>> asks_to_other_shards;
  storage::used_ids recorded;  ///< the ids of the aggregates that may have a record in the journal
  bulkhead_status bulkhead;
  service_status service;

  /// Allocates the id of a new aggregate. `key` is the aggregate's key, if its context has keys. `of_parent` is the parent's record, if the
  /// new aggregate is a child.
  std::uint64_t allocate_id(const context_declaration& of, const runtime_settings& s, std::string_view key = {},
                            const storage::journal_record* of_parent = nullptr) {
    const auto in = of.microservice.within(s.place);
    // If the parent context is in another microservice, two shards allocate ids for this context. The parent's shard allocates the ids of
    // the children that a parent creates, and this context's shard allocates the other ids. The two shards use alternate ids, so that they
    // never allocate the same id.
    const bool takes_turns = of.parent && of.microservice.count > 1;
    const auto after = [&](std::uint64_t last) {
      const auto next = next_id_in_shard(last, in);
      return takes_turns && (next / in.shards % 2 == 1) != (of_parent != nullptr) ? next + in.shards : next;
    };
    auto before = last_id.load();
    if (s.choose_id) return note_allocated(s.choose_id({of, key, of_parent, after(before)}));
    while (!last_id.compare_exchange_weak(before, after(before))) {}
    return after(before);
  }
  /// Raises `last_id` to an id that was allocated elsewhere, and returns that id.
  std::uint64_t note_allocated(std::uint64_t id) noexcept {
    for (auto last = last_id.load(); last < id && !last_id.compare_exchange_weak(last, id);) {}
    return id;
  }
  /// The counter of the messages that wait in this outbox queue. Queues that share one limit also share the counter.
  std::atomic<std::int64_t>& waiting_in(storage::outbox_queue where) noexcept {
    const auto shard = storage::destination_shard(where);
    return shard ? leaving[*shard] : outbox;
  }
  std::int64_t all_waiting() const noexcept { return undelivered() + timers.load(); }
  std::int64_t undelivered() const noexcept {
    return std::accumulate(leaving.begin(), leaving.end(), outbox.load(), [](auto sum, const auto& n) { return sum + n.load(); });
  }
};

}  // namespace crema::actors
