#include "actors/transactions/locks/lock_check.hpp"

#include <algorithm>

namespace crema::actors {

lock_check::lock_check(transaction_manager& transactions, const step_builder& rules, const aggregate_status& at, const delivery& command,
                       const transaction* own, aggregate_state& state)
    : transactions_(transactions), rules_(rules), at_(at), command_(command), own_(own) {
  if (at.lock != nullptr) seen_ = transactions.snapshot(*at.lock, own, state);
  committed_.version = state.version;
  committed_.archived = state.archived;
  if (at.lock != nullptr && seen_.has_own && !seen_.has_others) state = transactions.pending_state(*at.lock);
  if (at.decision != nullptr)
    request_.open_decision = at.decision->is_shrinking() ? open_decision_is::validating : open_decision_is::asking;
  request_.others_have_overlapping_steps = seen_.has_others && !seen_.is_exclusive;
  request_.others_have_exclusive_step = seen_.is_exclusive;
  request_.has_own_steps = seen_.has_own;
}

bool lock_check::may_run(lock_mode mode) {
  request_.mode = mode;
  if (at_.queue != nullptr) {
    const auto& age = own_ != nullptr ? own_->age : command_.age;
    ahead_ = at_.queue->waiter_before(own_, age.number != 0 ? std::optional(age) : std::nullopt, mode);
    request_.is_behind_waiter = ahead_ != nullptr;
  }
  return may_run();
}

// A reader must wait for another transaction's intent, unless the reader gets the same answer with and without that intent. The reader
// cannot simply ignore the intent and use the committed state, because the intent's transaction may already have committed in another
// shard.
void lock_check::compare_with_pending_states(const read_lock& read) {
  for (const auto& [state, after] : transactions_.pending_states(*at_.lock)) {
    if (read.holds_on(state, rules_)) continue;
    request_.depends_on_steps = true;
    // Wait only for the transaction that changes the answer. An edge to any other transaction could make the deadlock search find a false
    // cycle.
    if (after && !seen_.has_own) blockers_ = {after};
    return;
  }
}

// The command was decided twice: on the committed state, and on the state that includes the other transactions' intents. The command does
// not depend on those intents if its rule used no lookup, and both results are of the same kind, for example both rejections. The events of
// the two results may differ, for example in a running total, because the step is decided again when it commits.
void lock_check::compare_with_pending_decision(const result<outcome>& on_committed, const result<outcome>& on_pending, bool has_looked_up) {
  const auto are_same_kind = [&] {
    if (!on_committed || !on_pending) return !on_committed && !on_pending;
    if (changes_nothing(on_committed)) return changes_nothing(on_pending) && is_same_answer(on_committed->answer, on_pending->answer);
    return on_pending->asks.empty() && !changes_nothing(on_pending) && on_committed->events.empty() == on_pending->events.empty();
  };
  request_.depends_on_steps = has_looked_up || !are_same_kind();
}

void lock_check::check_step(const aggregate_state& before, const aggregate_state& after) {
  if (request_.changes_read) return;
  if (seen_.has_readers) {
    std::vector<transaction_ptr> readers;
    for (const auto& read : transactions_.readers_of(*at_.lock, own_))
      if (!read->holds_on(after, rules_)) readers.push_back(read->owner);
    request_.changes_read = !readers.empty();
    if (request_.changes_read) return blockers_.swap(readers);
  }
  if (!changes_collection(rules_.context(), committed_, before, after)) return;
  if (auto locker = transactions_.locker_of(rules_.context().index, own_)) {
    request_.needs_locked_collection = true;
    blockers_ = {std::move(locker)};
  }
}

void lock_check::lock_collection() {
  blockers_ = transactions_.lock_collection(command_.transaction(), rules_.context().index);
  request_.needs_locked_collection = !blockers_.empty();
}

blocked_attempt lock_check::blocked(bool may_overlap) {
  const auto reason = rule_on(request_).reason;
  if (reason == lock_reason::earlier_waiter) return {request_, ahead_->attempt.blockers, may_overlap};
  request_.is_behind_waiter = false;
  if (reason == lock_reason::intents && blockers_.empty()) blockers_ = transactions_.writers_of(*at_.lock, own_);
  if (reason == lock_reason::open_decision) {
    const auto& holder = *at_.decision;
    blockers_ = {holder.transaction};
    if (holder.transaction.get() == own_)
      transactions_.await_own_decision(holder.transaction, waits_of(*command_.as<delivery::ask>().asker, holder.path->last));
  }
  return {request_, std::make_shared<const std::vector<transaction_ptr>>(std::move(blockers_)), may_overlap};
}

}  // namespace crema::actors
