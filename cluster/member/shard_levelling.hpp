// Advances the journals of idle shards, so that they do not hold back the events of others. That also makes the consistent cut of a backup.
// Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "actors/node.hpp"
#include "cluster/facade/shard_router.hpp"
#include "cluster/member/backup_cut.hpp"
#include "storage/node_store.hpp"

namespace crema::cluster {

class shard_levelling {
 public:
  /// All of it outlives stop().
  struct shard {
    shard_facade& facade;
    const storage::store& data;
    std::function<std::shared_ptr<actors::node>()> actors;  ///< null while they run on another node
  };

  explicit shard_levelling(std::shared_ptr<environment> env);

  /// Adds the next shard, before start().
  void add(shard s) { shards_.push_back(std::move(s)); }
  /// A router's parts for these shards, and for their backups. `store`: to open a backup with.
  shard_router::parts router_parts(const storage::node_store_options& store);
  /// Once the shards have started.
  void start();
  void stop();
  void cancel_backups() { backups_cancelled_ = true; }

 private:
  using cut_handler = std::function<void(std::optional<rejection>)>;
  struct awaited_cut {
    backup_cut cut;
    cut_handler go;
  };

  void await_cut(cut_handler go);
  std::optional<rejection> complete_backup(const storage::node_store_options& store, const std::string& directory);
  std::unique_ptr<storage::snapshot> read_when_reached(shard_id number, std::uint64_t end);
  void level_soon();
  instant step();

  const std::shared_ptr<environment> env_;
  std::vector<shard> shards_;
  std::vector<std::unique_ptr<subscription>> subscriptions_;
  std::atomic<bool> backups_cancelled_{false};

  std::mutex mutex_;                            // guards the next two
  instant levels_at_ = event_loop::when_woken;  // an event came: shards that have none may hold it back
  std::vector<awaited_cut> cuts_;

  const std::unique_ptr<event_loop> loop_;
};

}  // namespace crema::cluster
