// How a rule is run, and whether its decision counts. transactions/locks/ decides whether a command must wait.
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/messages/forgotten.hpp"

namespace crema::actors {

// Keeps the delivery until the result arrives here as a message.
entity::resume entity::suspend(delivery_ptr d, decision_ptr so_far) {
  const resume message{so_far ? ++asks_ : 0};
  if (so_far)
    (open_ = std::move(so_far))->cause = std::move(d);
  else
    stash_delivery(std::move(d));
  return message;
}

std::function<void()> entity::suspend_until_called(delivery_ptr d, decision_ptr so_far) {
  return [self = caf::actor_cast<caf::actor_addr>(this), message = suspend(std::move(d), std::move(so_far))] {
    send_to(caf::actor_cast<caf::actor>(self), message);
  };
}

void entity::on_resume(resume r) {
  if (r.decision == 0) {
    busy_ = false;
    put_back(std::exchange(blocked_->slowed, nullptr));
  } else if (open_ && r.decision == asks_) {
    continue_decision();
  }
}

void entity::continue_decision() {
  auto d = std::move(open_->cause);
  decide(std::move(d), std::move(open_));
}

void entity::decide(delivery_ptr d, decision_ptr so_far) {
  if (!so_far && d->is_durable() && blocked_ && blocked_->waiting.has_message()) return wait_behind_messages(std::move(d));
  if (blocked_attempt blocked; !attempt(d, so_far, blocked)) wait(std::move(d), std::move(so_far), std::move(blocked));
}

// Returns false, and leaves the delivery and the decision, if the command must wait.
bool entity::attempt(delivery_ptr& d, decision_ptr& so_far, blocked_attempt& blocked) {
  enter(*d);
  deciding_ = so_far.get();
  try {
    for (;;) {
      const auto& transaction = so_far ? so_far->chain : d->chain();
      lock_request request{.transaction_has_ended = transaction && !transaction->is_open()};
      if (!so_far && d->deadline_ms != 0) request.time_left_ms = d->deadline_ms - shared_.time.steady_ms();
      if (const auto ruling = rule_on(request); ruling.action == lock_action::abort) {
        give_up(std::move(d), std::move(so_far), rejection_for(ruling.reason, nullptr));
        return true;
      }
      if (!thread_share_.acquire(d->sender, who_.guard.where.context)) {  // looks again after a quarter of the time taken so far
        const auto pause = std::clamp(milliseconds((shared_.time.steady_us() - d->began_us) / 4000), milliseconds(1), look_again_within);
        send_after(this, pause, suspend(std::move(d), std::move(so_far)));
        return true;
      }
      const auto made = try_to_decide(d, so_far, blocked);
      thread_share_.release();
      if (made == progress::done) return true;
      if (made == progress::must_repeat || (so_far && so_far->is_shrinking())) {
        repeat(std::move(d), *so_far);
        return true;
      }
      if (made == progress::must_wait) return false;
    }
  } catch (const std::exception& e) {
    thread_share_.release();
    record_handled(*d, true, "the handler threw an exception");
    const auto cause = cause_of(e, *d, so_far != nullptr);
    report_failure(std::move(d), e.what(), cause);
    return true;
  }
}

// A named timer may be cancelled by a pending step.
bool entity::may_overlap(const delivery& d) const {
  return declaration().may_overlap(d.payload.type()) && !d.is_named_timer() && !d.has_looked_up;
}

// Only the decision tells which lock an ask needs, so its rule runs first. A decision that must wait is discarded.
entity::progress entity::try_to_decide(delivery_ptr& d, decision_ptr& so_far, blocked_attempt& blocked) {
  take_latch();
  const auto rules = steps();
  const lock_check::surroundings here{lock_.get(), open_.get(), has_waiting() && !so_far ? &blocked_->waiting : nullptr};
  lock_check check(shared_.transactions, rules, here, *d, so_far ? so_far->chain.get() : d->chain().get(), state_);
  const auto must_wait = [&] {
    blocked = check.blocked(may_overlap(*d));
    return progress::must_wait;
  };
  const auto mode_of_step = [&] {
    return !so_far && check.seen().has_others && may_overlap(*d) ? lock_mode::overlapping : lock_mode::exclusive;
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

  if (declaration().is_reference_data) shared_.references->keep_up();
  lookup_results first_lookups;
  auto& lookups = so_far ? so_far->lookups : first_lookups;
  reference_data::reading references(*shared_.references, lookups, d->locks_lookups);
  const given inputs{shared_.records.now(), {},          who_.id, false, nullptr, so_far ? so_far->replies : std::span<const value>(),
                     &references,           d->principal};
  if (state_.version > 0) note_stored_data(*d);
  auto decided = run_rule(*d, so_far.get(), inputs);
  if (references.was_used()) d->has_looked_up = d->uses_stored_data = true;
  const auto need = references.needs();
  const bool asks = need || (decided && !decided->asks.empty());
  if (entry_ != nullptr && (asks || references.failure())) return progress::must_wait;  // only the aggregate's own actor can wait
  if (need ? !need->lock_in : references.failure().has_value()) return await_reference_data(d, so_far, references);

  if (asks) {
    if (!check.may_run(lock_mode::exclusive)) return must_wait();
    if (so_far && so_far->is_shrinking()) return progress::must_repeat;
    need ? lock_for_lookup(d, so_far, std::move(first_lookups), *need)
         : send_asks(d, so_far, std::move(first_lookups), std::move(*decided));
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
  if (must_lock_lookups(*d, so_far.get(), decided, lookups)) return so_far ? progress::must_repeat : progress::outdated;
  return conclude(d, so_far, decided, std::move(next), check.seen(), inputs.now);
}

// After a participant's rejection, the rule does not run again: only the events of `recording_if_rejected` are left to record.
result<outcome> entity::run_rule(const delivery& d, const open_decision* so_far, const given& inputs) const {
  if (so_far != nullptr && so_far->rejected) {
    if (so_far->root_of == nullptr || so_far->if_rejected.empty()) return *so_far->rejected;
    outcome failure;
    failure.events = so_far->if_rejected;
    return failure;
  }
  if (!inputs.replies.empty()) return steps().decide(state_, d.payload, inputs, own_span_);
  if (auto why = checks().precondition(d)) return std::move(*why);
  // A crash has kept the erasure from giving the aggregate this key.
  if (state_.version == 0 && d.payload.as<announce_erasure>() != nullptr) return nothing();
  auto decided = steps().decide(state_, d.payload, inputs, own_span_);
  if (auto why = decided ? checks().objection(d, *decided) : std::nullopt) return std::move(*why);
  return decided;
}

// An overlapping command is decided with the pending steps, too. An ask's intent continues from the pending state. Any other command is
// recorded at once, so it keeps the committed state. Either state may be the one that a reader meets.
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
          ask.chain,
          ask.has_asked || d.has_looked_up ? value() : d.payload,
          decided ? decided->answer : value(),
          decided ? std::nullopt : std::optional(decided.why().kind),
          at,
          d.principal};
}

// A snapshot would let two transactions that read reference data and change it miss each other. That is known only at the end, so the
// coordinator then runs the transaction again, with locks.
bool entity::must_lock_lookups(delivery& d, const open_decision* so_far, const result<outcome>& decided, const lookup_results& lookups) {
  if (d.chain() && lookups.snapshot) d.chain()->reference_use |= remote_work::reads_snapshot;
  if (d.chain() || d.locks_lookups || !decided) return false;
  const unsigned of_asks = so_far != nullptr ? so_far->chain->reference_use.load() : 0U;
  const bool reads = lookups.snapshot || (of_asks & remote_work::reads_snapshot) != 0;
  const bool changes =
      (declaration().is_reference_data && !decided->events.empty()) || (of_asks & remote_work::changes_reference_data) != 0;
  return d.locks_lookups = reads && changes;
}

entity::progress entity::await_reference_data(delivery_ptr& d, decision_ptr& so_far, const reference_data::reading& references) {
  if (references.needs()) {
    shared_.references->sync(sync_goal::catch_up,
                             [go_on = suspend_until_called(std::move(d), std::move(so_far))](const sync_result&) { go_on(); });
    return progress::done;
  }
  const auto& why = *references.failure();
  record_handled(*d, true, name_of(why.kind));
  d->is_durable() ? report_failure(std::move(d), why.detail, handler_failed::cause::partner_unavailable) : refuse(d, why);
  return progress::done;
}

// The collection is read from the store, so its last change must be durable. The lock keeps further changes away meanwhile.
entity::progress entity::reply_with_collection(delivery_ptr& d) {
  const auto last_change = shared_.transactions.last_change_of(declaration().index);
  if (last_change < shared_.journal.durable())
    return reply(*d, value::of(shared_.references->contents_of(declaration(), *d->payload.as<lock_collection>())));
  shared_.journal.when_durable(last_change, suspend_until_called(std::move(d), nullptr));
  return progress::done;
}

// The command has its lock. A rejection is an answer like any other: the transaction may depend on it, so it takes a shared lock, too.
entity::progress entity::conclude(delivery_ptr& d, decision_ptr& so_far, result<outcome>& decided, value next, const lock_view& seen,
                                  timestamp at) {
  // A fenced aggregate can be read, also by an ask. A rejection would rest on its doubtful state as much as a step would.
  if (d->is<delivery::ask>() && !(decided && changes_nothing(decided)))
    if (auto ruling = shared_.open_items.rule_on(*d, who_.id); ruling.is == open_item_guard::ruling::action::reject)
      decided = rejection{rejection_kind::fenced, std::move(ruling.why), {}};
  const bool records_rejection = decided && so_far && so_far->rejected;
  if (auto why = decided && !records_rejection ? checks().postcondition(*d, *decided, next) : std::nullopt) {
    if (d->is_durable()) throw std::length_error(why->detail);  // it has no caller to refuse, so it becomes a dead letter
    decided = std::move(*why);
  }
  const bool is_answer = decided || !is_operational_error(decided.why().kind);
  if (is_answer && d->chain() && (!decided || changes_nothing(decided))) {
    if (!has_lock()) return progress::done;
    if (!shared_.transactions.add_read(std::make_shared<const read_lock>(read_of(*d, decided, at)), this)) return progress::outdated;
  }
  if (is_answer && so_far && so_far->root_of != nullptr && !so_far->is_shrinking() && so_far->chain->has_remote_reads) {
    validate_remote_reads(d, so_far);
    return progress::done;
  }
  if (decided && !records_rejection) return record(d, so_far ? so_far->chain : d->chain(), *decided, std::move(next), seen, at);

  if (so_far) so_far->abort();
  auto why = std::move(decided ? *so_far->rejected : decided.why());
  record_handled(*d, decided && is_operational_error(why.kind), name_of(why.kind));
  if (records_rejection) return record_rejected_chain(d, *decided, std::move(next), std::move(why));
  refuse(d, std::move(why));
  return progress::done;
}

}  // namespace crema::actors
