#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// A command in progress whose rule has asked other aggregates (participants), and is waiting for their replies. The command holds the
/// update lock of its aggregate, so the aggregate's state cannot change meanwhile. If the aggregate is the transaction's coordinator,
/// destroying this object aborts the transaction, unless the transaction has committed. Only the aggregate's entity uses this object.
struct open_decision {
  /// A command makes its asks in rounds: it sends a group of asks, and waits for their replies before it sends the next group. This enum
  /// says why the asks of a round are made.
  enum class round : std::uint8_t {
    rule,        ///< the application's rule made the asks, and gets their replies
    lookup,      ///< one ask that locks and reads a collection, because the rule has looked something up in it
    validation,  ///< asks that confirm the transaction's read locks in other shards; always the last round before the commit
  };
  struct pending_ask {
    std::uint64_t ask = 0;  ///< the ask's number; reset to 0 when the reply arrives
    std::array<std::uint8_t, 8> span_id{};
    std::string_view what;
    std::uint16_t context = 0;
    std::uint64_t id = 0;  ///< the participant's id; 0 if it is not known yet
    std::int64_t began_us = 0;
  };

  open_decision(transaction_ptr of, transaction_manager* if_coordinator, decision_path at)
      : transaction(std::move(of)), coordinator_of(if_coordinator), path(std::make_shared<const decision_path>(std::move(at))) {}
  open_decision(const open_decision&) = delete;
  open_decision& operator=(const open_decision&) = delete;
  ~open_decision() { abort(); }

  void abort() const {
    if (coordinator_of != nullptr) coordinator_of->abort(*transaction);
  }
  /// Whether the transaction is in the shrinking phase of two-phase locking: it may have released shared locks, and must therefore take no
  /// further lock.
  bool is_shrinking() const noexcept { return present == round::validation; }

  const transaction_ptr transaction;
  transaction_manager* const coordinator_of;
  const std::shared_ptr<const decision_path> path;
  delivery_ptr cause;
  round present = round::rule;
  lookup_results lookups;
  std::vector<value> if_rejected;
  std::vector<value> replies;  ///< the replies from all rounds of the rule
  /// The asks of the current round. If the application's rule made these asks (round::rule), their replies are stored in the last elements
  /// of `replies`.
  std::vector<pending_ask> pending_asks;
  /// The number of the first ask of the current round. The asks of a round have consecutive numbers.
  std::uint64_t first_ask = 0;
  std::size_t answered = 0;  ///< all of pending_asks before this index have their replies
  /// The earliest rejection so far by a participant's rule. `pending_asks` is cut off before the rejected ask, because the replies to later
  /// asks no longer matter.
  std::optional<rejection> rejected;
};

}  // namespace crema::actors
