#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// Remembers the last failure of each durable message that has not been consumed yet. Only the reports for operators use it. There is one
/// instance per shard. Thread-safe.
class failed_attempts {
 public:
  struct entry {
    std::uint32_t tries = 0;
    std::string last_error;
    /// The time of the next attempt, on the steady clock. It is 0 if the next attempt is imminent or under way.
    std::int64_t next_attempt_ms = 0;
  };

  void add(const storage::outbox_ref& ref, const std::string& error, std::int64_t next_attempt_ms = 0) {
    const lock_guard lock(mutex_);
    auto& e = entries_[ref];
    e = {e.tries + 1, error, next_attempt_ms};
    any_ = true;
  }
  /// Call this when the message is consumed, or when its attempts are counted from zero again. While no message is failing, the call costs
  /// only one atomic load.
  void forget(const storage::outbox_ref& ref) {
    if (!any_) return;
    const lock_guard lock(mutex_);
    entries_.erase(ref);
    any_ = !entries_.empty();
  }
  std::optional<entry> find(const storage::outbox_ref& ref) const {
    const lock_guard lock(mutex_);
    const auto at = entries_.find(ref);
    return at == entries_.end() ? std::nullopt : std::optional(at->second);
  }
  /// The failures of the first `most` messages, in the order of the outbox.
  std::vector<std::pair<storage::outbox_ref, entry>> first(std::size_t most) const {
    const lock_guard lock(mutex_);
    return {entries_.begin(), std::next(entries_.begin(), static_cast<std::ptrdiff_t>(std::min(most, entries_.size())))};
  }

 private:
  mutable mutex mutex_;
  std::map<storage::outbox_ref, entry> entries_ GUARDED_BY(mutex_);
  std::atomic<bool> any_{false};
};

}  // namespace crema::actors
