#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <crema/decider.hpp>
#include "kernel/aggregate_lock.hpp"
#include "kernel/deadlocks.hpp"
#include "kernel/tentative_reply.hpp"

namespace crema::kernel {

/// A command in progress that has asked other aggregates (participants). It makes its asks in rounds: it sends a group of asks, and waits
/// for their replies before it sends the next group. Meanwhile it holds the update lock of its aggregate, so the aggregate's state cannot
/// change.
///
///   rule, search, invalidation ──▶ preparation ──▶ validation
///
/// The rounds on the left repeat in any order. Only a coordinator begins the other two.
struct decision {
  enum class round : std::uint8_t {
    rule,          ///< the application's rule made the asks, and gets their replies
    search,        ///< asks that lock and read ranges in other shards
    invalidation,  ///< asks that invalidate the other shards' copies of the aggregate
    preparation,   ///< asks that make the tentative replies final
    validation,    ///< asks that confirm the transaction's shared locks in other shards; always the last round before the commit
  };
  struct pending_ask {
    std::uint64_t ask = 0;  ///< the ask's number; reset to 0 when the reply arrives
    std::array<std::uint8_t, 8> span_id{};
    std::string_view what;
    std::uint16_t context = 0;
    std::uint64_t id = 0;  ///< the participant's id; 0 if it is not known yet
    std::int64_t began_us = 0;
  };
  struct unprepared_reply {
    static constexpr auto of_rejection = ~std::size_t{0};
    tentative_reply reply;
    std::size_t index = of_rejection;  ///< in `replies`
  };
  /// A run of the rule that has seen a tentative reply, and whose result has been acted on.
  struct past_run {
    timestamp at;
    std::size_t replies = 0;
    result<outcome> decided;
  };

  decision(transaction_ptr of, bool coordinates, decision_path at)
      : transaction(std::move(of)), is_coordinator(coordinates), path(std::make_shared<const decision_path>(std::move(at))) {}
  decision(const decision&) = delete;
  decision& operator=(const decision&) = delete;
  virtual ~decision() = default;

  /// Begins a round of `count` asks, which have consecutive numbers. Add them to `pending_asks`.
  void begin_round(round kind, std::size_t count, std::uint64_t first_number);
  /// Returns null if the reply to this ask is not needed.
  pending_ask* find_pending(std::uint64_t ask) noexcept;
  void on_answer(pending_ask& q, value answer, tentative_reply&& tentative_one);
  /// Handles a rejection by a participant's rule. Of several, that of the first ask is kept, so the order of the replies does not matter.
  void on_rejection(pending_ask& q, rejection why, tentative_reply&& tentative_one);
  /// Whether the round has all the replies that matter.
  bool has_all_replies() noexcept;
  /// Whether the transaction is in the shrinking phase of two-phase locking: it may have released shared locks, and must therefore take no
  /// further lock.
  bool is_shrinking() const noexcept { return present == round::validation; }

  const transaction_ptr transaction;
  const bool is_coordinator;
  const std::shared_ptr<const decision_path> path;
  round present = round::rule;
  std::vector<pending_ask> pending_asks;  ///< the asks of the present round
  std::vector<value> replies;             ///< the replies from all rounds of the rule
  std::optional<rejection> rejected;
  std::vector<value> if_rejected;  ///< the events that the rule has named for that case
  std::vector<unprepared_reply> unprepared;
  /// If a preparation changes a reply (`has_revised_replies`), these runs must come out the same with the new replies.
  std::vector<past_run> past_runs;
  bool has_revised_replies = false;
  bool has_invalidated_copies = false;

 private:
  std::size_t position_of(pending_ask& q) const noexcept;

  std::uint64_t first_ask_ = 0;
  std::size_t answered_ = 0;     // all of pending_asks before this index have their replies
  std::size_t first_reply_ = 0;  // the index in `replies` for the first ask of a round of the rule
};

}  // namespace crema::kernel
