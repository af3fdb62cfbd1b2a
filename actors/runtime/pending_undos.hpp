#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::actors {

/// Tracks unfinished compensation: the undos of failed chains, and the messages that they cause.
///
/// Until such a delivery is consumed, part of a rejected request stays in effect, so a failure never ends it. After the usual number of
/// attempts, it is set aside and retried with backoff, while its aggregate handles other messages. An entry exists from the send until the
/// consuming record is appended. One per node; thread-safe.
class pending_undos {
 public:
  struct entry {
    storage::outbox_ref ref;
    storage::address subject;
    std::string command;
    std::uint32_t tries = 0;  ///< failed attempts in this run of the node
    std::string last_error = {};
    std::int64_t next_attempt_ms = 0;  ///< steady clock; 0: in flight
  };

  void enter(entry e) {
    const std::lock_guard lock(mutex_);
    const auto ref = e.ref;
    entries_.try_emplace(ref, std::move(e));
  }
  void failed(const storage::outbox_ref& ref, const std::string& error) {
    const std::lock_guard lock(mutex_);
    const auto at = entries_.find(ref);
    if (at == entries_.end()) return;
    ++at->second.tries;
    at->second.last_error = error;
  }
  /// An undo counts as stuck from its first backoff, including during retries.
  void waits_until(const storage::outbox_ref& ref, std::int64_t next_attempt_ms) {
    const std::lock_guard lock(mutex_);
    const auto at = entries_.find(ref);
    if (at == entries_.end()) return;
    at->second.next_attempt_ms = next_attempt_ms;
    stuck_.insert(ref);
    stuck_count_ = stuck_.size();
  }
  void leave(const storage::outbox_ref& ref) {
    const std::lock_guard lock(mutex_);
    entries_.erase(ref);
    if (stuck_.erase(ref) > 0) stuck_count_ = stuck_.size();
  }

  bool any_in(std::uint16_t context) const {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(entries_, [context](const auto& e) { return e.second.subject.context == context; });
  }
  std::size_t stuck() const noexcept { return stuck_count_.load(); }
  std::optional<entry> find(const storage::outbox_ref& ref) const {
    const std::lock_guard lock(mutex_);
    const auto at = entries_.find(ref);
    return at == entries_.end() ? std::nullopt : std::optional(at->second);
  }
  /// The undos whose last attempt failed, oldest first.
  std::vector<entry> failing(std::size_t limit) const {
    const std::lock_guard lock(mutex_);
    std::vector<entry> all;
    for (const auto& [ref, e] : entries_)
      if (e.tries > 0) all.push_back(e);
    std::sort(all.begin(), all.end(), [](const entry& a, const entry& b) { return a.ref.id < b.ref.id; });
    if (all.size() > limit) all.resize(limit);
    return all;
  }

 private:
  mutable std::mutex mutex_;
  std::map<storage::outbox_ref, entry> entries_;
  std::set<storage::outbox_ref> stuck_;
  std::atomic<std::size_t> stuck_count_{0};
};

}  // namespace crema::actors
