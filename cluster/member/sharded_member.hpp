#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

#include "cluster/facade/shard_router.hpp"
#include "cluster/member/backup_cut.hpp"
#include "cluster/member/shard_member.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

/// Divides a node-wide size into `parts`, with a lower bound.
inline std::uint64_t share_of(std::uint64_t bytes, std::uint64_t parts) noexcept {
  constexpr std::uint64_t bytes_min = 4U << 20U;
  return std::max(bytes / parts, std::min(bytes, bytes_min));
}

/// Several shards behind one shard router. Thread-safe.
class sharded_member final : public member {
 public:
  explicit sharded_member(const member_dependencies& p);
  ~sharded_member() override { stop(); }

  system_facade& facade() noexcept override { return *facade_; }
  shard_host& host(shard_id shard) noexcept override { return shards_[shard].host(shard); }
  std::vector<feed_source*> feeds() override;
  void start() override;
  void stop() override;
  void cancel_backups() override;
  void reload_certificates() override;

 private:
  struct awaited_cut {
    backup_cut cut;
    read_handler go;
  };

  void await_cut(read_handler go);
  std::optional<rejection> complete_backup(const storage::node_store_options& store, const std::string& directory);
  std::unique_ptr<storage::snapshot> read_when_reached(shard_id shard, std::uint64_t end);
  void level_soon();
  instant step_levelling();
  instant step_joining();
  void load_shard_map(const std::string& listed);

  const std::shared_ptr<environment> env_;
  const storage::directory_lock lock_;      // of all shards' directories; its file names this process
  std::deque<telemetry::metrics> metrics_;  // by shard
  std::deque<shard_member> shards_;
  std::unique_ptr<storage::shard_map> shard_map_;
  std::unique_ptr<shard_router> facade_;
  std::vector<std::unique_ptr<subscription>> subscriptions_;

  std::mutex mutex_;                            // the next two, and the learning of shard_map_
  instant levels_at_ = event_loop::when_woken;  // an event came: shards that have none may hold it back
  std::vector<awaited_cut> cuts_;

  std::optional<instant> serves_since_;  // any shard
  std::atomic<bool> has_joined_{false}, backups_cancelled_{false};
  const std::unique_ptr<event_loop> levelling_, joining_;
};

}  // namespace crema::cluster
