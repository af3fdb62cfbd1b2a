// The timer gate prevents a timer from overtaking a message that another shard stored before the timer was due (ADR 101). For
// example, a payment that was recorded in time must arrive before the timer that would cancel the unpaid order.
//
// The gate asks each shard that can send to the timer's context for the last message in its outbox. The timer may fire once all of these
// messages have arrived. So the clocks of different shards are never compared.
//
// The timer gate is a part of the actor `arrivals`, and runs only in that actor.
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

/// A request for permission (clearance) to fire a context's timers that are due by `due_by_ms`. The timer actor sends it to the actor
/// `arrivals`, which sends it back once all earlier messages from other shards have arrived. A request is ignored while an earlier request
/// for the same context is pending.
struct timer_clearance {
  std::uint16_t context = 0;
  std::int64_t due_by_ms = 0;  ///< on the wall clock
  std::int64_t jumped_ms = 0;  ///< the value of clock::jumped_ms() when `due_by_ms` was read
};

struct timer_gate_dependencies : shard_dependencies {
  const locator& locations;
  actors::directory& directory;
  request_endpoint& network;
};

class timer_gate {
 public:
  static constexpr milliseconds check_interval{200};
  /// Timers stop waiting for a shard that has not responded for this long. This is longer than an election, and longer than the start of a
  /// cluster.
  static constexpr milliseconds sender_timeout{10'000};

  /// Returns the id of the last message from the shard `from` to `context` that has been dispatched in this shard.
  using arrived_function = std::function<storage::message_id(shard_id from, stored_id context)>;
  /// The responses of other shards are sent to `owner`, which must pass them to handle_response().
  timer_gate(const timer_gate_dependencies& shared, caf::actor_addr owner, arrived_function arrived)
      : shared_(shared), owner_(std::move(owner)), arrived_(std::move(arrived)) {}

  void request(const timer_clearance& wanted);
  void handle_response(const response_to<outbox_inquiry>& answer);
  /// Lets the due timers of a context fire if all earlier messages from other shards have arrived. Call this whenever messages have
  /// arrived.
  void proceed();
  /// Whether the gate is waiting for another shard. While it is, call check_timeouts() every `check_interval`.
  bool is_waiting() const noexcept { return !rounds_.empty(); }
  void check_timeouts();
  /// Cancels all open inquiries to other shards.
  void cancel() { rounds_.clear(); }

  /// Answers the inquiry of another shard. Call this only after a journal barrier that began after the inquiry arrived. The barrier makes
  /// the outbox durable, and confirms that this node is still the leader.
  outbox_end answer(shard_id requester, const outbox_inquiry& question) const;

 private:
  // The inquiries to other shards that one request to fire timers has caused. If a shard does not respond, the timers eventually fire
  // anyway, but the inquiry stays open, so that the gate notices when that shard returns.
  struct round {
    shard_requests<outbox_inquiry> inquiries;
    std::optional<timer_clearance> wanted;  // the request to fire timers; nullopt once it is granted
    // For each shard that is still awaited, the id of the last message in its outbox; nullopt until that shard has responded.
    std::map<shard_id, std::optional<storage::message_id>> awaited{};
  };

  bool is_unreachable(shard_id sender) const;

  const timer_gate_dependencies shared_;
  const caf::actor_addr owner_;
  const arrived_function arrived_;
  const std::int64_t began_ms_ = shared_.time.steady_ms();
  std::map<std::uint16_t, round> rounds_;  // by context
  // How long each sender has not responded. This grows by one interval per check, so that a pause of this process does not count.
  std::map<shard_id, milliseconds> unresponsive_for_;
};

}  // namespace crema::actors
