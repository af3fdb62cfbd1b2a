// The messages between the ask client of one shard and the ask server of another shard (ADR 1). Any message may be lost, delayed or
// duplicated. The format is FROZEN, and is described in docs/internals/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "kernel/retry_rule.hpp"
#include "storage/layout/record.hpp"

namespace crema::kernel {

/// Identifies an ask to another shard. The ids of one shard's asks always increase, even when the shard's leader changes.
struct ask_id {
  std::uint64_t epoch = 0;  ///< the sequence of a record that the leader of the asking shard has committed
  std::uint64_t number = 0;
  friend auto operator<=>(const ask_id&, const ask_id&) = default;
};

struct message {
  enum class kind : std::uint8_t {
    ask = 1,    ///< an ask; `number` is the time until its deadline, in milliseconds
    abort = 2,  ///< `transaction` has aborted
    reply = 3,  ///< the reply to `ask`, which is also the participant's vote to commit
    /// The ask will get no reply, because its transaction has had a setback, which is the one byte of the body. `number` is the highest
    /// ask_id::epoch that the server has accepted from the asking shard.
    retry = 4,
    /// Asks the coordinator's shard whether `transaction`, which is still open in the sending shard, has aborted. `number` is 1 if the
    /// transaction has waited for a lock. The body lists the cases in which one ask of `transaction` waits for another part of
    /// `transaction` itself (decision_waits), so that the coordinator's shard can detect a cycle among these waits.
    inquiry = 5,
    /// `transaction` has committed. `number` is the sequence of the coordinator's record, and the body lists the participants.
    commit = 6,
    committed = 7,  ///< the server has durably recorded the steps of `transaction`
    /// A reply that is sent before the participant's intents are durable, so that the asking shard can continue meanwhile. It is not a vote
    /// to commit; an ordinary `reply` follows as the vote. An early reply is never sent to the coordinator's shard.
    early_reply = 8,
    /// The answer to an inquiry: the coordinator's shard still knows `transaction`, so the participant must keep waiting.
    undecided = 9,
    /// A deadlock search has reached `transaction`. The body has the deadlock_probe.
    search = 10,
    /// Tells the coordinator to abort `transaction`, which is the youngest transaction in a deadlock.
    victim = 11,
  };

  kind is = kind::ask;
  storage::transaction_id transaction{};
  std::uint64_t number = 0;
  ask_id ask{};
  /// An incarnation of the ask server: a number that changes at each start of that server. In a message from the server, this is the
  /// server's current incarnation. In an ask, this is the incarnation to which the ask is addressed; no other incarnation may execute the
  /// ask. In an inquiry, it is 0.
  std::uint64_t server = 0;
  std::string body{};

  static message retry(const storage::transaction_id& of, ask_id ask, setback why, std::uint64_t highest_epoch = 0) {
    return {kind::retry, of, highest_epoch, ask, 0, std::string(1, static_cast<char>(why))};
  }
  /// The setback that a message of the kind `retry` reports.
  kernel::setback setback() const noexcept {
    return body.empty() || body.front() == 0 ? setback::lost_work : static_cast<kernel::setback>(body.front());
  }
};

struct addressed_message {
  shard_id to = 0;
  message what;
};

}  // namespace crema::kernel
