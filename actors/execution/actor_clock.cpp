#include "actors/execution/actor_clock.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/group.hpp>
#include <stdexcept>

namespace crema::actors {

void actor_clock::schedule_message(time_point at, caf::strong_actor_ptr receiver, caf::mailbox_element_ptr content) {
  unique_lock lock(mutex_);
  const auto added = waiting_.emplace(at, std::pair(std::move(receiver), std::move(content)));
  if (added != waiting_.begin()) return;
  lock.unlock();
  loop_->wake();
}

void actor_clock::schedule_message(time_point, caf::group, caf::strong_actor_ptr, caf::message) { reject(); }

void actor_clock::reject() { throw std::logic_error("only messages to an actor can be scheduled"); }

void actor_clock::cancel_all() {
  decltype(waiting_) dropped;
  const lock_guard lock(mutex_);
  dropped.swap(waiting_);
}

process::instant actor_clock::deliver_due() {
  for (const auto until = now();;) {
    unique_lock lock(mutex_);
    if (waiting_.empty()) return process::event_loop::when_woken;
    if (waiting_.begin()->first > until) return waiting_.begin()->first;
    auto [receiver, content] = std::move(waiting_.extract(waiting_.begin()).mapped());
    lock.unlock();
    receiver->enqueue(std::move(content), nullptr);
  }
}

}  // namespace crema::actors
