// How the actor takes its deliveries one at a time, and loads its aggregate.
#include "actors/entity/entity.hpp"

#include "core/base/process/assertion.hpp"

namespace crema::actors {

entity::entity(caf::actor_config& cfg, const entity_dependencies& shared, identity who, caf::actor supervisor)
    : base_actor(cfg), shared_(shared), who_(std::move(who)), supervisor_(std::move(supervisor)) {
  run_in_context(who_.guard.where.context);
}

entity::entity(caf::actor_config& cfg, const entity_dependencies& shared, std::uint16_t context)
    : entity(cfg, shared, {0, {}, 0, {{context, 0}, 0}, std::make_shared<entity_gauge>()}, nullptr) {}

caf::behavior entity::make_behavior() {
  return handle(
      [this](become_aggregate& m) {
        who_.id = m.id;
        who_.key = std::move(m.key);
        receive(std::move(m.first));
      },
      [this](delivery_ptr& d) { d->is_batch() ? decide_batch(std::move(d)) : receive(std::move(d)); },
      [this](const ask_reply_ptr& r) {
        on_reply(*r);
        if (blocked_ && !open_) blocked_->must_serve = true;
        go_on();
      },
      [this](locks_changed) {
        reconsider_waiting();
        go_on();
      },
      [this](look_at_deadlines) {
        will_look_at_deadlines_ = false;
        reconsider_waiting();
        go_on();
      },
      [this](load_more) {
        busy_ = false;
        load_and_decide(std::exchange(blocked_->slowed, nullptr));
        go_on();
      },
      [this](delay_ended) { resume_delayed(); },
      [this](resume r) {
        on_resume(r);
        reconsider_waiting();
        go_on();
      },
      [this](retire) {
        ending_ = true;
        quit();
      });
}

// The deliveries go back to the supervisor, and an interrupted chain runs again.
void entity::on_exit() {
  for (auto* const d : {open_ ? open_->cause.get() : nullptr, blocked_ ? blocked_->slowed.get() : nullptr})
    if (d != nullptr) shared_.spans.mark(mark_kind::crash, *d, "its actor was terminated");
  if (open_) {
    enter(*open_->cause);
    record_handled(*open_->cause, true, "restarted");
    open_->abort();
  }
  if (blocked_ && blocked_->is_published) shared_.transactions.await(*lock_, nullptr, {}, {});
  open_.reset();
  blocked_.reset();
  release_latch();
  if (!ending_) send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
}

// The delivery and the decision stay on the lost thread's stack, where the step may still read the command and the replies.
void entity::on_abandoned(const std::string& report) {
  auto d = std::make_shared<delivery>(std::move(*current_));
  current_->payload = d->payload;
  current_->acknowledged = true;
  thread_share_.release();
  if (deciding_ != nullptr) deciding_->abort();
  record_handled(*d, true, "the handler did not return");
  report_failure(std::move(d), report, handler_failed::cause::fatal);
}

void entity::receive(delivery_ptr d) {
  if (ending_) return;  // goes back to the supervisor
  ++taken_;
  if (busy_) return make_blocked_state().backlog.push_back(std::move(d));
  begin(std::move(d));
  go_on();
}

// Ends every message: handles what need no longer wait.
void entity::go_on() {
  if (blocked_) {
    serve_waiting();
    while (!busy_ && !ending_ && !blocked_->backlog.empty()) {
      show_progress();
      auto next = std::move(blocked_->backlog.front());
      blocked_->backlog.pop_front();
      if (next->is_abandoned())
        shared_.dispatcher.refuse(*next, caller_has_gone());
      else
        begin(std::move(next));
      serve_waiting();
    }
    if (!busy_ && !ending_ && !has_waiting()) blocked_.reset();
  }
  show_progress();
}

// An idle entity must not touch its aggregate, which its supervisor may then take away.
void entity::show_progress() {
  auto& gauge = *who_.gauge;
  if (ending_ || busy_) return;
  if (!open_ && !blocked_) release_latch();
  const auto waiting = blocked_ ? blocked_->backlog.size() + blocked_->waiting.size() : 0;
  if (open_)
    gauge.step_began_us.store(open_->cause->began_us, std::memory_order_relaxed);
  else if (gauge.step_began_us.exchange(0, std::memory_order_relaxed) != 0 && !was_late_ && gauge.is_timed.load(std::memory_order_relaxed))
    gauge.last_step_us.store(shared_.time.steady_us() - began_us_, std::memory_order_relaxed);
  gauge.finished.store(taken_ - waiting - (open_ ? 1 : 0), std::memory_order_release);
}

void entity::begin(delivery_ptr d) {
  assert_that(!busy_, "an aggregate delays one delivery at a time");
  assert_that(d->to.id == who_.id && d->epoch == who_.guard.epoch, "a delivery reaches its own aggregate, through its partition");
  if (shared_.dispatcher.is_closing()) {  // its step could not be recorded, and may be slow
    ending_ = true;
    return quit();
  }
  if (d->is<delivery::ask>() && d->as<delivery::ask>().has_asked) {  // its partners would take their steps twice
    d->chain()->must_repeat = true;
    return refuse(d, chain_has_ended());
  }
  d->span_id = new_span_id(random_);
  d->began_us = shared_.time.steady_us();
  enter(*d);
  who_.gauge->step_began_us.store(began_us_, std::memory_order_relaxed);
  was_late_ = d->deadline_ms != 0 && began_us_ / 1000 >= d->deadline_ms;
  if (!was_late_) d->start_own_time(began_us_);
  d->causes.clear();  // of an earlier attempt
  // A copy of reference data may lack the change that has caused this message.
  if (d->is_durable() && shared_.references->may_be_changed_from(d->correlation.context)) d->locks_lookups = true;
  record_wait(*d);
  load_and_decide(std::move(d));
}

// Makes it the current delivery.
void entity::enter(delivery& d) {
  current_ = &d;
  deciding_ = nullptr;
  own_span_ = d.trace;
  own_span_.span_id = d.span_id;
  began_us_ = d.began_us;
  step_ = {command_name(d.payload), declaration().name, who_.id, d.identity(), d.sender};
  if (d.uses_stored_data || state_.version > 0) note_stored_data(d);
}

// From now on, no failure counts against the sender: neither here, nor in the asks and messages that follow.
void entity::note_stored_data(delivery& d) {
  d.uses_stored_data = true;
  step_.sender = {};
}

// Returns false while an outdated state is being folded again. Each call takes one step of that.
bool entity::load() {
  auto outdated = blocked_ ? std::move(blocked_->outdated) : nullptr;
  auto& transactions = shared_.transactions;
  if (!lock_ && transactions.is_asked(declaration().index))
    lock_ = transactions.make_lock(self(), {}, who_.guard);  // null only if this entity has been replaced, and can record nothing
  else if (!lock_ && shared_.contexts[declaration().index].recorded.may_contain(who_.id))
    lock_ = transactions.find_lock(self());
  if (!lock_ || !lock_->is_loaded) {
    state_loader first(shared_, declaration(), who_.id);
    auto state = (outdated ? *outdated : first).advance(who_.guard);
    if (!state) {
      make_blocked_state().outdated = outdated ? std::move(outdated) : std::make_unique<state_loader>(std::move(first));
      return false;
    }
    state_ = std::move(*state);
    if (lock_) transactions.set_loaded_state(*lock_, state_);
  }
  if (lock_) transactions.look(*lock_, nullptr, state_);
  who_.gauge->aggregate.was_reactivated = state_.version > 0;
  return true;
}

void entity::load_and_decide(delivery_ptr d) {
  if (!state_.fields) {
    try {
      if (!load()) {
        stash_delivery(std::move(d));
        return send_after(this, milliseconds(1), load_more{});  // a plain message would keep this thread from other actors
      }
    } catch (const std::exception& e) {
      record_handled(*d, true, "its state cannot be read");
      return report_failure(std::move(d), std::string("its state cannot be read: ") + e.what());
    }
  }
  if (was_late_) return decide(std::move(d));
  if (shared_.faults.watching() && intercept_by_fault(d)) return;
  const auto& s = shared_.contexts[declaration().index].settings;
  if (d->is_durable() || s.slow_max.count() <= 0) return decide(std::move(d));
  stash_delivery(std::move(d));
  send_after(this, milliseconds(shared_.random.between(s.slow_min.count(), s.slow_max.count())), delay_ended{});
}

void entity::stash_delivery(delivery_ptr d) {
  assert_that(!busy_, "an aggregate delays one delivery at a time");
  busy_ = true;
  make_blocked_state().slowed = std::move(d);
}

}  // namespace crema::actors
