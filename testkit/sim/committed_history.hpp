// The journal of a run, arranged by transaction and by aggregate, with the logged decision of each step. The checks of serializability
// read it (serializability.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "testkit/sim/decision_log.hpp"
#include "testkit/sim/final_state.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

using transaction_index = std::size_t;

struct versioned_state {
  value fields;
  std::uint64_t version = 0;
};

/// A journal record that resulted from a rule's decision, together with that decision.
struct committed_step {
  const storage::journal_record& record;
  const logged_decision& decision;  ///< the rule's final decision, after the replies to all its asks had arrived
  versioned_state before;

  /// Whether the step has no event, timer or call. Only a coordinator writes a record for such a step, in order to consume a message, store
  /// an idempotency key, or commit the participants' steps.
  bool only_reads() const noexcept { return decision.only_reads(); }
  /// Whether the record contains the events of `recording_if_rejected`, which means that the transaction has aborted.
  bool records_rejection() const noexcept { return !decision.decided->asks.empty(); }
};

/// All steps of one transaction at one aggregate, except those that only read. No other transaction sees the states between them.
struct aggregate_change {
  transaction_index transaction = 0;
  std::vector<const committed_step*> steps;
};

struct aggregate_history {
  std::vector<versioned_state> states;  ///< changes[i] leads from states[i] to states[i + 1]
  std::vector<aggregate_change> changes;
};

class committed_history {
 public:
  using aggregate_id = std::pair<std::uint16_t, std::uint64_t>;  ///< context and id

  /// Reports a violation for each record whose events match no logged decision. `end` and `log` must outlive the history.
  committed_history(const final_state& end, const decision_log& log, violations& found);

  /// False if the constructor has reported a violation. The history must not be used in that case.
  bool is_complete() const noexcept { return is_complete_; }
  /// The steps of each transaction that has a record.
  const std::vector<std::vector<const committed_step*>>& transactions() const noexcept { return transactions_; }
  const std::map<aggregate_id, aggregate_history>& aggregates() const noexcept { return aggregates_; }
  /// The aggregates that a decision may belong to. There is always at least one. There are several only if an erasure has freed a key, and
  /// a new aggregate has reused the key.
  std::vector<const aggregate_history*> aggregates_of(const logged_decision& d) const;
  /// The ids of the aggregates that have had this key.
  std::vector<std::uint64_t> ids_with_key(std::uint16_t context, const std::string& key) const;
  /// The transaction whose policy, timer or call has sent the message that the record consumes.
  std::optional<transaction_index> cause_of(const storage::journal_record& r) const;

  bool exists(std::uint16_t context, const versioned_state& state) const;
  versioned_state folded(std::uint16_t context, const versioned_state& state, const std::vector<value>& events) const;
  /// Runs the rule of a logged decision again, on the given state. An exception from the rule counts as a rejection.
  result<outcome> decide_again(const logged_decision& d, const versioned_state& state, const std::vector<value>& replies) const;
  /// Decides the steps again in order, starting from `state`, and returns the resulting state. Fails if a rule now rejects its command or
  /// sends an ask.
  result<versioned_state> apply_again(std::span<const committed_step* const> steps, versioned_state state) const;

  /// The aggregate's name for a violation message, such as "account/1".
  std::string name_of(std::uint16_t context, std::uint64_t id) const;

 private:
  void add(const storage::journal_record& r, const decision_log& log, violations& found);
  std::optional<transaction_index> sender_of(shard_id shard, storage::message_id message) const;

  const final_state& end_;
  bool is_complete_ = true;
  std::deque<committed_step> steps_;
  std::vector<std::vector<const committed_step*>> transactions_;
  std::map<aggregate_id, aggregate_history> aggregates_;
  std::vector<aggregate_history> never_changed_;  // by context: the history of an aggregate that has no records
  std::map<std::pair<std::uint16_t, std::string>, std::vector<std::uint64_t>> ids_by_key_;
  std::map<storage::record_ref, const storage::journal_record*> records_;
  std::map<storage::record_ref, transaction_index> transaction_of_;  // by the record of any step
};

/// Like testing::same(), but two empty values are also the same.
bool is_same_or_both_empty(const value& a, const value& b);
bool are_same_events(const std::vector<value>& a, const std::vector<value>& b);
/// Formats the values as a comma-separated list for a violation message. An empty list gives "nothing".
std::string listed(const std::vector<value>& all);

}  // namespace crema::sim
