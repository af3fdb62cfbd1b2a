#include "kernel/attempt.hpp"

#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::kernel {

using effect = attempt::effect;

attempt::attempt(const command& what, const situation& at) : command_(what), at_(at) {
  if (at.open != nullptr) request_.open_decision = at.open->is_shrinking() ? open_decision_is::validating : open_decision_is::asking;
  request_.others_have_overlapping_steps = at.seen.has_others && !at.seen.is_exclusive;
  request_.others_have_exclusive_step = at.seen.is_exclusive;
  request_.others_have_prepared_steps = at.seen.has_prepared;
  request_.may_join_chain = at.seen.may_join_chain && what.is == command::kind::prepare_for_commit;
  request_.has_own_steps = at.seen.has_own;
}

bool attempt::may_run(lock_mode mode) {
  request_.mode = mode;
  // Joining a chain delays the waiting commands by much less than one commit, so that is allowed until the chain is long.
  if (at_.queue != nullptr && !(request_.may_join_chain && !at_.seen.is_chain_long)) {
    const auto& age = command_.own != nullptr ? command_.own->age : command_.age;
    ahead_ = at_.queue->waiter_before(command_.own, age.number != 0 ? std::optional(age) : std::nullopt, mode);
    request_.is_behind_waiter = ahead_ != nullptr;
  }
  return rule_on(request_).action == lock_action::run;
}

// A step that follows a final step of its own transaction would gain nothing from being tentative.
bool attempt::is_tentative() const noexcept {
  return command_.is == command::kind::ask && command_.may_overlap && command_.continued == nullptr && !at_.seen.has_own_final;
}

lock_mode attempt::mode_of_step() const noexcept {
  if (!at_.seen.has_others) return lock_mode::exclusive;
  if (command_.is == command::kind::ask) return is_tentative() ? lock_mode::overlapping : lock_mode::exclusive;
  return command_.may_overlap && command_.continued == nullptr ? lock_mode::overtaking : lock_mode::exclusive;
}

// An ask that is rejected takes a shared lock, like an ask that only reads, because the transaction's outcome may depend on the rejection.
bool attempt::only_reads() const noexcept {
  return command_.is == command::kind::ask && decided_.is != verdict::steps && decided_.is != verdict::asks;
}

effect attempt::begin() {
  assert_that(expected_ == effect::wait, "an attempt begins once");
  switch (command_.is) {
    case command::kind::direct: return may_run(mode_of_step()) ? next(effect::run_rule) : wait_or_give_up();
    case command::kind::ask: return next(effect::run_rule);
    default: return next(may_run(lock_mode::preparing) ? effect::prepare_own_steps : effect::wait);
  }
}

effect attempt::on_decided(const decided& what) {
  assert_that(expected_ == effect::run_rule, "a rule runs when its attempt says so");
  decided_ = what;
  command_.may_overlap = command_.may_overlap && what.is_repeatable && !what.has_constraints;
  if (!may_run(what.is == verdict::asks ? lock_mode::exclusive : only_reads() ? lock_mode::shared : mode_of_step()))
    return wait_or_give_up();
  if (what.is == verdict::asks && command_.continued != nullptr && command_.continued->is_shrinking()) return wait_or_give_up();
  if (!at_.seen.has_others) return after_conflicts();
  return next(only_reads() ? effect::compare_with_intents : effect::run_rule_on_pending);
}

// The rule has run on a state that includes the transaction's own tentative steps. Only another tentative step may rest on that guess.
effect attempt::after_conflicts() {
  if (at_.seen.has_own_tentative && !(decided_.is == verdict::steps && is_tentative())) return next(effect::finalize_own_steps);
  if (decided_.has_events && (at_.seen.has_readers || at_.has_locked_ranges)) return next(effect::check_readers);
  return after(effect::check_readers);
}

effect attempt::after_lookups() { return next(decided_.is == verdict::asks ? effect::ask : effect::check_result); }

effect attempt::on_checked(verdict is) {
  assert_that((expected_ == effect::check_result || expected_ == effect::check_constraints) && is != verdict::asks,
              "only a last decision is checked");
  const bool was_step = std::exchange(decided_.is, is) == verdict::steps;
  if (is == verdict::fails) return next(effect::conclude);
  if (expected_ == effect::check_result && is != verdict::rejects && decided_.has_constraints) return next(effect::check_constraints);
  // The runtime has rejected a step on a state that includes the guesses of other transactions.
  request_.depends_on_steps = was_step && only_reads() && at_.seen.has_others;
  if (request_.depends_on_steps) return next(effect::wait);
  if (only_reads()) return next(at_.seen.has_own_tentative ? effect::finalize_own_steps : effect::lock_answer);
  return decided_.has_events && is == verdict::steps && at_.copies > 0 ? next(effect::invalidate_row) : after_own_locks();
}

