// How commands wait while other transactions have locked the aggregate (docs/transactions.md).
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

lock_waiter entity::waiter_for(delivery_ptr d) const {
  if (!d->transaction() && d->age.number == 0) d->age = shared_.transactions.next_age();
  return {d, d->transaction(), d->transaction() ? d->transaction()->age : d->age, d->is_durable() ? 0 : d->deadline_ms};
}

// Queues a command that must wait for a lock. If the command has already made asks (`decision` is set), it holds other locks meanwhile. Its
// wait then has the time limit of an ask, even if the command has no deadline.
void entity::wait(delivery_ptr d, decision_ptr decision, blocked_attempt blocked) {
  auto waiter = waiter_for(std::move(d));
  const auto now_ms = shared_.time.steady_ms();
  waiter.attempt = std::move(blocked);
  if (decision) {
    waiter.is_decision = true;
    waiter.transaction = decision->transaction;
    waiter.deadline_ms = deadline_of_asks(*waiter.command, now_ms);
    (open_ = std::move(decision))->cause = waiter.command;
  }
  announce_wait(waiter);
  if (!make_blocked_state().waiting.add(waiter, now_ms)) abort_waiter(waiter, rule_on(waiter.attempt.request).reason);
}

void entity::wait_behind_messages(delivery_ptr d) {
  auto waiter = waiter_for(std::move(d));
  announce_wait(waiter);
  blocked_->waiting.add_later_message(std::move(waiter));
}

void entity::requeue(delivery_ptr d) {
  make_blocked_state().waiting.requeue(waiter_for(std::move(d)));
  blocked_->must_serve = true;
}

// Reports that a command has begun to wait. A waiting ask gives up its slot in the bulkhead, because the transaction that holds the lock
// may need that slot to finish.
void entity::announce_wait(lock_waiter& waiter) {
  auto& d = *waiter.command;
  d.stop_own_time();
  if (std::exchange(waiter.has_waited, true)) return;
  shared_.transactions.note_wait(declaration().index);
  shared_.spans.mark(mark_kind::conflict, d);
  identity_.gauge->step_began_us.store(0, std::memory_order_relaxed);
  if (d.own_time_since_us() != nullptr) send_to(d.as<delivery::ask>().reply_to, ask_waits{d.as<delivery::ask>().number});
}

// Called after an event that may allow waiting commands to run, or may abort them, such as the end of a transaction.
void entity::reconsider_waiting() {
  if (open_ && !open_->transaction->is_open()) fail_decision(std::move(open_), transaction_has_ended());
  if (blocked_) blocked_->must_serve = true;
}

void entity::serve_waiting() {
  auto& b = *blocked_;
  const auto is_ready = [this] { return !busy_ && !ending_; };
  while (is_ready() && std::exchange(b.must_serve, false)) {
    const wait_queue::server self{is_ready, [this](lock_waiter& w) { return retry_waiter(w); },
                                  [this](lock_waiter& w, lock_reason why) { abort_waiter(w, why); }};
    if (!b.waiting.serve(self, shared_.time.steady_ms())) b.must_serve = true;
  }
  if (!ending_ && (has_waiting() || b.is_published) && ensure_lock()) publish_waiting();
}

// Tries a waiting command again. Returns false if the command must keep waiting.
bool entity::retry_waiter(lock_waiter& waiter) {
  auto& d = waiter.command;
  decision_ptr decision;
  if (waiter.is_decision) {
    (decision = std::move(open_))->cause.reset();
  } else if (d->is_abandoned()) {
    shared_.dispatcher.reject(*d, caller_disconnected());
    return true;
  } else {
    d->began_us = shared_.time.steady_us();
    was_late_ = false;
  }
  d->start_own_time(shared_.time.steady_us());
  if (attempt(d, decision, waiter.attempt)) return true;
  if (decision) (open_ = std::move(decision))->cause = d;
  announce_wait(waiter);
  return false;
}

void entity::abort_waiter(lock_waiter& waiter, lock_reason why) {
  abort_command(std::move(waiter.command), waiter.is_decision ? std::move(open_) : nullptr, rejection_for(why, waiter.attempt.blockers));
}

rejection entity::rejection_for(lock_reason why, const blocker_list& blockers) const {
  const auto& name = declaration().name;
  if (why == lock_reason::transaction_ended) return transaction_has_ended();
  if (why == lock_reason::deadline) return rejection::timed_out("The deadline passed before '" + name + "' could handle the request.");
  const auto aggregate = name + " " + std::to_string(identity_.id);
  const auto in_doubt = std::ranges::find_if(*blockers, &transaction::is_in_doubt);
  if (in_doubt == blockers->end()) return rejection::overloaded("Too many requests wait for " + aggregate + ". Try again later.");
  const auto shard = capitalized(describe_shard(shared_.system, {(*in_doubt)->id.shard, shared_.settings.place.shards}));
  return rejection::overloaded(shard + " does not answer, and one of its transactions has locked " + aggregate + ".");
}

// Rejects a command that can no longer run, because its deadline has passed, its transaction has ended, or its wait for a lock would be too
// long.
void entity::abort_command(delivery_ptr d, decision_ptr decision, const rejection& why) {
  if (decision) {
    decision->cause = std::move(d);
    decision->if_rejected.clear();  // no participant has rejected an ask, so there is no rejection to record
    return fail_decision(std::move(decision), why);
  }
  enter(*d);
  record_handled(*d, !d->transaction() || d->transaction()->is_open(), name_of(why.kind));
  reject(d, why);
}

void entity::publish_waiting() {
  auto& b = *blocked_;
  b.is_published = has_waiting();
  const auto summary = [&] {
    return aggregate_lock::queue{b.waiting.size(), b.waiting.oldest_transaction(), open_ ? open_->transaction : nullptr};
  };
  shared_.transactions.await(*lock_, caf::actor_cast<caf::actor>(this), b.waiting.take_changed_waits(),
                             b.is_published ? summary() : aggregate_lock::queue{});
  if (b.is_published && !std::exchange(is_deadline_check_scheduled_, true)) send_after(this, deadline_check_interval, check_deadlines{});
}

// Creates the aggregate's lock if there is none. If this entity has been replaced by a successor, terminates the entity and returns false.
bool entity::ensure_lock() {
  if (lock_) return true;
  lock_ = shared_.transactions.make_lock(self(), state_, identity_.guard);
  take_latch();
  if (lock_) return true;
  ending_ = true;
  quit();
  return false;
}

// Takes the latch of the aggregate's lock. The latch is the exclusive right to add intents and read locks. The aggregate's own entity takes
// the latch even if another entity holds it. For an entity that decides a batch of asks, this function does nothing: such an entity may
// only take a free latch, and has already done so in decide_entry().
void entity::take_latch() noexcept {
  if (lock_ && entry_ == nullptr) (latched_ = lock_.get())->latch.take(this);
}

void entity::release_latch() noexcept {
  if (latched_ != nullptr) std::exchange(latched_, nullptr)->latch.release(this);
}

}  // namespace crema::actors
