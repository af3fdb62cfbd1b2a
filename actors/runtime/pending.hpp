// What is under way and has not come to its end: holds, undos, and messages whose last try failed. Once a node; thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <compare>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/journal/record.hpp"

namespace crema::actors {

// Steps that wait for their askers' records, and may yet be taken back: the aggregate and the asker of each.
//
// Problem: an asker that gives up (its actor or its bulkhead failed) cannot undo a step that its partner is only about to take. Asked
// again, the partner would find it done, say so without recording anything, and then the undo would come. Solution: while a step waits,
// nobody is told that nothing had to be done.
class pending_holds {
 public:
  /// An aggregate without its key. Number 0: not known.
  struct aggregate {
    std::uint16_t context = 0;
    std::uint64_t id = 0;
    friend auto operator<=>(const aggregate&, const aggregate&) = default;
  };
  struct step {
    aggregate whose;
    storage::outbox_ref ref;  ///< of its hold
    aggregate asker;          ///< number 0: it ended with an earlier run of the node
  };

  void enter(const storage::address& whose, const storage::outbox_ref& ref, const storage::address& asker) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    s.askers[{{whose.context, whose.id}, ref}] = {asker.context, asker.id};
  }
  /// Confirmed, or undone.
  void leave(const storage::address& whose, const storage::outbox_ref& ref) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    s.askers.erase({{whose.context, whose.id}, ref});
  }
  bool any(const storage::address& whose) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    const aggregate wanted{whose.context, whose.id};
    const auto at = s.askers.lower_bound({wanted, {}});
    return at != s.askers.end() && at->first.first == wanted;
  }
  std::vector<step> all() {
    std::vector<step> found;
    for (auto& s : shards_) {
      const std::lock_guard lock(s.mutex);
      for (const auto& [key, asker] : s.askers) found.push_back({key.first, key.second, asker});
    }
    return found;
  }

 private:
  struct shard {
    std::mutex mutex;
    std::map<std::pair<aggregate, storage::outbox_ref>, aggregate> askers;
  };
  shard& shard_of(const storage::address& a) noexcept { return shards_[(a.id + a.context) % shards_.size()]; }

  std::array<shard, 64> shards_;  // so that contexts and partitions rarely meet
};

// What takes the steps of failed chains back and has not come to its end: undos, and the messages that they cause.
//
// Problem: until such a delivery is consumed, something of a refused request stands. Solution: it is never given up. Tried in vain as
// often as any message, it waits aside, while its aggregate goes on, and is tried again with a growing back-off; here stands which these
// are. Entered when it is sent, left when the record that consumes it is appended.
class pending_undos {
 public:
  struct entry {
    storage::outbox_ref ref;
    storage::address subject;
    std::string command;
    std::uint32_t tries = 0;  ///< in vain, in this run of the node
    std::string last_error = {};
    std::int64_t next_try_ms = 0;  ///< steady; 0: it is on its way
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
  /// From its first wait on it counts as stuck, also while it is tried.
  void waits_until(const storage::outbox_ref& ref, std::int64_t next_try_ms) {
    const std::lock_guard lock(mutex_);
    const auto at = entries_.find(ref);
    if (at == entries_.end()) return;
    at->second.next_try_ms = next_try_ms;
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
  /// Those whose last try failed, oldest first.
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

// Why durable messages and notifications were not consumed when they were tried last: for operators who ask what waits; nothing else
// depends on it. Undos are in pending_undos.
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
