// What a shard knows of the holds between it and other shards (docs/adr/0137). Both sides are rebuilt from the outbox at the start, and
// outlive any actor. One per node; thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

class remote_holds {
 public:
  // As a partner

  struct entry {
    storage::outbox_ref where;
    std::shared_ptr<const storage::hold> step;
    std::int64_t since_ms = 0;  ///< steady clock
  };

  void add(entry e) {
    assert_that(e.step->asker != nullptr, "a remote hold has an asker");
    const std::lock_guard lock(mutex_);
    by_path_[e.step->asker->path] = e.where.id.sequence;
    held_.emplace(e.where.id.sequence, std::move(e));
  }
  /// Whoever gets the hold must end it. Nothing if it has ended, or is not of this shard, or not of this ask.
  std::optional<entry> take(std::uint64_t sequence, shard_id asker, std::optional<storage::ask_id> ask = {}) {
    const std::lock_guard lock(mutex_);
    const auto at = held_.find(sequence);
    if (at == held_.end()) return std::nullopt;
    const auto& of = *at->second.step->asker;
    if (of.shard != asker || ask.value_or(of.ask) != of.ask) return std::nullopt;
    if (const auto named = by_path_.find(of.path); named != by_path_.end() && named->second == sequence) by_path_.erase(named);
    return std::move(held_.extract(at).mapped());
  }
  /// The hold of an earlier attempt of an ask.
  std::optional<entry> with_path(std::uint64_t path) const {
    const std::lock_guard lock(mutex_);
    const auto at = by_path_.find(path);
    return at == by_path_.end() ? std::nullopt : std::optional(held_.at(at->second));
  }
  std::vector<entry> held_before(std::int64_t ms) const {
    const std::lock_guard lock(mutex_);
    std::vector<entry> found;
    for (const auto& [sequence, e] : held_)
      if (e.since_ms < ms) found.push_back(e);
    return found;
  }
  bool holds_any() const {
    const std::lock_guard lock(mutex_);
    return !held_.empty();
  }
  /// Raises the mark of the asker's shard to this ask, if it is higher. Returns the mark as it was.
  storage::ask_id raise_mark(shard_id asker, storage::ask_id ask) {
    const std::lock_guard lock(mutex_);
    auto& mark = marks_[asker];
    return std::exchange(mark, std::max(mark, ask));
  }

  // As an asker: a step of another shard is claimed from its reply until its ticket is dropped or its verdict has arrived there.

  void claim(storage::record_ref step) {
    const std::lock_guard lock(mutex_);
    claimed_.insert(step);
  }
  void release(storage::record_ref step) {
    const std::lock_guard lock(mutex_);
    claimed_.erase(step);
  }
  bool is_claimed(storage::record_ref step) const {
    const std::lock_guard lock(mutex_);
    return claimed_.contains(step);
  }
  bool claims_any() const {
    const std::lock_guard lock(mutex_);
    return !claimed_.empty();
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::uint64_t, entry> held_;  // by sequence
  std::map<std::uint64_t, std::uint64_t> by_path_;
  std::map<shard_id, storage::ask_id> marks_;
  std::set<storage::record_ref> claimed_;
};

}  // namespace crema::actors
