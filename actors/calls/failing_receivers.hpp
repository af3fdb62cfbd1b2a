// Tracks receivers that failed recently, and the calls queued for them. Pure: time is passed in.
//
// A failing receiver must not block others, however many calls it has. It backs off for longer after each failure. Then one of its calls is
// retried while the rest wait.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/calls/pending_call.hpp"
#include "core/base/process/assertion.hpp"

namespace crema::actors {

class failing_receivers {
 public:
  bool is_backing_off(const std::string& to) const { return all_.contains(to); }
  /// Queues a call for `to`, which must be in backoff.
  void add(const std::string& to, pending_call& c) {
    all_.at(to).waiting.push_back(&c);
    ++waiting_;
  }
  /// Counts a failure of `to`, and returns the number of consecutive backoffs. Concurrent attempts that fail count once.
  std::uint32_t count_failure(const std::string& to) {
    auto& r = all_[to];
    if (!r.due_ms) ++r.failures;
    return r.failures;
  }
  /// Starts a backoff. `failed` is the call to retry, or null if it was abandoned.
  void back_off(const std::string& to, pending_call* failed, std::int64_t until_ms) {
    auto& r = all_[to];
    if (failed != nullptr) {
      const auto later = [&](const pending_call* c) { return failed->ref < c->ref; };
      r.waiting.insert(std::find_if(r.waiting.begin(), r.waiting.end(), later), failed);
      ++waiting_;
    }
    if (r.waiting.empty()) return forget(to);
    if (r.due_ms) {
      until_ms = std::max(until_ms, *r.due_ms);
      due_.erase({*r.due_ms, to});
    }
    r.due_ms = until_ms;
    due_.emplace(until_ms, to);
  }
  /// Returns the next receiver whose backoff has ended, and the call to retry. The receiver stays blocked until the outcome is known.
  std::optional<std::pair<std::string, pending_call*>> take_due(std::int64_t now_ms) {
    if (due_.empty() || due_.begin()->first > now_ms) return std::nullopt;
    const auto to = due_.begin()->second;
    due_.erase(due_.begin());
    auto& r = all_.at(to);
    assert_that(!r.waiting.empty(), "a receiver backs off only while calls wait for it");
    r.due_ms.reset();
    auto* const next = r.waiting.front();
    r.waiting.pop_front();
    --waiting_;
    return std::pair(to, next);
  }
  /// Ends the backoff after a success or a final rejection. Returns the queued calls, in order.
  std::vector<pending_call*> recovered(const std::string& to) {
    const auto at = all_.find(to);
    if (at == all_.end()) return {};
    std::vector waiting(at->second.waiting.begin(), at->second.waiting.end());
    waiting_ -= waiting.size();
    forget(to);
    return waiting;
  }
  /// Ends the backoff of the receivers for which a chosen call is queued.
  template <class IsChosen>
  void wake(const IsChosen& is_chosen, std::int64_t now_ms) {
    for (auto& [to, r] : all_) {
      if (!r.due_ms || std::ranges::none_of(r.waiting, is_chosen, &pending_call::ref)) continue;
      due_.erase({*r.due_ms, to});
      due_.emplace(*(r.due_ms = now_ms), to);
    }
  }
  /// When the next backoff ends, on the steady clock.
  std::optional<std::int64_t> next_due_ms() const { return due_.empty() ? std::nullopt : std::optional(due_.begin()->first); }
  std::size_t count() const noexcept { return all_.size(); }
  std::size_t waiting() const noexcept { return waiting_; }

 private:
  struct receiver {
    std::uint32_t failures = 0;
    std::optional<std::int64_t> due_ms;  // nullopt while one of its calls is in flight
    std::deque<pending_call*> waiting;
  };
  void forget(const std::string& to) {
    const auto at = all_.find(to);
    if (at->second.due_ms) due_.erase({*at->second.due_ms, to});
    all_.erase(at);
  }

  std::map<std::string, receiver> all_;
  std::set<std::pair<std::int64_t, std::string>> due_;
  std::size_t waiting_ = 0;
};

}  // namespace crema::actors
