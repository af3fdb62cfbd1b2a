// How an entity makes attempts to decide a command, continues a decision when its replies have arrived, and ends one that has failed.
#include <algorithm>

#include "actors/entity/ask_rounds.hpp"
#include "actors/entity/attempt_runner.hpp"
#include "actors/entity/entity.hpp"
#include "actors/entity/step_recorder.hpp"

namespace crema::actors {

namespace {

// Classifies an exception from a rule. If the rule has already made asks, and a caller is waiting, the command fails at once. Retrying it
// would make the participants repeat their work for each attempt.
handler_failed::cause cause_of(const std::exception& e, const delivery& d, bool has_asked) {
  const bool is_fatal = dynamic_cast<const process::quarantined*>(&e) != nullptr || (has_asked && !d.is_durable());
  return is_fatal ? handler_failed::cause::fatal : handler_failed::cause::error;
}

rejection waits_for_itself(const std::vector<kernel::decision_id>& cycle, const system_declaration& system) {
  const auto name_of = [&](const kernel::decision_id& d) { return system.contexts[d.context].name + "/" + std::to_string(d.aggregate); };
  std::string names;
  for (const auto& d : cycle) names += name_of(d) + " asks ";
  return rejection::conflict("The asks of this transaction form a cycle: " + names + name_of(cycle.front()) +
                             ". An aggregate that waits for a reply can only be read. Nothing was changed.");
}

}  // namespace

void entity::decide(delivery_ptr d, decision_ptr decision) {
  if (!decision && d->is_durable() && blocked_ && blocked_->waiting.has_message()) {
    auto waiter = waiter_for(std::move(d));
    announce_wait(waiter);
    return blocked_->waiting.add_later_message(std::move(waiter));
  }
  if (kernel::blocked_attempt blocked; !attempt(d, decision, blocked)) wait(std::move(d), std::move(decision), std::move(blocked));
}

// Tries to decide the command. If the command must wait for a lock, returns false and leaves `d` and `decision` with the caller.
bool entity::attempt(delivery_ptr& d, decision_ptr& decision, kernel::blocked_attempt& blocked) {
  using progress = attempt_runner::progress;
  e_.enter(*d);
  auto made = progress::outdated;
  while (made == progress::outdated) try {
      const auto& transaction = decision ? decision->transaction : d->transaction();
      kernel::lock_request request{.transaction_has_ended = transaction && !transaction->is_open()};
      if (!decision && d->deadline_ms != 0) request.time_left_ms = d->deadline_ms - shared_.time.steady_ms();
      if (const auto ruling = kernel::rule_on(request); ruling.action == kernel::lock_action::abort) {
        abort_command(std::move(d), std::move(decision), rejection_for(ruling.reason, nullptr));
        return true;
      }
      // The client already occupies as many threads as one client may. Try again after a quarter of the time that the delivery has taken so
      // far.
      if (!thread_share_.acquire(d->sender, e_.identity.guard.where.context)) {
        const auto pause = std::clamp(milliseconds((shared_.time.steady_us() - d->began_us) / 4000), milliseconds(1), retry_interval_max);
        send_after(this, pause, suspend(std::move(d), std::move(decision)));
        return true;
      }
      deciding_ = &decision;
      attempt_runner runner(e_, d, decision, open_.get(), has_waiting() && !decision ? &blocked_->waiting : nullptr);
      made = runner.run();
      if (made == progress::must_wait) blocked = runner.blocked();
      thread_share_.release();
      deciding_ = nullptr;
    } catch (const std::exception& e) {
      thread_share_.release();
      deciding_ = nullptr;
      e_.record_handled(*d, true, "the handler threw an exception");
      const auto cause = cause_of(e, *d, decision != nullptr);
      e_.report_failure(std::move(d), e.what(), cause);
      return true;
    }
  if (made == progress::given_up) {
    abort_command(std::move(d), std::move(decision), transaction_has_ended());
  } else if (made == progress::awaits_replies) {
    d->stop_own_time();
    (open_ = std::move(decision))->cause = std::move(d);
  }
  return made != progress::must_wait;
}

// Sets the delivery aside. To continue the delivery later, send the returned message to this entity.
entity::resume entity::suspend(delivery_ptr d, decision_ptr decision) {
  const resume message{decision ? ++e_.asks : 0};
  if (decision)
    (open_ = std::move(decision))->cause = std::move(d);
  else
    stash_delivery(std::move(d));
  return message;
}

void entity::on_resume(resume r) {
  if (r.decision == 0) {
    busy_ = false;
    requeue(std::exchange(blocked_->delayed, nullptr));
  } else if (open_ && r.decision == e_.asks) {
    continue_decision();
  }
}

void entity::continue_decision() {
  auto d = std::move(open_->cause);
  decide(std::move(d), std::move(open_));
}

void entity::on_reply(ask_reply& r) {
  if (!open_ || open_->find_pending(r.ask) == nullptr)
    return;  // the reply is no longer needed, for example because its transaction has failed
  auto& d = *open_->cause;
  e_.enter(d);
  const auto now_us = shared_.time.steady_us();
  if (auto failure = ask_rounds(e_, d, *open_).on_reply(r, now_us)) return fail_decision(std::move(open_), std::move(*failure));
  if (!open_->has_all_replies()) return;
  d.start_own_time(now_us);
  continue_decision();
}

// Rejects a command that can no longer run, because its deadline has passed, its transaction has ended or had a setback, or its wait for a
// lock would be too long.
void entity::abort_command(delivery_ptr d, decision_ptr decision, const rejection& why) {
  if (decision) {
    decision->cause = std::move(d);
    decision->if_rejected.clear();  // no participant has rejected an ask, so there is no rejection to record
    return fail_decision(std::move(decision), why);
  }
  e_.enter(*d);
  const auto& transaction = d->transaction();
  e_.record_handled(*d, !transaction || (transaction->is_open() && !transaction->has_setback()), name_of(why.kind));
  step_recorder(e_).reject(d, why);
}

// Ends a decision that cannot be completed, as kernel::ending_of() says. A command that runs again keeps its age, so it eventually becomes
// the oldest, and is no longer chosen as the victim of a deadlock.
void entity::fail_decision(decision_ptr failed, rejection why) {
  using enum kernel::ending;
  if (blocked_) blocked_->waiting.remove_decision();
  auto d = std::move(failed->cause);
  e_.enter(*d);
  failed->abort();
  const auto& t = *failed->transaction;
  const bool has_cycle = failed->is_coordinator && !t.own_cycle.empty();
  if (has_cycle) why = waits_for_itself(t.own_cycle, shared_.system);
  const bool has_failure_events = failed->present == open_decision::round::rule && !failed->if_rejected.empty();
  const auto ending =
      kernel::ending_of({why.kind, t.setback, failed->is_coordinator, has_cycle, d->is_durable(), has_failure_events, t.has_waited});
  if (ending == retry || ending == retry_without_overlap || ending == leave_to_coordinator)
    e_.record_handled(*d, false, "its transaction runs again");
  else if (ending != record_failure)
    e_.record_handled(*d, is_operational_error(why.kind), name_of(why.kind));

  switch (ending) {
    case retry_without_overlap:
      d->forbids_overlap = true;
      shared_.transactions.count_refuted_overlap();
      [[fallthrough]];
    case retry:
      d->was_deadlocked = d->was_deadlocked || t.setback == kernel::setback::deadlock;
      shared_.transactions.count_repeat();
      shared_.spans.mark(mark_kind::repeat, *d);
      d->span_id = new_span_id(e_.random);
      d->causes.clear();
      return requeue(std::move(d));
    case leave_to_coordinator: return step_recorder(e_).reject(d, transaction_has_ended());
    case reject: return step_recorder(e_).reject(d, std::move(why));
    case redeliver: return e_.report_failure(std::move(d), why.detail);
    case redeliver_uncounted: return e_.report_failure(std::move(d), why.detail, handler_failed::cause::participant_unavailable);
    case record_failure: break;
  }
  // The events are recorded in a new decision, because they may have to wait for read locks on this aggregate.
  decide(std::move(d), failed->abort_to_record(std::move(why), e_.watcher()));
}

}  // namespace crema::actors
