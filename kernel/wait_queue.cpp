#include "kernel/wait_queue.hpp"

#include <algorithm>
#include <numeric>

namespace crema::kernel {

namespace {

bool is_message(const lock_waiter& w) { return !w.is_decision && w.is_durable; }

void update_time(lock_waiter& w, std::int64_t now_ms) {
  auto& request = w.attempt.request;
  request.time_left_ms = w.deadline_ms == 0 ? lock_request::no_deadline : w.deadline_ms - now_ms;
  request.transaction_has_ended = w.transaction && !w.transaction->is_open();
  request.expected_wait_ms = 0;
}

// Predicts how much longer the coordinators of the blocking transactions will be unreachable. The estimate is simple: an outage that has
// lasted 5 seconds will last another 5 seconds. A planned restart does not count as an outage.
std::int64_t expected_outage_ms(const blocker_list& blockers) {
  std::int64_t longest = 0;
  for (const auto& b : *blockers)
    if (!b->coordinator_restarts) longest = std::max(longest, b->unresponsive_for().count());
  return longest;
}

// Whether the waiter would wait longer if a command ran with this mode.
bool is_delayed_by(const lock_waiter& w, lock_mode mode) {
  switch (mode) {
    case lock_mode::shared: return w.was_blocked_by_readers;
    case lock_mode::overlapping:
    case lock_mode::overtaking: return !w.attempt.admits_overlap;
    // A waiter that waits for the tentative steps, too, gains from their preparation.
    case lock_mode::preparing: return lock_rules::conflicts_with_chain(w.attempt.request);
    case lock_mode::exclusive: break;
  }
  return true;
}

// Whether two lists of blockers give the same edges in the wait-for graph. A transaction that has ended adds no edge, so it may be missing
// from the new list.
bool has_same_edges(const blocker_list& before, const blocker_list& now) {
  if (before == now) return true;
  auto at = now->begin();
  for (const auto& b : *before)
    if (at != now->end() && *at == b)
      ++at;
    else if (b->is_open())
      return false;
  return at == now->end();
}

}  // namespace

bool lock_waiter::blocks(const kernel::transaction* other, lock_mode mode) const {
  // A waiter that is blocked by an in-doubt transaction (a transaction whose coordinator does not answer) lets other commands overtake it.
  // Holding those commands back would not help the waiter, and would make the outage of the coordinator's shard block them too.
  if (!attempt.blockers || waits_for_in_doubt_transaction) return false;
  if (!is_delayed_by(*this, mode) && (other == nullptr || other != transaction.get()))
    return false;  // the asks of one transaction keep their order
  return std::ranges::none_of(*attempt.blockers, [other](const transaction_ptr& b) { return b.get() == other; });
}

transaction_ptr wait_queue::oldest_transaction() const {
  const auto found = std::ranges::find_if(waiters_, [](const lock_waiter& w) { return w.transaction && !w.is_decision; });
  return found == waiters_.end() ? nullptr : found->transaction;
}

const lock_waiter* wait_queue::waiter_before(const transaction* own, std::optional<transaction_age> age, lock_mode mode) const {
  for (auto at = waiters_.begin(); at != waiters_.end() && at != tried_before_; ++at) {
    if (!at->is_decision && age && at->age > *age) break;
    if (at->blocks(own, mode)) return &*at;
  }
  return nullptr;
}

wait_queue::position wait_queue::place_of(const lock_waiter& waiter) {
  if (waiter.is_decision) return waiters_.begin();
  return std::find_if(waiters_.rbegin(), waiters_.rend(), [&](const lock_waiter& w) { return w.is_decision || w.age <= waiter.age; })
      .base();
}

void wait_queue::insert(position before, lock_waiter waiter) {
  has_message_ = has_message_ || is_message(waiter);
  waiters_.insert(before, std::move(waiter));
}

bool wait_queue::add(lock_waiter& waiter, std::int64_t now_ms) {
  const auto before = place_of(waiter);
  update_time(waiter, now_ms);
  const auto ahead = std::ssize(waiters_) - std::distance(before, waiters_.end());
  waiter.attempt.request.expected_wait_ms = std::max(ahead * turns_.expected_ms(), expected_outage_ms(waiter.attempt.blockers));
  if (rule_on(waiter.attempt.request).action == lock_action::abort) return false;
  note_blockers(waiter);
  insert(before, std::move(waiter));
  return true;
}

void wait_queue::requeue(lock_waiter waiter) {
  // Durable messages must keep their order of arrival. They are compared by `age.number` instead of by time, because that number follows
  // the order of arrival even if the clock is set back.
  if (is_message(waiter) && has_message_) {
    const auto queued = std::ranges::find_if(waiters_, is_message);
    // If no message is queued, serve() is trying this one, and will take it from there.
    if (queued == waiters_.end() || queued->age.number < waiter.age.number) return later_messages_.push_front(std::move(waiter));
    queued->attempt = {};
    later_messages_.splice(later_messages_.begin(), waiters_, queued);
  }
  const auto before = std::ranges::find_if(waiters_, [&](const lock_waiter& w) { return !w.is_decision && w.age >= waiter.age; });
  insert(before, std::move(waiter));
}

void wait_queue::remove_decision() {
  if (has_decision()) waiters_.pop_front();
}

void wait_queue::note_blockers(lock_waiter& waiter) {
  const auto& blockers = waiter.attempt.blockers;
  if (!waiter.attempt.request.is_behind_waiter) {
    waiter.was_blocked_by_readers = waiter.was_blocked_by_readers || waiter.attempt.request.changes_read;
    waiter.waits_for_in_doubt_transaction = std::ranges::any_of(*blockers, &transaction::is_in_doubt);
  }
  if (!waiter.wait) waiter.wait = std::make_shared<lock_wait>(lock_wait{waiter.transaction, waiter.attempt.request.has_open_predecessors});
  if (!waiter.wait->blockers || !has_same_edges(waiter.wait->blockers, blockers)) changed_.emplace_back(waiter.wait, blockers);
}

std::vector<changed_wait> wait_queue::take_changed_waits() {
  std::vector<changed_wait> all;
  for (auto& [weak, blockers] : changed_)
    if (auto wait = weak.lock()) all.push_back({std::move(wait), std::move(blockers)});
  changed_.clear();
  return all;
}

bool wait_queue::serve(const server& by, std::int64_t now_ms) {
  std::int64_t ahead = 0, turn_ms = turns_.expected_ms();
  for (auto at = waiters_.begin(); at != waiters_.end();) {
    if (!by.is_ready()) return false;
    // The waiter is removed while it is tried, so that it is not left in the queue if the watchdog abandons its step.
    std::list<lock_waiter> taken;
    taken.splice(taken.end(), waiters_, at++);
    auto& w = taken.front();
    auto& request = w.attempt.request;
    const bool was_message = is_message(w);
    update_time(w, now_ms);
    bool has_run = false;
    if (rule_on(request).action != lock_action::abort) {
      tried_before_ = at;
      // Only an attempt shows whether a step can join the chain, and so pass the waiters before it.
      const bool is_tried = !w.attempt.blockers || request.mode == lock_mode::preparing;
      const auto* const holder = !is_tried ? waiter_before(w.transaction.get(), {}, request.mode) : nullptr;
      request.is_behind_waiter = holder != nullptr;
      if (holder != nullptr)
        w.attempt.blockers = holder->attempt.blockers;
      else
        has_run = by.try_now(w);
      tried_before_.reset();
      if (!has_run) update_time(w, now_ms);
      request.expected_wait_ms = ahead * turn_ms;
    }
    if (const auto ruling = rule_on(request); has_run) {
      turns_.note_departure(now_ms);
      turn_ms = turns_.expected_ms();
    } else if (ruling.action == lock_action::abort) {
      by.abort(w, ruling.reason);
    } else {
      note_blockers(w);
      waiters_.splice(at, taken);
      ++ahead;
      continue;
    }
    if (!was_message && !w.is_decision) continue;
    // Start again from the front of the queue, because the order may have changed. For example, the next durable message now joins the
    // queue at the position of its age, which may be before `at`.
    if (was_message && (has_message_ = !later_messages_.empty()))
      waiters_.splice(place_of(later_messages_.front()), later_messages_, later_messages_.begin());
    at = waiters_.begin();
    ahead = 0;
  }
  return true;
}

void wait_queue::service_time::note_departure(std::int64_t now_ms) {
  if (const auto last_ms = std::exchange(last_turn_ms_, now_ms)) turns_ms_.push_back(now_ms - *last_ms);
  if (turns_ms_.size() > remembered) turns_ms_.pop_front();
}

std::int64_t wait_queue::service_time::expected_ms() const {
  if (turns_ms_.size() < 2) return 0;
  return (std::accumulate(turns_ms_.begin(), turns_ms_.end(), std::int64_t{0}) - std::ranges::max(turns_ms_)) / (std::ssize(turns_ms_) - 1);
}

}  // namespace crema::kernel
