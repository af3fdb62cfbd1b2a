// The asks that this shard has sent to other shards, until their replies and votes have arrived.
//
//   sent ──reply──▶ answered
//     ├───early reply──▶ answered, and awaiting its vote ──reply──▶ voted
//     ├───retry──▶ declined ──on_timeouts()──▶ failed
//     └───on_timeouts()──▶ failed
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kernel/messages.hpp"
#include "kernel/transaction.hpp"

namespace crema::kernel {

/// An ask for another shard. The runtime derives from this type, to know whom to answer.
struct remote_ask {
  remote_ask() = default;
  remote_ask(const remote_ask&) = delete;
  remote_ask& operator=(const remote_ask&) = delete;
  virtual ~remote_ask() = default;

  transaction_ptr transaction;
  shard_id to = 0;
  std::string body;
  std::int64_t since_ms = 0, deadline_ms = 0;
};
using remote_ask_ptr = std::unique_ptr<remote_ask>;

enum class shard_health : std::uint8_t { up, restarting, unreachable };

/// Why an ask gets no reply.
enum class ask_failure : std::uint8_t { none, transaction_ended, declined, unreachable, restarting, timed_out };

class ask_sender {
 public:
  /// How often on_timeouts() must be called while the sender is not idle.
  static constexpr std::chrono::milliseconds timeout_interval{10};

  struct effects {
    std::vector<addressed_message> messages = {};
    std::vector<std::pair<remote_ask_ptr, ask_failure>> failed = {};
    bool has_complete_votes = false;  ///< some transaction no longer awaits a vote, so this shard's own reply may leave
  };
  using health_of = std::function<shard_health(shard_id)>;

  /// Sends an ask to the incarnation `server` of its shard's ask server. `epoch` is the sequence of a record that this leader has
  /// committed.
  message send(remote_ask_ptr ask, std::uint64_t server, std::uint64_t epoch, std::int64_t now_ms);
  /// Keeps an ask that cannot be sent at the moment. It fails in the next on_timeouts(), so that its transaction does not repeat at once.
  void decline(remote_ask_ptr ask, setback why);
  /// Handles a reply, an early reply or a retry. Returns the ask if the message answers it.
  remote_ask_ptr on_response(const message& m, effects& out);
  /// Repeats the asks that have had no response for resend_interval.
  effects on_resend_timer(std::int64_t now_ms);
  effects on_timeouts(std::int64_t now_ms, const health_of& health);
  /// Gives up all asks and votes.
  effects stop();
  bool is_idle() const noexcept { return sent_.empty() && declined_.empty() && votes_.empty(); }

  /// Whether the ask must fail now. Notes the setback of its transaction, if it is one.
  static ask_failure failure_of(const remote_ask& ask, std::int64_t now_ms, shard_health health);

 private:
  struct sent_ask {
    remote_ask_ptr ask;
    std::uint64_t server = 0;
    std::int64_t sent_ms = 0;
  };
  struct awaited_vote {
    transaction_ptr transaction;
    shard_id from = 0;
    std::uint64_t server = 0;
    std::int64_t sent_ms = 0, deadline_ms = 0;
  };

  static message transmit(ask_id id, sent_ask& sent, std::int64_t now_ms);
  void end_vote(ask_id of, setback if_missing, effects& out);

  std::uint64_t last_number_ = 0;
  std::map<ask_id, sent_ask> sent_;
  std::map<ask_id, awaited_vote> votes_;
  std::vector<std::pair<remote_ask_ptr, setback>> declined_;
};

}  // namespace crema::kernel
