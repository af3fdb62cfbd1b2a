// Stores the state of each pending call, and decides which call is sent next. The call dispatcher owns it. It does no I/O, and the caller
// passes in the time.
//
// Each call has one pending_call, whose address is stable until erase(). The call's phase determines which list refers to it. Only the
// first call of a group is attempted (message_groups.hpp). After a failure, only that call backs off, so it delays no other group.
#pragma once

#include <boost/unordered/unordered_map.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "actors/calls/message_groups.hpp"
#include "actors/calls/pending_call.hpp"

namespace crema::actors {

class call_queue {
 public:
  /// Returns the state of the call, and creates that state if the call is new.
  pending_call& operator[](const storage::outbox_ref& ref) { return calls_.try_emplace(ref, ref).first->second; }
  /// Whether enter() has been called for this call.
  bool has_entered(const storage::outbox_ref& ref) const {
    const auto at = calls_.find(ref);
    return at != calls_.end() && at->second.phase() != call_phase::received;
  }

  /// Adds a newly received call to its group, whose calls are sent in order. Returns true if the call may be sent next, and false if it
  /// must wait behind an earlier call of the group.
  bool enter(pending_call& c, message_groups::name group) {
    c.group = group;
    c.move_to(groups_.enter(group, c.ref) ? call_phase::eligible : call_phase::blocked);
    return c.phase() == call_phase::eligible;
  }
  /// Returns the next call that has become eligible after a wait, or null.
  pending_call* take_released() {
    if (released_.empty()) return nullptr;
    auto* const next = released_.front();
    released_.pop_front();
    return next;
  }
  /// Returns the next call whose backoff has ended, or null.
  pending_call* take_retry(std::int64_t now_ms) {
    if (backing_off_.empty() || backing_off_.begin()->first > now_ms) return nullptr;
    auto& due = calls_.at(backing_off_.begin()->second);
    backing_off_.erase(backing_off_.begin());
    due.move_to(call_phase::eligible);
    return &due;
  }

  /// Retries the call at `until_ms`, on the steady clock.
  void back_off(pending_call& c, std::int64_t until_ms) {
    c.move_to(call_phase::backing_off);
    groups_.mark_failed(c.group);
    backing_off_.emplace(until_ms, c.ref);
  }
  /// Ends the backoff of each call whose outbox_ref satisfies `is_chosen`, so that the call can be retried now.
  template <class IsChosen>
  void end_backoff(const IsChosen& is_chosen, std::int64_t now_ms) {
    for (const auto& [until_ms, ref] : std::exchange(backing_off_, {})) backing_off_.emplace(is_chosen(ref) ? now_ms : until_ms, ref);
  }
  bool is_backing_off(const storage::outbox_ref& ref) const {
    const auto at = calls_.find(ref);
    return at != calls_.end() && at->second.phase() == call_phase::backing_off;
  }

  void pause(pending_call& c) {
    c.move_to(call_phase::paused);
    paused_.push_back(&c);
  }
  void release_paused() {
    for (auto* const c : std::exchange(paused_, {})) release(*c);
  }

  /// Makes the next call in the group of `ended` eligible, if there is such a call.
  void release_successor(const pending_call& ended) {
    assert_that(ended.phase() == call_phase::ending, "a group advances only when its first call has a result");
    if (const auto next = groups_.advance(ended.group)) release(calls_.at(*next));
  }
  /// Removes a call. Call this once the call's result is durable.
  void erase(const storage::outbox_ref& ref) {
    const auto at = calls_.find(ref);
    assert_that(at != calls_.end() && at->second.phase() == call_phase::ending, "a call leaves the outbox once, and with a result");
    calls_.erase(at);
    assert_that(!calls_.empty() || (groups_.empty() && released_.empty() && paused_.empty() && backing_off_.empty()),
                "no list refers to a call that has ended");
  }

  std::optional<std::int64_t> next_retry_ms() const {
    return backing_off_.empty() ? std::nullopt : std::optional(backing_off_.begin()->first);
  }
  std::size_t released() const noexcept { return released_.size(); }
  std::size_t failing_groups() const noexcept { return groups_.failed(); }
  /// The number of calls that are in backoff, plus the calls that are queued behind them in their groups.
  std::size_t waiting_for_retries() const noexcept { return backing_off_.size() + groups_.behind_failed(); }

 private:
  void release(pending_call& c) {
    c.move_to(call_phase::eligible);
    released_.push_back(&c);
  }

  boost::unordered_map<storage::outbox_ref, pending_call> calls_;
  message_groups groups_;                                               // the blocked calls
  std::deque<pending_call*> released_;                                  // the eligible calls
  std::set<std::pair<std::int64_t, storage::outbox_ref>> backing_off_;  // ordered by the end of the backoff
  std::vector<pending_call*> paused_;
};

}  // namespace crema::actors
