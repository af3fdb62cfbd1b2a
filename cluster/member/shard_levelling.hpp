// Advances the journals of idle shards, so that they do not hold back the events of others. That also makes the consistent cut of a backup.
// Thread-safe.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "actors/node.hpp"
#include "cluster/facade/shard_router.hpp"
#include "cluster/member/backup_cut.hpp"

namespace crema::cluster {

class shard_levelling {
 public:
  /// All of it outlives stop().
  struct shard {
    shard_facade& facade;
    std::function<std::shared_ptr<actors::node>()> actors;  ///< null while they run on another node
  };

  explicit shard_levelling(std::shared_ptr<environment> env);

  /// Adds the next shard, before start().
  void add(shard s) { shards_.push_back(std::move(s)); }
  /// A router's parts for these shards, and for their backups.
  shard_router::parts router_parts();
  /// Once the shards have started.
  void start();
  void stop();

 private:
  using cut_handler = std::function<void(std::optional<rejection>)>;
  struct awaited_cut {
    backup_cut cut;
    cut_handler go;
  };

  void await_cut(cut_handler go);
  void level_soon();
  instant step();

  const std::shared_ptr<environment> env_;
  std::vector<shard> shards_;
  std::vector<std::unique_ptr<subscription>> subscriptions_;

  std::mutex mutex_;                            // guards the next two
  instant levels_at_ = event_loop::when_woken;  // an event came: shards that have none may hold it back
  std::vector<awaited_cut> cuts_;

  const std::unique_ptr<event_loop> loop_;
};

}  // namespace crema::cluster
