// The transaction in which one attempt of a command runs. Most commands need none, so the transaction and the command's open decision are
// created on demand.
//
// The object owns a transaction that the attempt has begun, and the attempt's searches, until a decision takes them over. If no decision
// does, the transaction is aborted when the attempt ends. Only the entity's actor uses it.
#pragma once

#include <memory>

#include "actors/entity/entity_context.hpp"
#include "actors/transactions/open_decision.hpp"

namespace crema::actors {

class attempt_transaction {
 public:
  /// `decision` is that of the command `d`, and may be null. The arguments must outlive this object.
  attempt_transaction(entity_context& entity, delivery_ptr& d, decision_ptr& decision) noexcept : e_(entity), d_(d), decision_(decision) {}
  attempt_transaction(const attempt_transaction&) = delete;
  attempt_transaction& operator=(const attempt_transaction&) = delete;
  ~attempt_transaction() {
    if (begun_) e_.shared.transactions.abort(*begun_);
  }

  /// The command's transaction, or null. For an ask, this is the transaction of its sender.
  transaction* get() const noexcept { return (decision_ ? decision_->transaction : begun_ ? begun_ : d_->transaction()).get(); }
  /// The transaction that a command other than an ask commits, or null.
  const transaction_ptr& to_commit() const noexcept { return decision_ ? decision_->transaction : begun_; }
  /// Begins a transaction, unless the command has one.
  void ensure_begun();
  open_decision& ensure_decision();
  /// Returns new searches. They belong to the decision. An ask that has no decision keeps them only for this attempt.
  command_searches& begin_searches(timestamp rule_time);
  bool announce(kernel::announcement::kind is, const kernel::state_change& change);

 private:
  entity_context& e_;
  delivery_ptr& d_;
  decision_ptr& decision_;
  transaction_ptr begun_;
  std::unique_ptr<command_searches> searches_;
};

}  // namespace crema::actors
