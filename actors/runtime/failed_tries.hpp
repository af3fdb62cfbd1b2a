#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "storage/journal/record.hpp"

namespace crema::actors {

/// Why durable messages and notifications were not consumed when they were tried last: for operators who ask what waits; nothing else
/// depends on it. Undos are in pending_undos. One for each node; thread-safe.
class failed_tries {
 public:
  struct entry {
    std::uint32_t tries = 0;
    std::string last_error;
    std::int64_t next_try_ms = 0;  ///< steady; 0: soon, or it is being tried
  };

  void add(const storage::outbox_ref& ref, const std::string& error, std::int64_t next_try_ms = 0) {
    const std::lock_guard lock(mutex_);
    auto& e = entries_[ref];
    e = {e.tries + 1, error, next_try_ms};
    any_ = true;
  }
  /// It was consumed, or begins anew. At the price of a load where nothing fails.
  void forget(const storage::outbox_ref& ref) {
    if (!any_) return;
    const std::lock_guard lock(mutex_);
    entries_.erase(ref);
    any_ = !entries_.empty();
  }
  std::optional<entry> find(const storage::outbox_ref& ref) const {
    const std::lock_guard lock(mutex_);
    const auto at = entries_.find(ref);
    return at == entries_.end() ? std::nullopt : std::optional(at->second);
  }

 private:
  mutable std::mutex mutex_;
  std::map<storage::outbox_ref, entry> entries_;
  std::atomic<bool> any_{false};
};

}  // namespace crema::actors
