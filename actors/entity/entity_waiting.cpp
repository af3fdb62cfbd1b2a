// How commands wait while other transactions have locked the aggregate (docs/explanation/transactions.md).
#include <algorithm>

#include "actors/entity/ask_rounds.hpp"
#include "actors/entity/entity.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

using kernel::lock_reason;
using kernel::lock_waiter;

namespace {

delivery_ptr command_of(const lock_waiter& waiter) { return std::static_pointer_cast<delivery>(waiter.command); }

}  // namespace

lock_waiter entity::waiter_for(delivery_ptr d) const {
  if (!d->transaction() && d->age.number == 0) d->age = shared_.transactions.next_age();
  return {d, d->is_durable(), d->transaction(), d->transaction() ? d->transaction()->age : d->age, d->is_durable() ? 0 : d->deadline_ms};
}

// Queues a command that must wait for a lock. If the command has already made asks (`decision` is set), it holds other locks meanwhile. Its
// wait then has the time limit of an ask, even if the command has no deadline.
void entity::wait(delivery_ptr d, decision_ptr decision, kernel::blocked_attempt blocked) {
  auto waiter = waiter_for(d);
  const auto now_ms = shared_.time.steady_ms();
  waiter.attempt = std::move(blocked);
  if (decision) {
    waiter.is_decision = true;
    waiter.transaction = decision->transaction;
    waiter.deadline_ms = ask_rounds::deadline_of_asks(shared_, *d, now_ms);
    (open_ = std::move(decision))->cause = d;
  }
  announce_wait(waiter);
  if (!make_blocked_state().waiting.add(waiter, now_ms)) abort_waiter(waiter, kernel::rule_on(waiter.attempt.request).reason);
}

void entity::requeue(delivery_ptr d) {
  make_blocked_state().waiting.requeue(waiter_for(std::move(d)));
  blocked_->must_serve = true;
}

// Reports that a command has begun to wait. A waiting ask gives up its slot in the bulkhead, because the transaction that holds the lock
// may need that slot to finish.
void entity::announce_wait(lock_waiter& waiter) {
  auto& d = *command_of(waiter);
  d.stop_own_time();
  if (waiter.attempt.request.has_open_predecessors || std::exchange(waiter.has_waited, true)) return;
  shared_.transactions.count_wait(e_.declaration().index);
  shared_.spans.mark(mark_kind::conflict, d);
  e_.identity.gauge->step_began_us.store(0, std::memory_order_relaxed);
  if (d.own_time_since_us() != nullptr) send_to(d.as<delivery::ask>().reply_to, ask_waits{d.as<delivery::ask>().number});
}

// Called after an event that may allow waiting commands to run, or may abort them, such as the end of a transaction.
void entity::reconsider_waiting() {
  if (open_ && !open_->transaction->is_open()) fail_decision(std::move(open_), transaction_has_ended());
  if (blocked_) blocked_->must_serve = true;
}

void entity::serve_waiting() {
  auto& b = *blocked_;
  const auto is_ready = [this] { return !busy_ && !e_.is_ending; };
  while (is_ready() && std::exchange(b.must_serve, false)) {
    const kernel::wait_queue::server self{is_ready, [this](lock_waiter& w) { return retry_waiter(w); },
                                          [this](lock_waiter& w, lock_reason why) { abort_waiter(w, why); }};
    if (!b.waiting.serve(self, shared_.time.steady_ms())) b.must_serve = true;
  }
  if (!e_.is_ending && (has_waiting() || b.is_published) && e_.ensure_lock()) publish_waiting();
}

// Tries a waiting command again. Returns false if the command must keep waiting.
bool entity::retry_waiter(lock_waiter& waiter) {
  auto d = std::static_pointer_cast<delivery>(std::exchange(waiter.command, nullptr));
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
  waiter.command = d;
  if (decision && !waiter.is_decision) {  // the command has begun a transaction, and now waits as a decision
    wait(std::move(d), std::move(decision), std::move(waiter.attempt));
    return true;
  }
  if (decision) (open_ = std::move(decision))->cause = d;
  announce_wait(waiter);
  return false;
}

void entity::abort_waiter(lock_waiter& waiter, lock_reason why) {
  abort_command(std::static_pointer_cast<delivery>(std::exchange(waiter.command, nullptr)), waiter.is_decision ? std::move(open_) : nullptr,
                rejection_for(why, waiter.attempt.blockers));
}

rejection entity::rejection_for(lock_reason why, const kernel::blocker_list& blockers) const {
  const auto& name = e_.declaration().name;
  if (why == lock_reason::transaction_ended) return transaction_has_ended();
  for (const auto& blocker : blockers ? std::span(*blockers) : std::span<const transaction_ptr>())
    if (blocker->is_stand_in()) return copy_is_not_current(shared_.system, {blocker->id.shard, shared_.settings.place.shards});
  if (why == lock_reason::deadline) return rejection::timed_out("The deadline passed before '" + name + "' could handle the request.");
  const auto aggregate = name + " " + std::to_string(e_.identity.id);
  const auto in_doubt = std::ranges::find_if(*blockers, &transaction::is_in_doubt);
  if (in_doubt == blockers->end()) return rejection::overloaded("Too many requests wait for " + aggregate + ". Try again later.");
  const auto shard = capitalized(describe_shard(shared_.system, {(*in_doubt)->id.shard, shared_.settings.place.shards}));
  return rejection::overloaded(shard + " does not answer, and one of its transactions has locked " + aggregate + ".");
}

void entity::publish_waiting() {
  auto& b = *blocked_;
  b.is_published = has_waiting();
  auto summary = b.is_published
                     ? aggregate_lock::queue{b.waiting.size(), b.waiting.oldest_transaction(), open_ ? open_->transaction : nullptr}
                     : aggregate_lock::queue{};
  shared_.transactions.with([&, waits = b.waiting.take_changed_waits()](kernel::protocol& shard) {
    std::swap(e_.lock->waiting, summary);
    shard.waits.add(e_.watcher(), waits);
  });
  if (b.is_published && !std::exchange(is_deadline_check_scheduled_, true)) send_after(this, deadline_check_interval, check_deadlines{});
}

}  // namespace crema::actors
