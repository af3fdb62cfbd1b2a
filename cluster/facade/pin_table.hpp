// The snapshots that this node's replica of a shard holds for reads of one state (ADR 179). The reader chooses the id of a snapshot,
// so a repeated request is harmless. A reader on another node must renew its lease, so that a lost reader holds no snapshot for long.
//
// Thread-safe. The methods that name a snapshot throw query_rejected if it is gone.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "actors/execution/clock.hpp"
#include "actors/stored_queries.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/queries/cut_snapshot.hpp"

namespace crema::cluster {

inline rejection snapshot_is_lost() {
  return rejection::overloaded("This read has lost its snapshot of the data, because a node has changed. Try again.");
}
/// Another node sends only the kind and the text of a rejection.
inline bool is_lost_snapshot(const rejection& why) { return why.detail == snapshot_is_lost().detail; }

class pin_table {
 public:
  static constexpr std::int64_t lease_ms = 10'000;
  /// Leaves 512 of LMDB's readers (lmdb_options::readers_max), so that the actors always get one.
  static constexpr std::size_t pins_max = 2048;

  /// `live` reads the replica's present state, and `pin` pins that state.
  pin_table(const actors::stored_queries& live, shard_position place, std::function<storage::pinned_snapshot()> pin,
            const actors::clock& time)
      : live_(live), place_(place), pin_(std::move(pin)), time_(time) {}

  storage::cut_start add(std::uint64_t id, storage::cut_scope scope, bool has_lease);
  /// Runs `use(storage::cut_snapshot&, const actors::stored_queries&)`. Uses of one snapshot take turns.
  template <class Use>
  auto with(std::uint64_t id, Use use) {
    const auto p = find(id);
    const lock_guard lock(p->mutex);
    return use(p->cut, p->queries);
  }
  void renew(std::uint64_t id);
  void release(std::uint64_t id);
  /// Call periodically. Releases the snapshots whose leases have ended.
  void tick();
  /// Releases all snapshots, and rejects later ones.
  void stop();

 private:
  struct pin {
    pin(const storage::cut_snapshot::catalogs& of, storage::pinned_snapshot base, storage::cut_scope scope,
        const actors::stored_queries& live)
        : cut(of, std::move(base), std::move(scope)), queries(live, cut.state()) {}
    crema::mutex mutex;
    storage::cut_snapshot cut GUARDED_BY(mutex);
    const actors::stored_queries queries;
  };
  struct entry {
    std::shared_ptr<pin> held;
    std::int64_t expires_ms = 0;
  };
  std::shared_ptr<pin> find(std::uint64_t id) const;

  const actors::stored_queries& live_;
  const shard_position place_;
  const std::function<storage::pinned_snapshot()> pin_;
  const actors::clock& time_;
  mutable mutex mutex_;
  std::map<std::uint64_t, entry> pins_ GUARDED_BY(mutex_);
  bool is_stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::cluster
