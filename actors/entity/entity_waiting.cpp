// How deliveries wait while another chain holds the aggregate (docs/transactions.md).
#include <functional>

#include "actors/entity/entity.hpp"

namespace crema::actors {

// An ask that serve_waiting would let pass must not count as waiting, or its chain would be taken for a part of a deadlock.
void entity::decide_or_wait(delivery_ptr d) {
  const bool has_turn =
      !has_waiting() || (d->chain() && may_overlap(*d) && blocked_->waiting.lets_pass(*d, std::bind_front(&entity::may_overlap, this)));
  if (!decide(d, nullptr, has_turn)) wait(std::move(d));
}

void entity::wait(delivery_ptr d) {
  const auto& waiter = d->chain();
  shared_.transactions.note_wait(declaration().index, waiter, waiter ? caf::actor_cast<caf::actor>(this) : nullptr);
  shared_.spans.mark(mark_kind::conflict, *d);
  who_.gauge->step_began_us.store(0, std::memory_order_relaxed);
  if (waiter) {
    d->stop_own_time();
    if (const auto& ask = d->as<delivery::ask>(); ask.own_time_since_us) send_to(ask.reply_to, ask_waits{ask.number});
  } else if (d->age.number == 0) {
    d->age = shared_.transactions.next_age();
  }
  make_blocked_state().waiting.add(std::move(d));
}

void entity::serve_waiting() {
  if (busy_ || ending_ || !(has_waiting() || blocked_->is_published) || !has_lock()) return;
  const auto released = lock_->released.load();
  blocked_->waiting.serve({.is_ready = [this] { return !busy_ && !ending_; },
                           .may_overlap = [this](const delivery& ask) { return may_overlap(ask); },
                           .holds_aggregate = [this](const delivery& ask) { return holds_aggregate(*ask.chain()); },
                           .try_now = [this](delivery_ptr& d) { return try_again(d); }});
  if (!ending_) publish_waiting(released);
}

bool entity::holds_aggregate(const chain& c) {
  aggregate_state unused;
  return (open_ && open_->chain.get() == &c) || shared_.transactions.look(*lock_, &c, unused).has_own;
}

// Returns false if the delivery still waits.
bool entity::try_again(delivery_ptr& d) {
  if (d->is_abandoned()) {
    shared_.dispatcher.refuse(*d, caller_has_gone());
    return true;
  }
  d->began_us = shared_.time.steady_us();
  was_late_ = false;
  d->start_own_time(d->began_us);
  const bool is_taken = decide(d, nullptr, true);
  if (!is_taken) d->stop_own_time();
  blocked_->slowed_has_waited = busy_;
  return is_taken;
}

void entity::publish_waiting(std::uint64_t released) {
  auto& b = *blocked_;
  b.is_published = has_waiting();
  if (!b.is_published) return shared_.transactions.await_release(*lock_, released, nullptr, {});
  shared_.transactions.await_release(*lock_, released, caf::actor_cast<caf::actor>(this),
                                     {b.waiting.size(), b.waiting.oldest_chain(), open_ ? open_->chain : nullptr});
  if (!std::exchange(b.will_expire, true)) send_after(this, look_at_deadlines_every, look_at_deadlines{});
}

void entity::expire_waiting() {
  if (open_ && !open_->chain->is_open()) fail_decision(std::move(open_), chain_has_ended());
  if (!blocked_) return;
  const auto has_expired = [this](const delivery_ptr& d) {
    if (d->is_durable() || ((!d->chain() || d->chain()->is_open()) && shared_.time.steady_ms() < d->deadline_ms)) return false;
    enter(*d);
    return is_obsolete(d);
  };
  blocked_->waiting.remove_asks_if(has_expired);
  if (!blocked_->will_expire) blocked_->waiting.remove_commands_if(has_expired);  // not for each release, as there may be many
}

// Makes one if there is none. Returns false if this entity has been replaced, and terminates it.
bool entity::has_lock() {
  if (!lock_) lock_ = shared_.transactions.make_lock(self(), state_, who_.guard);
  if (lock_) return true;
  ending_ = true;
  quit();
  return false;
}

}  // namespace crema::actors
