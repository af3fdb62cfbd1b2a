// Keeps a timer from overtaking a message that another shard stored before the timer was due (docs/adr/0101). Each shard that can send to
// the timer's context is asked for the last message in its outbox. The timer may fire once those have arrived. No clocks are compared.
//
// A part of the actor `arrivals`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/messaging/outbox_inquiry.hpp"
#include "actors/network/shard_requests.hpp"

namespace crema::actors {

/// From the timers to `arrivals`, and back once the context's timers that are due by then may fire. It is ignored while an earlier one for
/// the context is open.
struct timer_clearance {
  std::uint16_t context = 0;
  std::int64_t due_by_ms = 0;  ///< wall clock
  std::int64_t jumped_ms = 0;  ///< clock::jumped_ms() at that reading
};

struct timer_gate_dependencies : shard_dependencies {
  const locator& locations;
  actors::directory& directory;
  request_endpoint& network;
};

class timer_gate {
 public:
  static constexpr milliseconds look_every{200};
  /// Timers no longer wait for a shard that has been silent for so long. Longer than an election, and than the start of a cluster.
  static constexpr milliseconds patience{10'000};

  /// Gives the last message for a context that has been dispatched here, of those from a shard.
  using arrived_function = std::function<storage::message_id(shard_id from, stored_id context)>;
  /// The answers of other shards go to `owner`, which passes them to take_answer().
  timer_gate(const timer_gate_dependencies& shared, caf::actor_addr owner, arrived_function arrived)
      : shared_(shared), owner_(std::move(owner)), arrived_(std::move(arrived)) {}

  void request(const timer_clearance& wanted);
  void take_answer(const response_to<outbox_inquiry>& answer);
  /// Call it when messages have arrived.
  void proceed();
  /// While this is true, call count_silence() at the interval `look_every`.
  bool is_waiting() const noexcept { return !rounds_.empty(); }
  void count_silence();
  /// Ends its inquiries.
  void cancel() { rounds_.clear(); }

  /// Answers another shard. Call it after a barrier that follows the question: it also confirms that this node leads.
  outbox_end answer(shard_id asker, const outbox_inquiry& question) const;

 private:
  // It outlasts its clearance while a sender is silent, so that the sender's return is noticed.
  struct round {
    shard_requests<outbox_inquiry> inquiries;
    std::optional<timer_clearance> wanted;                             // nullopt: it was given
    std::map<shard_id, std::optional<storage::message_id>> awaited{};  // by sender; nullopt: it has not answered
  };

  bool is_unreachable(shard_id sender) const;

  const timer_gate_dependencies shared_;
  const caf::actor_addr owner_;
  const arrived_function arrived_;
  const std::int64_t began_ms_ = shared_.time.steady_ms();
  std::map<std::uint16_t, round> rounds_;     // by context
  std::map<shard_id, milliseconds> silence_;  // counted in looks, so that a pause of this process does not count
};

}  // namespace crema::actors
