// One system as a node of a cluster serves it whose data are in several shards: replicas of some or all, and the actors of those
// that it leads.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "app/commands/clustered_system.hpp"
#include "base/telemetry/metrics.hpp"
#include "cluster/door/sharded_door.hpp"
#include "cluster/links/shared_links.hpp"
#include "storage/directory/directory_lock.hpp"

namespace crema::commands {

class sharded_system {
 public:
  /// `p`: of all shards. Throws as clustered_system does, and std::invalid_argument for a system that cannot live in several.
  explicit sharded_system(clustered_system::parts p);
  ~sharded_system() { stop(); }

  front_door& door() noexcept { return *door_; }
  std::vector<feed_source*> feeds() {
    std::vector<feed_source*> all;
    for (auto& s : shards_) all.push_back(&s.feed());
    return all;
  }
  void start();
  void stop();
  void cancel_backups();
  void reload_certificates();

 private:
  void run(const std::stop_token& stop);
  void keep_up();
  void await_cut(std::function<void(std::optional<rejection>)> go);
  void look_at_cuts();
  void outlast_leases(std::function<void()> go);
  void release_answers();
  void learn_homes(const std::stop_token& stop);
  void read_references(shard_id but, std::function<void(result<actors::reference_data::tables>)> done);

  const storage::directory_lock lock_;      // of all shards' directories; its file names this process
  std::deque<telemetry::metrics> metrics_;  // by shard
  std::shared_ptr<cluster::shared_links> links_;
  std::deque<clustered_system> shards_;
  std::unique_ptr<storage::homes> homes_;
  std::unique_ptr<cluster::sharded_door> door_;
  std::mutex mutex_;
  std::condition_variable_any woken_;
  bool is_behind_ = false;  // an event came: shards that have none may hold it back
  struct cut {
    std::uint64_t offset = 0;
    std::chrono::steady_clock::time_point until;
    std::function<void(std::optional<rejection>)> go;
  };
  std::vector<cut> cuts_;                                                                             // for which somebody waits
  std::deque<std::pair<std::chrono::steady_clock::time_point, std::function<void()>>> held_answers_;  // until then; in order
  std::vector<std::unique_ptr<subscription>> wakes_;
  std::jthread thread_, learning_;
};

}  // namespace crema::commands
