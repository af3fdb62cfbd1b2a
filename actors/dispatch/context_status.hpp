// The status that a context publishes, for health, metrics and operators. Thread-safe.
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
#include "storage/layout/used_numbers.hpp"

namespace crema::actors {

enum class circuit_state : std::uint8_t { closed, open, half_open };
constexpr std::string_view name_of(circuit_state s) noexcept {
  constexpr std::string_view names[] = {"CLOSED", "OPEN", "HALF_OPEN"};
  return names[static_cast<std::size_t>(s)];
}

struct circuit_counts {
  std::uint32_t calls = 0, failed = 0, slow = 0;
};

/// Why a circuit opened.
struct circuit_opening {
  timestamp at;
  circuit_counts window;   ///< as it was then
  std::string last_error;  ///< of the calls that failed; empty: they were only slow
};

struct bulkhead_status {
  std::atomic<circuit_state> state{circuit_state::closed};
  std::atomic<std::uint32_t> calls{0}, window_failed{0}, window_slow{0}, in_flight{0}, queued{0};
  std::atomic<std::uint64_t> passed{0}, refused{0}, timed_out{0}, failed{0};
  std::atomic<bool> has_owner{false};                    ///< a bulkhead publishes here, and supervises the partitions
  synchronized<std::optional<circuit_opening>> opening;  ///< the last opening; nullopt if the circuit never opened
};

/// The status of an external service, in addition to its bulkhead's.
struct service_status {
  std::atomic<bool> paused{false};  ///< after a restore: only calls that read are sent
  timestamp restored_at;            ///< of the last restore; set before any actor runs
  /// Until this time on the steady clock, requests that would make a fails_fast() call are rejected.
  std::atomic<std::int64_t> rejects_until_ms{0};
  /// Likewise while this many calls are in flight or queued.
  std::atomic<std::int64_t> calls_max{std::numeric_limits<std::int64_t>::max()};
  std::atomic<std::uint64_t> untried_from{0};  ///< no call with this sequence or a later one was sent in this run
  synchronized<std::string> unauthorized;      ///< why the service refused the credentials in its last answer; empty: it did not
  synchronized<std::string> refusal;           ///< the reason for the last of repeated refusals; empty: there are none
};

/// One context's live counters.
struct context_status {
  context_settings settings;  ///< set before any actor runs
  std::atomic<bool> running{false};
  std::atomic<bool> stopped{false};  ///< by an operator, perhaps before this run. A context that is neither is starting
  std::atomic<std::int64_t> active{0};
  std::vector<std::atomic<std::int64_t>> active_in;  ///< by partition
  std::atomic<std::int64_t> mailbox{0};              ///< deliveries in flight or queued
  std::atomic<std::int64_t> outbox{0};               ///< durable messages whose consumption is not on disk yet
  std::vector<std::atomic<std::int64_t>> leaving;    ///< the same for messages to this context in other shards, by shard
  std::atomic<std::int64_t> timers{0};               ///< that have not fired
  std::atomic<std::uint64_t> restarts{0};
  std::atomic<std::uint64_t> dead_letters{0};
  std::atomic<std::uint64_t> failing_receivers{0};      ///< groups of calls whose last attempt failed
  std::atomic<std::uint64_t> waiting_for_receivers{0};  ///< the calls that wait in those groups
  std::atomic<int> lanes_closed{0};                     ///< partitions that do not take requests yet, or their bulkhead
  std::atomic<std::uint64_t> last_id{0};                ///< highest number allocated
  /// By view: its committed rows show all records before this sequence.
  std::vector<std::atomic<std::uint64_t>> committed_view_positions;
  std::vector<std::atomic<std::uint64_t>> asks_to_other_shards;  ///< of its aggregates, by the partner's context
  storage::used_numbers recorded;                                ///< aggregates that have recorded something
  bulkhead_status bulkhead;
  service_status service;

  /// `key`: of a keyed aggregate. `of_parent`: the record that creates a child.
  std::uint64_t allocate_id(const context_declaration& of, const runtime_settings& s, std::string_view key = {},
                            const storage::journal_record* of_parent = nullptr) {
    const auto in = of.microservice.within(s.place);
    // A parent in another microservice allocates in its own shard. So children take every second number, and requests the others.
    const bool takes_turns = of.parent && of.microservice.count > 1;
    const auto after = [&](std::uint64_t last) {
      const auto next = next_number(last, in);
      return takes_turns && (next / in.shards % 2 == 1) != (of_parent != nullptr) ? next + in.shards : next;
    };
    auto before = last_id.load();
    if (s.choose_number) return note_allocated(s.choose_number({of, key, of_parent, after(before)}));
    while (!last_id.compare_exchange_weak(before, after(before))) {}
    return after(before);
  }
  /// For a number that was allocated elsewhere. Returns it.
  std::uint64_t note_allocated(std::uint64_t id) noexcept {
    for (auto last = last_id.load(); last < id && !last_id.compare_exchange_weak(last, id);) {}
    return id;
  }
  /// The message count of this lane, and of the lanes that share its limit.
  std::atomic<std::int64_t>& waiting_in(storage::lane where) noexcept {
    const auto shard = storage::destination_shard(where);
    return shard ? leaving[*shard] : outbox;
  }
  std::int64_t all_waiting() const noexcept { return undelivered() + timers.load(); }
  std::int64_t undelivered() const noexcept {
    return std::accumulate(leaving.begin(), leaving.end(), outbox.load(), [](auto sum, const auto& n) { return sum + n.load(); });
  }
};

}  // namespace crema::actors
