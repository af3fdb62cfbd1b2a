// How commands wait while other transactions hold the aggregate (docs/transactions.md).
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

lock_waiter entity::waiter_for(delivery_ptr d) const {
  if (!d->chain() && d->age.number == 0) d->age = shared_.transactions.next_age();
  return {d, d->chain(), d->chain() ? d->chain()->age : d->age, d->is_durable() ? 0 : d->deadline_ms};
}

// A decision holds other locks while it waits, so it has the time limit of an ask.
void entity::wait(delivery_ptr d, decision_ptr so_far, blocked_attempt blocked) {
  auto waiter = waiter_for(std::move(d));
  const auto now_ms = shared_.time.steady_ms();
  waiter.attempt = std::move(blocked);
  if (so_far) {
    waiter.is_decision = true;
    waiter.transaction = so_far->chain;
    waiter.deadline_ms = deadline_of_asks(*waiter.command, now_ms);
    (open_ = std::move(so_far))->cause = waiter.command;
  }
  announce_wait(waiter);
  if (!make_blocked_state().waiting.add(waiter, now_ms)) abort_waiter(waiter, rule_on(waiter.attempt.request).reason);
}

void entity::wait_behind_messages(delivery_ptr d) {
  auto waiter = waiter_for(std::move(d));
  announce_wait(waiter);
  blocked_->waiting.add_later_message(std::move(waiter));
}

void entity::put_back(delivery_ptr d) {
  make_blocked_state().waiting.put_back(waiter_for(std::move(d)));
  blocked_->must_serve = true;
}

// An ask that waits gives up its slot in the bulkhead, which the holder of the lock may need.
void entity::announce_wait(lock_waiter& waiter) {
  auto& d = *waiter.command;
  d.stop_own_time();
  if (std::exchange(waiter.has_waited, true)) return;
  shared_.transactions.note_wait(declaration().index);
  shared_.spans.mark(mark_kind::conflict, d);
  who_.gauge->step_began_us.store(0, std::memory_order_relaxed);
  if (d.own_time_since_us() != nullptr) send_to(d.as<delivery::ask>().reply_to, ask_waits{d.as<delivery::ask>().number});
}

// Something has happened that may let commands run, or ends their wait.
void entity::reconsider_waiting() {
  if (open_ && !open_->chain->is_open()) fail_decision(std::move(open_), chain_has_ended());
  if (blocked_) blocked_->must_serve = true;
}

void entity::serve_waiting() {
  auto& b = *blocked_;
  const auto is_ready = [this] { return !busy_ && !ending_; };
  while (is_ready() && std::exchange(b.must_serve, false)) {
    const wait_queue::server self{is_ready, [this](lock_waiter& w) { return try_again(w); },
                                  [this](lock_waiter& w, lock_reason why) { abort_waiter(w, why); }};
    if (!b.waiting.serve(self, shared_.time.steady_ms())) b.must_serve = true;
  }
  if (!ending_ && (has_waiting() || b.is_published) && has_lock()) publish_waiting();
}

// Returns false if the command still waits.
bool entity::try_again(lock_waiter& waiter) {
  auto& d = waiter.command;
  decision_ptr so_far;
  if (waiter.is_decision) {
    (so_far = std::move(open_))->cause.reset();
  } else if (d->is_abandoned()) {
    shared_.dispatcher.refuse(*d, caller_has_gone());
    return true;
  } else {
    d->began_us = shared_.time.steady_us();
    was_late_ = false;
  }
  d->start_own_time(shared_.time.steady_us());
  if (attempt(d, so_far, waiter.attempt)) return true;
  if (so_far) (open_ = std::move(so_far))->cause = d;
  announce_wait(waiter);
  return false;
}

void entity::abort_waiter(lock_waiter& waiter, lock_reason why) {
  give_up(std::move(waiter.command), waiter.is_decision ? std::move(open_) : nullptr, rejection_for(why, waiter.attempt.blockers));
}

rejection entity::rejection_for(lock_reason why, const blocker_list& blockers) const {
  const auto& name = declaration().name;
  if (why == lock_reason::transaction_ended) return chain_has_ended();
  if (why == lock_reason::deadline) return rejection::timed_out("The deadline passed before '" + name + "' could handle the request.");
  const auto aggregate = name + " " + std::to_string(who_.id);
  const auto in_doubt = std::ranges::find_if(*blockers, &chain::is_in_doubt);
  if (in_doubt == blockers->end()) return rejection::overloaded("Too many requests wait for " + aggregate + ".");
  const auto shard = capitalized(describe_shard(shared_.system, {(*in_doubt)->id.shard, shared_.settings.place.shards}));
  return rejection::overloaded(shard + " does not answer, and one of its transactions has locked " + aggregate + ".");
}

// Ends a command that rule_on() has aborted.
void entity::give_up(delivery_ptr d, decision_ptr so_far, const rejection& why) {
  if (so_far) {
    so_far->cause = std::move(d);
    so_far->if_rejected.clear();  // no ask has failed
    return fail_decision(std::move(so_far), why);
  }
  enter(*d);
  record_handled(*d, !d->chain() || d->chain()->is_open(), name_of(why.kind));
  refuse(d, why);
}

void entity::publish_waiting() {
  auto& b = *blocked_;
  b.is_published = has_waiting();
  const auto summary = [&] {
    return aggregate_lock::queue{b.waiting.size(), b.waiting.oldest_transaction(), open_ ? open_->chain : nullptr};
  };
  shared_.transactions.await(*lock_, caf::actor_cast<caf::actor>(this), b.waiting.take_changed_waits(),
                             b.is_published ? summary() : aggregate_lock::queue{});
  if (b.is_published && !std::exchange(will_look_at_deadlines_, true)) send_after(this, look_at_deadlines_every, look_at_deadlines{});
}

// Makes one if there is none. Returns false if this entity has been replaced, and terminates it.
bool entity::has_lock() {
  if (lock_) return true;
  lock_ = shared_.transactions.make_lock(self(), state_, who_.guard);
  take_latch();
  if (lock_) return true;
  ending_ = true;
  quit();
  return false;
}

// The entity of a batch has taken the latch already, if it was free.
void entity::take_latch() noexcept {
  if (lock_ && entry_ == nullptr) (latched_ = lock_.get())->latch.take(this);
}

void entity::release_latch() noexcept {
  if (latched_ != nullptr) std::exchange(latched_, nullptr)->latch.release(this);
}

}  // namespace crema::actors
