// Holds the state of each pending call, and decides whose turn it is. Pure: time is passed in.
//
// A call has one pending_call, whose address is stable until erase(). Its phase tells which list refers to it. A receiver is the unit of
// backoff (failing_receivers.hpp), and a group is the unit of order (message_groups.hpp).
#pragma once

#include <boost/unordered/unordered_map.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/calls/failing_receivers.hpp"
#include "actors/calls/message_groups.hpp"
#include "actors/calls/pending_call.hpp"

namespace crema::actors {

class call_queue {
 public:
  /// Adds the call if it is new.
  pending_call& operator[](const storage::outbox_ref& ref) { return calls_.try_emplace(ref, ref).first->second; }
  /// Whether the call has been taken from the inbox.
  bool has_entered(const storage::outbox_ref& ref) const {
    const auto at = calls_.find(ref);
    return at != calls_.end() && at->second.phase() != call_phase::received;
  }

  /// Takes a call from the inbox. Returns true if it is eligible, and false if it was queued behind its group.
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
  /// Returns a receiver whose backoff has ended, and the eligible call that probes it.
  std::optional<std::pair<std::string, pending_call*>> take_retry(std::int64_t now_ms) {
    auto due = failing_.take_due(now_ms);
    if (due) due->second->move_to(call_phase::eligible);
    return due;
  }
  /// Queues an eligible call and returns true if its receiver is in backoff.
  bool join_backoff(pending_call& c, const std::string& receiver) {
    if (!failing_.is_backing_off(receiver)) return false;
    c.move_to(call_phase::backing_off);
    failing_.add(receiver, c);
    return true;
  }

  /// Returns the number of the receiver's consecutive backoffs, including the one that must follow.
  std::uint32_t count_failure(const std::string& receiver) { return failing_.count_failure(receiver); }
  /// Retries the call at `until_ms`, on the steady clock.
  void back_off(pending_call& c, const std::string& receiver, std::int64_t until_ms) {
    c.move_to(call_phase::backing_off);
    groups_.mark_failed(c.group);
    failing_.back_off(receiver, &c, until_ms);
  }
  /// Ends the backoff of the calls whose outbox_ref is chosen.
  template <class IsChosen>
  void end_backoff(const IsChosen& is_chosen, std::int64_t now_ms) {
    failing_.wake(is_chosen, now_ms);
  }
  bool is_backing_off(const storage::outbox_ref& ref) const {
    const auto at = calls_.find(ref);
    return at != calls_.end() && at->second.phase() == call_phase::backing_off;
  }

  void pause(pending_call& c, std::string receiver) {
    c.move_to(call_phase::paused);
    paused_.emplace_back(&c, std::move(receiver));
  }
  void release_paused() {
    for (const auto& [c, receiver] : std::exchange(paused_, {})) {
      release(*c);
      release_receiver(receiver);
    }
  }

  /// Releases the calls that waited for this call, or for its receiver if one is given.
  void release_successors(const pending_call& ended, const std::optional<std::string>& receiver) {
    if (auto* const next = advance_group(ended)) release(*next);
    if (receiver) release_receiver(*receiver);
  }
  /// In place of release_successors(): keeps the receiver in backoff, so that its queued calls are not all attempted at once.
  void delay_successors(const pending_call& ended, const std::string& receiver, std::int64_t until_ms) {
    if (auto* const next = advance_group(ended)) {
      next->move_to(call_phase::eligible);
      next->move_to(call_phase::backing_off);
      failing_.add(receiver, *next);
    }
    failing_.back_off(receiver, nullptr, until_ms);
  }
  /// Call once the result is durable.
  void erase(const storage::outbox_ref& ref) {
    const auto at = calls_.find(ref);
    assert_that(at != calls_.end() && at->second.phase() == call_phase::ending, "a call leaves the outbox once, and with a result");
    calls_.erase(at);
    assert_that(!calls_.empty() || (groups_.empty() && released_.empty() && paused_.empty() && failing_.waiting() == 0),
                "no list refers to a call that has ended");
  }

  std::optional<std::int64_t> next_retry_ms() const { return failing_.next_due_ms(); }
  std::size_t released() const noexcept { return released_.size(); }
  std::size_t receivers_in_backoff() const noexcept { return failing_.count(); }
  /// The calls in backoff, and those that are blocked by one of them.
  std::size_t waiting_for_receivers() const noexcept { return failing_.waiting() + groups_.behind_failed(); }

 private:
  pending_call* advance_group(const pending_call& ended) {
    assert_that(ended.phase() == call_phase::ending, "a group advances only when its first call has a result");
    const auto next = groups_.advance(ended.group);
    return next ? &calls_.at(*next) : nullptr;
  }
  void release(pending_call& c) {
    c.move_to(call_phase::eligible);
    released_.push_back(&c);
  }
  void release_receiver(const std::string& receiver) {
    for (auto* const c : failing_.recovered(receiver)) release(*c);
  }

  boost::unordered_map<storage::outbox_ref, pending_call> calls_;
  message_groups groups_;                                      // blocked
  std::deque<pending_call*> released_;                         // eligible
  failing_receivers failing_;                                  // backing_off
  std::vector<std::pair<pending_call*, std::string>> paused_;  // paused, with their receivers
};

}  // namespace crema::actors
