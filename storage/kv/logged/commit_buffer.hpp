// Keeps a store's latest commits in memory, so that continuous backup can send them. The buffer never delays a commit: when it is full, it
// drops the oldest commits. Thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

class commit_buffer {
 public:
  using write_sets = std::vector<std::shared_ptr<const std::string>>;
  /// A range of log indexes. The buffer holds the commits after `start`, up to and including `end`.
  struct range {
    std::uint64_t start = 0, end = 0;
    /// The last commit that changed data. Later commits changed only the cluster's metadata, which a restore does not need.
    std::uint64_t last_change = 0;
  };

  /// The memory overhead that is counted for each commit: its pointer, control block and string, and the allocator's headers and padding.
  static constexpr std::uint64_t overhead_bytes = 112;

  explicit commit_buffer(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// Empties the buffer. Call it when the store is opened; `index` is the last commit that the store already contains.
  void restart(std::uint64_t index) {
    const lock_guard lock(mutex_);
    while (!commits_.empty()) drop_oldest();
    start_ = last_change_ = index;
  }
  /// Adds the next commit.
  void add(std::string_view changes) {
    auto copy = std::make_shared<const std::string>(changes);
    const bool is_change = changes_data(changes);
    const lock_guard lock(mutex_);
    commits_.push_back(std::move(copy));
    if (is_change) last_change_ = start_ + commits_.size();
    for (bytes_ += changes.size() + overhead_bytes; bytes_ > bytes_max_;) drop_oldest();
  }
  void drop_before(std::uint64_t index) {
    const lock_guard lock(mutex_);
    while (!commits_.empty() && start_ + 1 < index) drop_oldest();
  }

  range held() const {
    const lock_guard lock(mutex_);
    return {start_, start_ + commits_.size(), last_change_};
  }
  /// Returns the commits after `index`, until their total size reaches `bytes`. Returns nullopt if the index is outside held().
  std::optional<write_sets> after(std::uint64_t index, std::uint64_t bytes) const {
    const lock_guard lock(mutex_);
    if (index < start_ || index > start_ + commits_.size()) return std::nullopt;
    write_sets found;
    for (std::uint64_t i = index - start_, taken = 0; i < commits_.size() && taken < bytes; ++i)
      taken += found.emplace_back(commits_[i])->size();
    return found;
  }

 private:
  static bool changes_data(std::string_view changes) {
    if (!changes.empty() && (static_cast<std::uint8_t>(changes.front()) & ~erased_flag) != static_cast<std::uint8_t>(table::applied))
      return true;
    bool found = false;
    visit_changes(changes, [&](const change& c) { found = found || c.where != table::applied; });
    return found;
  }

  void drop_oldest() REQUIRES(mutex_) {
    bytes_ -= commits_.front()->size() + overhead_bytes;
    commits_.pop_front();
    ++start_;
  }

  const std::uint64_t bytes_max_;
  mutable mutex mutex_;
  std::deque<std::shared_ptr<const std::string>> commits_ GUARDED_BY(mutex_);
  std::uint64_t start_ GUARDED_BY(mutex_) = 0, last_change_ GUARDED_BY(mutex_) = 0, bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace crema::storage
