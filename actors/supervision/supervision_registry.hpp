#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// A registry of the current supervision tree, by path ("payment/partition-3"). Changes when an actor starts, fails or stops, which is
/// rare.
class supervision_registry {
 public:
  struct entry {
    std::string state;
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    std::int64_t waits_ms = 0;  ///< restarting: the back-off
  };
  void show(const std::string& path, entry e) {
    const lock_guard lock(mutex_);
    entries_[path] = std::move(e);
  }
  std::map<std::string, entry> all() const {
    const lock_guard lock(mutex_);
    return entries_;
  }
  /// Publishes the recent failure times of a supervisor's children. `path`: "" for the root, "payment/", "payment/bulkhead/".
  void show_failures(const std::string& path, std::vector<std::int64_t> at_ms) {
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
