#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "storage/journal/record.hpp"

namespace crema::actors {

/// Steps that wait for their askers' records, and may yet be taken back: the aggregate and the asker of each.
///
/// Problem: an asker that gives up (its actor or its bulkhead failed) cannot undo a step that its partner is only about to take. Asked
/// again, the partner would find it done, say so without recording anything, and then the undo would come. Solution: while a step waits,
/// nobody is told that nothing had to be done. One for each node; thread-safe.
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

  void enter(const storage::address& whose, const storage::outbox_ref& ref, const storage::address& asker, std::uint64_t chain = 0) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    s.askers[{{whose.context, whose.id}, ref}] = {{asker.context, asker.id}, chain};
  }
  /// Confirmed, or undone.
  void leave(const storage::address& whose, const storage::outbox_ref& ref) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    s.askers.erase({{whose.context, whose.id}, ref});
  }
  /// The steps of `own_chain` do not count: what is told to that chain stands or falls with them.
  bool any(const storage::address& whose, std::uint64_t own_chain = 0) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    const aggregate wanted{whose.context, whose.id};
    for (auto at = s.askers.lower_bound({wanted, {}}); at != s.askers.end() && at->first.first == wanted; ++at)
      if (own_chain == 0 || at->second.chain != own_chain) return true;
    return false;
  }
  std::vector<step> all() {
    std::vector<step> found;
    for (auto& s : shards_) {
      const std::lock_guard lock(s.mutex);
      for (const auto& [key, by] : s.askers) found.push_back({key.first, key.second, by.asker});
    }
    return found;
  }

 private:
  struct asked_by {
    aggregate asker;
    std::uint64_t chain = 0;
  };
  struct shard {
    std::mutex mutex;
    std::map<std::pair<aggregate, storage::outbox_ref>, asked_by> askers;
  };
  shard& shard_of(const storage::address& a) noexcept { return shards_[(a.id + a.context) % shards_.size()]; }

  std::array<shard, 64> shards_;  // so that contexts and partitions rarely meet
};

}  // namespace crema::actors
