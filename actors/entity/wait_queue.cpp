#include "actors/entity/wait_queue.hpp"

#include <algorithm>

namespace crema::actors {

namespace {

// Returns false if the delivery still waits.
bool offer(std::list<delivery_ptr>& queue, std::list<delivery_ptr>::iterator at, const wait_queue::server& to) {
  auto d = std::move(*at);
  const auto behind = queue.erase(at);  // it must not be seen there if its step is abandoned
  if (to.try_now(d)) return true;
  queue.insert(behind, std::move(d));
  return false;
}

}  // namespace

bool wait_queue::lets_pass(const delivery& ask, const predicate& may_overlap) const {
  const auto yields = [&](const delivery_ptr& other) { return ask.chain()->age < other->chain()->age || may_overlap(*other); };
  return std::ranges::all_of(asks_, yields) && !has_command_before(ask);
}

void wait_queue::add(delivery_ptr d) {
  if (!d->chain()) return commands_.push_back(std::move(d));
  const auto is_older = [&](const delivery_ptr& other) { return other->chain()->age <= d->chain()->age; };
  const auto behind = std::find_if(asks_.rbegin(), asks_.rend(), is_older).base();
  asks_.insert(behind, std::move(d));
}

void wait_queue::put_back(delivery_ptr d) {
  if (!d->chain()) return commands_.push_front(std::move(d));
  const auto before = std::ranges::find_if(asks_, [&](const delivery_ptr& other) { return d->chain()->age <= other->chain()->age; });
  asks_.insert(before, std::move(d));
}

void wait_queue::serve(const server& by) {
  do {
    for (auto at = asks_.begin(); at != asks_.end() && by.is_ready();) {
      if (has_command_before(**at) && !by.holds_aggregate(**at)) break;
      const bool is_passable = by.may_overlap(**at);
      if (!offer(asks_, at++, by) && !is_passable) break;
    }
  } while (by.is_ready() && !commands_.empty() && (asks_.empty() || has_command_before(*asks_.front())) &&
           offer(commands_, commands_.begin(), by));
}

}  // namespace crema::actors