effect attempt::on_searching() {
  assert_that(expected_ == effect::check_constraints, "a rule's own search is reported as its verdict");
  if (!may_run(lock_mode::exclusive) || (command_.continued != nullptr && command_.continued->is_shrinking())) return wait_or_give_up();
  return next(effect::ask);
}

// The coordinator has all the locks that its own rule needs. What is left makes sure that those of the whole transaction are real. An
// accepted transaction that involves no other shard's memory is spared the preparation, if its commit finds that nothing would change.
effect attempt::after_own_locks() {
  const auto* const d = command_.continued;
  if (d == nullptr || !d->is_coordinator) return next(effect::conclude);
  const auto& t = *d->transaction;
  const bool is_rejected = decided_.is == verdict::rejects || d->rejected;
  if (!d->unprepared.empty() && (is_rejected || t.has_remote_reads || t.has_remote_tentative_steps)) return next(effect::prepare);
  // A predecessor may still take locks. So this transaction must not release any before that one has committed.
  return t.has_predecessors ? next(effect::check_predecessors) : after_predecessors();
}

effect attempt::after_predecessors() {
  return next(command_.own->has_remote_reads && !command_.continued->is_shrinking() ? effect::validate : effect::conclude);
}

effect attempt::on_done() { return after(expected_); }

effect attempt::after(effect done) {
  switch (done) {
    case effect::run_rule_on_pending:
    case effect::compare_with_intents: return after_conflicts();
    case effect::check_readers: return decided_.has_lookups ? next(effect::lock_lookups) : after_lookups();
    case effect::lock_lookups: return after_lookups();
    case effect::invalidate_row:
      if (at_.copies == 1 || (command_.continued != nullptr && command_.continued->has_invalidated_copies)) return after_own_locks();
      return command_.continued != nullptr && command_.continued->is_shrinking() ? wait_or_give_up() : next(effect::invalidate_copies);
    case effect::check_predecessors: return after_predecessors();
    case effect::lock_answer: return next(effect::conclude);
    default: fail_assertion("an attempt gets the result of the effect that it has returned");
  }
}

effect attempt::on_conflict(lock_reason why, std::vector<transaction_ptr> blockers) {
  assert_that((expected_ >= effect::run_rule_on_pending && expected_ <= effect::check_predecessors) || expected_ == effect::ask,
              "only a check or a search finds a conflict");
  request_.depends_on_steps = why == lock_reason::intents;
  request_.changes_read = why == lock_reason::readers;
  request_.needs_locked_range = why == lock_reason::locked_range;
  request_.needs_reference_row = why == lock_reason::reference_row;
  request_.has_open_predecessors = why == lock_reason::predecessors;
  assert_that(rule_on(request_) == lock_ruling{lock_action::wait, why}, "a conflict makes a command wait");
  blockers_ = std::move(blockers);
  return wait_or_give_up();
}

effect attempt::on_inexact() {
  assert_that(expected_ == effect::conclude && !command_.continued->unprepared.empty(), "only unprepared steps can be inexact");
  return next(effect::prepare);
}

// After its validation, a transaction may have released shared locks. Under two-phase locking, it can then get no other lock.
effect attempt::wait_or_give_up() {
  if (command_.continued == nullptr || !command_.continued->is_shrinking()) return next(effect::wait);
  command_.own->note(setback::late_lock);
  return next(effect::give_up);
}

blocked_attempt attempt::blocked(protocol& shard, const decision_path* asker) {
  assert_that(expected_ == effect::wait, "only a command that must wait is blocked");
  const bool admits_overlap = request_.mode == lock_mode::preparing || (command_.is == command::kind::ask && command_.may_overlap);
  const auto reason = rule_on(request_).reason;
  if (reason == lock_reason::earlier_waiter) return {request_, ahead_->attempt.blockers, admits_overlap};
  request_.is_behind_waiter = false;
  if (reason == lock_reason::intents && blockers_.empty()) blockers_ = lock_table::writers_of(*at_.lock, command_.own, false);
  if (reason == lock_reason::prepared_steps) blockers_ = lock_table::writers_of(*at_.lock, command_.own, true);
  if (reason == lock_reason::open_decision) {
    blockers_ = {at_.open->transaction};
    if (at_.open->transaction.get() == command_.own) shard.waits.add_own_waits(*command_.own, waits_of(*asker, at_.open->path->last));
  }
  return {request_, std::make_shared<const std::vector<transaction_ptr>>(std::move(blockers_)), admits_overlap};
}

}  // namespace crema::kernel
