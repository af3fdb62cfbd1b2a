#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// The current state of each supervised actor, by its path in the supervision tree, such as "payment/partition-3". Supervisors update it
/// when an actor starts, fails or stops, and reports for operators read it. Thread-safe.
class supervision_registry {
 public:
  struct entry {
    std::string state;
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    std::int64_t waits_ms = 0;  ///< while the actor is restarting: the backoff before the restart
  };
  void publish_state(const std::string& path, entry e) {
    const lock_guard lock(mutex_);
    entries_[path] = std::move(e);
  }
  std::map<std::string, entry> all() const {
    const lock_guard lock(mutex_);
    return entries_;
  }
  /// Publishes when a supervisor's children have recently failed. `path` is "" for the root supervisor, and otherwise ends with a slash, as
  /// in "payment/" or "payment/bulkhead/".
  void publish_failures(const std::string& path, std::vector<std::int64_t> at_ms) {
    const lock_guard lock(mutex_);
    failures_[path] = std::move(at_ms);
  }
  std::vector<std::int64_t> failures_of(const std::string& path) const {
    const lock_guard lock(mutex_);
    const auto at = failures_.find(path);
    return at == failures_.end() ? std::vector<std::int64_t>{} : at->second;
  }

 private:
  mutable mutex mutex_;
  std::map<std::string, entry> entries_ GUARDED_BY(mutex_);
  std::map<std::string, std::vector<std::int64_t>> failures_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
