// How an entity runs a rule, and checks whether the rule's decision may take effect. The code in transactions/locks/ determines whether the
// command must wait instead.
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/messages/forgotten.hpp"

namespace crema::actors {

// Sets the delivery aside. To continue the delivery later, send the returned message to this entity.
entity::resume entity::suspend(delivery_ptr d, decision_ptr decision) {
  const resume message{decision ? ++asks_ : 0};
  if (decision)
    (open_ = std::move(decision))->cause = std::move(d);
  else
    stash_delivery(std::move(d));
  return message;
}

std::function<void()> entity::suspend_until_called(delivery_ptr d, decision_ptr decision) {
  return [self = caf::actor_cast<caf::actor_addr>(this), message = suspend(std::move(d), std::move(decision))] {
    send_to(caf::actor_cast<caf::actor>(self), message);
  };
}

void entity::on_resume(resume r) {
  if (r.decision == 0) {
    busy_ = false;
    requeue(std::exchange(blocked_->delayed, nullptr));
  } else if (open_ && r.decision == asks_) {
    continue_decision();
  }
}

void entity::continue_decision() {
  auto d = std::move(open_->cause);
  decide(std::move(d), std::move(open_));
}

void entity::decide(delivery_ptr d, decision_ptr decision) {
  if (!decision && d->is_durable() && blocked_ && blocked_->waiting.has_message()) return wait_behind_messages(std::move(d));
  if (blocked_attempt blocked; !attempt(d, decision, blocked)) wait(std::move(d), std::move(decision), std::move(blocked));
}

// Tries to decide the command. If the command must wait for a lock, returns false and leaves `d` and `decision` with the caller.
bool entity::attempt(delivery_ptr& d, decision_ptr& decision, blocked_attempt& blocked) {
  enter(*d);
  deciding_ = decision.get();
  try {
    for (;;) {
      const auto& transaction = decision ? decision->transaction : d->transaction();
      lock_request request{.transaction_has_ended = transaction && !transaction->is_open()};
      if (!decision && d->deadline_ms != 0) request.time_left_ms = d->deadline_ms - shared_.time.steady_ms();
      if (const auto ruling = rule_on(request); ruling.action == lock_action::abort) {
        abort_command(std::move(d), std::move(decision), rejection_for(ruling.reason, nullptr));
        return true;
      }
      // The client already occupies as many threads as one client may. Try again after a quarter of the time that the delivery has taken so
      // far.
      if (!thread_share_.acquire(d->sender, identity_.guard.where.context)) {
        const auto pause = std::clamp(milliseconds((shared_.time.steady_us() - d->began_us) / 4000), milliseconds(1), retry_interval_max);
        send_after(this, pause, suspend(std::move(d), std::move(decision)));
        return true;
      }
      const auto made = try_to_decide(d, decision, blocked);
      thread_share_.release();
      if (made == progress::done) return true;
      if (made == progress::must_repeat || (decision && decision->is_shrinking())) {
        repeat(std::move(d), *decision);
        return true;
      }
      if (made == progress::must_wait) return false;
    }
  } catch (const std::exception& e) {
    thread_share_.release();
    record_handled(*d, true, "the handler threw an exception");
    const auto cause = cause_of(e, *d, decision != nullptr);
    report_failure(std::move(d), e.what(), cause);
    return true;
  }
}

// Whether the command may run while other transactions have intents on this aggregate. A named timer may not, because one of those intents
// may cancel the timer. A command whose rule has looked up reference data may not either, because running that rule again on the same
// state could give a different result.
bool entity::may_overlap(const delivery& d) const {
  return declaration().may_overlap(d.payload.type()) && !d.is_named_timer() && !d.has_looked_up;
}

// Only the rule's decision shows which lock an ask needs, so the rule runs before the locks are checked. If the command then has to wait,
// the decision is discarded.
entity::progress entity::try_to_decide(delivery_ptr& d, decision_ptr& decision, blocked_attempt& blocked) {
  take_latch();
  const auto rules = steps();
  const lock_check::aggregate_status here{lock_.get(), open_.get(), has_waiting() && !decision ? &blocked_->waiting : nullptr};
  lock_check check(shared_.transactions, rules, here, *d, decision ? decision->transaction.get() : d->transaction().get(), state_);
  const auto must_wait = [&] {
    blocked = check.blocked(may_overlap(*d));
    return progress::must_wait;
  };
  const auto mode_of_step = [&] {
    return !decision && check.seen().has_others && may_overlap(*d) ? lock_mode::overlapping : lock_mode::exclusive;
  };
  const bool is_asked = d->is<delivery::ask>();

  if (is_asked && d->payload.as<lock_collection>() != nullptr) {
    if (check.may_run(lock_mode::exclusive)) check.lock_collection();
    return check.may_run() ? reply_with_collection(d) : must_wait();
  }
  if (!is_asked && !check.may_run(mode_of_step())) return must_wait();
  if (d->is_named_timer() && shared_.dispatcher.timer_names().is_cancelled(d->ref())) {
    shared_.dispatcher.acknowledge(*d);
    return progress::done;
  }

  if (declaration().is_reference_data) shared_.references->refresh_if_stale();
  lookup_results first_lookups;
  auto& lookups = decision ? decision->lookups : first_lookups;
  reference_data::reading references(*shared_.references, lookups, d->locks_lookups);
  const given inputs{shared_.records.now(),
                     {},
                     static_cast<std::int64_t>(identity_.id),
                     false,
                     nullptr,
                     decision ? decision->replies : std::span<const value>(),
                     &references,
                     d->principal};
  if (d->seed) references.derive_tokens_from(d->seed.derive("tokens " + std::to_string(inputs.replies.size())));
  if (state_.version > 0) note_stored_data(*d);
  auto decided = run_rule(*d, decision.get(), inputs);
  if (references.was_used()) d->has_looked_up = d->uses_stored_data = true;
  const auto need = references.needs();
  const bool asks = need || (decided && !decided->asks.empty());
  // An entity that decides a batch of asks cannot wait for replies or reference data. It leaves this ask to the aggregate's own actor.
  if (entry_ != nullptr && (asks || references.failure())) return progress::must_wait;
  if (need ? !need->lock_in : references.failure().has_value()) return await_reference_data(d, decision, references);

  if (asks) {
    if (!check.may_run(lock_mode::exclusive)) return must_wait();
    if (decision && decision->is_shrinking()) return progress::must_repeat;
    need ? lock_for_lookup(d, decision, std::move(first_lookups), *need)
         : send_asks(d, decision, std::move(first_lookups), std::move(*decided));
    return progress::done;
  }
  if (is_asked && (!decided || changes_nothing(decided))) {
    if (check.may_run(lock_mode::shared) && check.seen().has_others) check.compare_with_pending_states(read_of(*d, decided, inputs.now));
  } else if (check.may_run(mode_of_step()) && check.seen().has_others) {
    note_stored_data(*d);
    decide_on_pending_state(*d, decided, check, inputs, references);
  }
  if (!check.may_run()) return must_wait();
  auto next = decided ? rules.folded(state_.fields, decided->events) : value();
  if (decided && !decided->events.empty() && check.has_observers()) {
    check.check_step(state_, rules.state_after(state_, decided->events.size(), next));
    if (!check.may_run()) return must_wait();
  }
  if (must_lock_lookups(*d, decision.get(), decided, lookups)) return decision ? progress::must_repeat : progress::outdated;
  return conclude(d, decision, decided, std::move(next), check.seen(), inputs.now);
}

// Runs the command's rule. If a participant has rejected an ask, the rule is not run again: the result is that rejection, or the events
// that the rule has named with `recording_if_rejected`.
result<outcome> entity::run_rule(const delivery& d, const open_decision* decision, const given& inputs) const {
  if (decision != nullptr && decision->rejected) {
    if (decision->coordinator_of == nullptr || decision->if_rejected.empty()) return *decision->rejected;
    outcome failure;
    failure.events = decision->if_rejected;
    return failure;
  }
  if (!inputs.replies.empty()) return steps().decide(state_, d.payload, inputs, own_span_);
  if (auto why = checks().precondition(d)) return std::move(*why);
  // An erasure gives an aggregate a new key, and sends `announce_erasure` to that new key. The message is stored before the key is changed.
  // If a crash came in between, no aggregate has the new key, and there is nothing to do.
  if (state_.version == 0 && d.payload.as<announce_erasure>() != nullptr) return nothing();
  auto decided = steps().decide(state_, d.payload, inputs, own_span_);
  if (auto why = decided ? checks().check_decision(d, *decided) : std::nullopt) return std::move(*why);
  return decided;
}

// Some commands may run while other transactions have intents on the aggregate. Such a command has already been decided on the committed
// state. This function decides the command a second time, on the pending state, which includes those intents.
// - An ask keeps the second decision, because the ask's own intent will follow the other intents.
// - Any other command keeps the first decision, because the command is recorded at once.
// Both decisions are checked against the read locks, because either result may become the committed state.
void entity::decide_on_pending_state(const delivery& d, result<outcome>& decided, lock_check& check, const given& inputs,
                                     const reference_data::reading& references) {
  auto other_state = std::exchange(state_, shared_.transactions.pending_state(*lock_));
  auto other = run_rule(d, nullptr, inputs);
  check.compare_with_pending_decision(decided, other, references.was_used());
  if (d.is<delivery::ask>())
    std::swap(decided, other);
  else
    std::swap(state_, other_state);
  if (!check.may_run() || !other || other->events.empty() || !check.has_observers()) return;
  check.check_step(other_state, steps().state_after(other_state, other->events.size(), steps().folded(other_state.fields, other->events)));
}

read_lock entity::read_of(const delivery& d, const result<outcome>& decided, timestamp at) const {
  const auto& ask = d.as<delivery::ask>();
  return {lock_,
          ask.transaction,
          ask.has_asked || d.has_looked_up ? value() : d.payload,
          decided ? decided->answer : value(),
          decided ? std::nullopt : std::optional(decided.why().kind),
          at,
          d.principal};
}

// Returns true if the transaction has both read reference data from a snapshot and changed reference data. Two such transactions could each
// miss the other's change (write skew), so the coordinator must run the transaction again, with lookups that take locks. Only the
// coordinator can make this check, at the end of the transaction.
bool entity::must_lock_lookups(delivery& d, const open_decision* decision, const result<outcome>& decided, const lookup_results& lookups) {
  if (d.transaction() && lookups.snapshot) d.transaction()->reference_use |= remote_work::reads_snapshot;
  if (d.transaction() || d.locks_lookups || !decided) return false;
  const unsigned of_asks = decision != nullptr ? decision->transaction->reference_use.load() : 0U;
  const bool reads = lookups.snapshot || (of_asks & remote_work::reads_snapshot) != 0;
  const bool changes =
      (declaration().is_reference_data && !decided->events.empty()) || (of_asks & remote_work::changes_reference_data) != 0;
  return d.locks_lookups = reads && changes;
}

entity::progress entity::await_reference_data(delivery_ptr& d, decision_ptr& decision, const reference_data::reading& references) {
  if (references.needs()) {
    shared_.references->sync(sync_goal::catch_up,
                             [wake = suspend_until_called(std::move(d), std::move(decision))](const sync_result&) { wake(); });
    return progress::done;
  }
  const auto& why = *references.failure();
  record_handled(*d, true, name_of(why.kind));
  d->is_durable() ? report_failure(std::move(d), why.detail, handler_failed::cause::participant_unavailable) : reject(d, why);
  return progress::done;
}

// Replies to a command that has locked the context's collection (its aggregates in this shard), with the contents of that collection. The
// contents are read from the store, so the reply waits until the collection's last change is durable. Meanwhile, the lock on the collection
// prevents further changes.
entity::progress entity::reply_with_collection(delivery_ptr& d) {
  const auto last_change = shared_.transactions.last_change_of(declaration().index);
  if (last_change < shared_.journal.durable())
    return reply(*d, value::of(shared_.references->contents_of(declaration(), *d->payload.as<lock_collection>())));
  shared_.journal.when_durable(last_change, suspend_until_called(std::move(d), nullptr));
  return progress::done;
}

// Completes a command that no longer conflicts with any lock. An ask that is rejected takes a shared lock, like an ask that only reads,
// because the outcome of the transaction may depend on the rejection.
entity::progress entity::conclude(delivery_ptr& d, decision_ptr& decision, result<outcome>& decided, value next, const lock_view& seen,
                                  timestamp at) {
  // A fenced aggregate has an unreliable state after a loss of data. An ask that only reads it is allowed. If the rule has changed the
  // state or rejected the ask, that result is replaced with the error `fenced`.
  if (d->is<delivery::ask>() && !(decided && changes_nothing(decided)))
    if (auto ruling = shared_.open_items.rule_on(*d, identity_.id); ruling.is == open_item_guard::ruling::action::reject)
      decided = rejection{rejection_kind::fenced, std::move(ruling.why), {}};
  const bool records_rejection = decided && decision && decision->rejected;
  if (auto why = decided && !records_rejection ? checks().postcondition(*d, *decided, next) : std::nullopt) {
    // A durable message has no caller that could get the rejection, so the exception makes it a dead letter.
    if (d->is_durable()) throw std::length_error(why->detail);
    decided = std::move(*why);
  }
  const bool is_answer = decided || !is_operational_error(decided.why().kind);
  if (is_answer && d->transaction() && (!decided || changes_nothing(decided))) {
    if (!ensure_lock()) return progress::done;
    if (!shared_.transactions.add_read(std::make_shared<const read_lock>(read_of(*d, decided, at)), this)) return progress::outdated;
  }
  if (is_answer && decision && decision->coordinator_of != nullptr && !decision->is_shrinking() &&
      decision->transaction->has_remote_reads) {
    validate_remote_reads(d, decision);
    return progress::done;
  }
  if (decided && !records_rejection)
    return record(d, decision ? decision->transaction : d->transaction(), *decided, std::move(next), seen, at);

  if (decision) decision->abort();
  auto why = std::move(decided ? *decision->rejected : decided.why());
  record_handled(*d, decided && is_operational_error(why.kind), name_of(why.kind));
  if (records_rejection) return record_rejected_transaction(d, *decided, std::move(next), std::move(why));
  reject(d, std::move(why));
  return progress::done;
}

}  // namespace crema::actors
