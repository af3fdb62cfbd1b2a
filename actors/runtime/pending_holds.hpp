#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::actors {

/// Tracks the steps that await their askers' records and may still be undone, with the aggregate and asker of each.
///
/// An asker whose actor or bulkhead fails cannot undo a step that its partner has yet to record. On a retry, the partner would reply
/// "already done" without recording anything, and the undo would arrive afterwards. An aggregate therefore never replies "already done"
/// while it has a pending step. One per node; thread-safe.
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
    bool is_remote = false;   ///< the asker lives in another shard
  };

  void enter(const storage::address& whose, const storage::outbox_ref& ref, const storage::address& asker, std::uint64_t chain = 0,
             bool is_remote = false) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    s.askers[{{whose.context, whose.id}, ref}] = {{asker.context, asker.id}, chain, is_remote};
  }
  /// Call it when the step is confirmed or undone.
  void leave(const storage::address& whose, const storage::outbox_ref& ref) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    s.askers.erase({{whose.context, whose.id}, ref});
  }
  enum class askers : std::uint8_t { none, only_remote, local };
  /// Where the askers of its pending steps live. Ignores the steps of `own_chain`, since a reply to that chain is confirmed or undone
  /// together with them.
  askers askers_of(const storage::address& whose, std::uint64_t own_chain = 0) {
    auto& s = shard_of(whose);
    const std::lock_guard lock(s.mutex);
    const aggregate wanted{whose.context, whose.id};
    auto found = askers::none;
    for (auto at = s.askers.lower_bound({wanted, {}}); at != s.askers.end() && at->first.first == wanted; ++at)
      if (own_chain == 0 || at->second.chain != own_chain)
        found = std::max(found, at->second.is_remote ? askers::only_remote : askers::local);
    return found;
  }
  std::vector<step> all() {
    std::vector<step> found;
    for (auto& s : shards_) {
      const std::lock_guard lock(s.mutex);
      for (const auto& [key, by] : s.askers) found.push_back({key.first, key.second, by.asker, by.is_remote});
    }
    return found;
  }

 private:
  struct asked_by {
    aggregate asker;
    std::uint64_t chain = 0;
    bool is_remote = false;
  };
  struct shard {
    std::mutex mutex;
    std::map<std::pair<aggregate, storage::outbox_ref>, asked_by> askers;
  };
  shard& shard_of(const storage::address& a) noexcept { return shards_[(a.id + a.context) % shards_.size()]; }

  std::array<shard, 64> shards_;  // striped to reduce lock contention
};

}  // namespace crema::actors
