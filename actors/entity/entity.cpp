// The entity's message loop: it handles deliveries one at a time, and loads the aggregate's state.
#include "actors/entity/entity.hpp"

#include "actors/entity/step_recorder.hpp"
#include "core/base/process/assertion.hpp"

namespace crema::actors {

entity::entity(caf::actor_config& cfg, const entity_dependencies& shared, entity_identity initial, caf::actor supervisor)
    : base_actor(cfg), shared_(shared), e_(*this, shared, std::move(initial), std::move(supervisor)) {
  run_in_context(e_.identity.guard.where.context);
}

entity::entity(caf::actor_config& cfg, const entity_dependencies& shared, std::uint16_t context)
    : entity(cfg, shared, {0, {}, 0, {{context, 0}, 0}, std::make_shared<entity_gauge>()}, nullptr) {}

caf::behavior entity::make_behavior() {
  return handle(
      [this](become_aggregate& m) {
        e_.identity.id = m.id;
        e_.identity.key = std::move(m.key);
        receive(std::move(m.first));
      },
      [this](delivery_ptr& d) { d->is_batch() ? decide_batch(std::move(d)) : receive(std::move(d)); },
      [this](const ask_reply_ptr& r) {
        on_reply(*r);
        if (blocked_ && !open_) blocked_->must_serve = true;
        run_ready_work();
      },
      [this](locks_changed) {
        reconsider_waiting();
        run_ready_work();
      },
      [this](check_deadlines) {
        is_deadline_check_scheduled_ = false;
        reconsider_waiting();
        run_ready_work();
      },
      [this](load_more) {
        busy_ = false;
        load_and_decide(std::exchange(blocked_->delayed, nullptr));
        run_ready_work();
      },
      [this](delay_ended) { resume_delayed(); },
      [this](resume r) {
        on_resume(r);
        reconsider_waiting();
        run_ready_work();
      },
      [this](retire) { e_.end(); }, [this](line_batch_ptr& lines) { decide_lines(std::move(lines)); });
}

// Destroying the unfinished deliveries returns them to the supervisor, so an interrupted transaction runs again.
void entity::on_exit() {
  for (auto* const d : {open_ ? open_->cause.get() : nullptr, blocked_ ? blocked_->delayed.get() : nullptr})
    if (d != nullptr) shared_.spans.mark(mark_kind::crash, *d, "the aggregate's actor was terminated before it finished this message");
  if (open_) {
    e_.enter(*open_->cause);
    e_.record_handled(*open_->cause, true, "restarted");
    open_->abort();
  }
  if (blocked_ && blocked_->is_published)
    shared_.transactions.with([this](kernel::protocol&) { return std::exchange(e_.lock->waiting, {}); });
  open_.reset();
  blocked_.reset();
  e_.release_latch();
  if (!e_.is_ending) send_to(e_.supervisor, entity_ended{e_.identity.id, e_.identity.incarnation});
}

// Called when the watchdog has given up on a step that does not return. The step may still be running on its thread, so the command and the
// replies that it reads must not be freed.
void entity::on_abandoned(const std::string& report) {
  const auto taken_from = [](delivery& running) {
    auto taken = std::make_shared<delivery>(std::move(running));
    running.payload = taken->payload;  // NOLINT(bugprone-use-after-move): the step may still read this member
    running.acknowledged = true;
    return taken;
  };
  if (lines_ != nullptr) {  // the line goes on as a request, which then meets the quarantine of its step
    if (auto& left = lines_->current; left.line) {
      left = {taken_from(*left.line), e_.lock};
      left.line->acknowledged = true;
    }
    return lines_->end();
  }
  auto d = taken_from(*e_.current);
  thread_share_.release();
  if (deciding_ != nullptr && *deciding_) (*deciding_)->abort();
  e_.record_handled(*d, true, "the handler did not return");
  e_.report_failure(std::move(d), report, handler_failed::cause::fatal);
}

void entity::receive(delivery_ptr d) {
  if (e_.is_ending) return;  // the delivery's destructor returns it to the supervisor
  ++taken_;
  if (busy_) return make_blocked_state().backlog.push_back(std::move(d));
  begin(std::move(d));
  run_ready_work();
}

// Called at the end of each message. Handles the waiting and queued deliveries that are now able to run.
void entity::run_ready_work() {
  if (blocked_) {
    serve_waiting();
    while (!busy_ && !e_.is_ending && !blocked_->backlog.empty()) {
      publish_progress();
      auto next = std::move(blocked_->backlog.front());
      blocked_->backlog.pop_front();
      if (next->is_abandoned())
        shared_.dispatcher.reject(*next, caller_disconnected());
      else
        begin(std::move(next));
      serve_waiting();
    }
    if (!busy_ && !e_.is_ending && !has_waiting()) blocked_.reset();
  }
  publish_progress();
}

// Once the entity has published that it is idle, it must not access its aggregate, because the supervisor may passivate the aggregate at
// any time.
void entity::publish_progress() {
  auto& gauge = *e_.identity.gauge;
  if (e_.is_ending || busy_) return;
  if (!open_ && !blocked_) e_.release_latch();
  const auto waiting = blocked_ ? blocked_->backlog.size() + blocked_->waiting.size() : 0;
  if (open_)
    gauge.step_began_us.store(open_->cause->began_us, std::memory_order_relaxed);
  else if (gauge.step_began_us.exchange(0, std::memory_order_relaxed) != 0 && !was_late_ && gauge.is_timed.load(std::memory_order_relaxed))
    gauge.last_step_us.store(shared_.time.steady_us() - e_.began_us, std::memory_order_relaxed);
  gauge.finished.store(taken_ - waiting - (open_ ? 1 : 0), std::memory_order_release);
}

void entity::begin(delivery_ptr d) {
  assert_that(!busy_, "an aggregate delays one delivery at a time");
  assert_that(d->to.id == e_.identity.id && d->epoch == e_.identity.guard.epoch,
              "a delivery reaches its own aggregate, through its partition");
  // The shard is stopping, so the step could not be recorded, and running it might delay the stop.
  if (shared_.dispatcher.is_closing()) return e_.end();
  // The ask was redelivered after it had made asks of its own. Handling it again would make those participants take their steps twice.
  if (d->is<delivery::ask>() && d->as<delivery::ask>().has_asked) {
    d->transaction()->note(kernel::setback::lost_work);
    return step_recorder(e_).reject(d, transaction_has_ended());
  }
  d->span_id = new_span_id(e_.random);
  d->began_us = shared_.time.steady_us();
  e_.enter(*d);
  e_.identity.gauge->step_began_us.store(e_.began_us, std::memory_order_relaxed);
  was_late_ = d->deadline_ms != 0 && e_.began_us / 1000 >= d->deadline_ms;
  if (!was_late_) d->start_own_time(e_.began_us);
  d->causes.clear();  // drops the causes of an earlier attempt
  e_.record_wait(*d);
  load_and_decide(std::move(d));
}

// Loads the aggregate's state. Returns false while an outdated state is still being rebuilt from its events; each call does one step of the
// rebuild.
bool entity::load() {
  auto outdated = blocked_ ? std::move(blocked_->outdated) : nullptr;
  auto& transactions = shared_.transactions;
  if (!e_.lock && transactions.locks.is_asked(e_.declaration().index))
    // make() returns null only if this entity has been replaced by a successor. The entity then cannot record anything, so it needs no
    // lock.
    e_.lock = transactions.locks.make(e_.self(), {}, e_.identity.guard);
  else if (!e_.lock && shared_.contexts[e_.declaration().index].recorded.may_contain(e_.identity.id))
    e_.lock = transactions.locks.find(e_.self());
  if (!e_.lock || !e_.lock->is_loaded) {
    state_loader first(shared_, e_.declaration(), e_.identity.id);
    auto state = (outdated ? *outdated : first).advance(e_.identity.guard);
    if (!state) {
      make_blocked_state().outdated = outdated ? std::move(outdated) : std::make_unique<state_loader>(std::move(first));
      return false;
    }
    e_.state = std::move(*state);
    if (e_.lock) transactions.set_loaded_state(*e_.lock, e_.state);
  }
  if (e_.lock) transactions.snapshot(*e_.lock, nullptr, e_.state);
  e_.identity.gauge->aggregate.was_reactivated = e_.state.version > 0;
  return true;
}

void entity::load_and_decide(delivery_ptr d) {
  if (!e_.state.fields) {
    try {
      if (!load()) {
        stash_delivery(std::move(d));
        // The short delay lets other actors use this thread between two steps of the rebuild.
        return send_after(this, milliseconds(1), load_more{});
      }
    } catch (const std::exception& e) {
      e_.record_handled(*d, true, "its state cannot be read");
      return e_.report_failure(std::move(d), std::string("the aggregate's stored state cannot be read: ") + e.what());
    }
  }
  // Injected faults and simulated delays have already acted on the ask that is now prepared.
  if (was_late_ || d->payload.as<prepare_step>() != nullptr) return decide(std::move(d));
  if (shared_.faults.watching() && intercept_by_fault(d)) return;
  const auto& s = shared_.contexts[e_.declaration().index].settings;
  if (d->is_durable() || s.slow_max.count() <= 0) return decide(std::move(d));
  stash_delivery(std::move(d));
  send_after(this, milliseconds(shared_.random.between(s.slow_min.count(), s.slow_max.count())), delay_ended{});
}

void entity::stash_delivery(delivery_ptr d) {
  assert_that(!busy_, "an aggregate delays one delivery at a time");
  busy_ = true;
  make_blocked_state().delayed = std::move(d);
}

}  // namespace crema::actors
