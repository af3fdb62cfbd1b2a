// One system on one node: a host for each shard, the log and the request layer that they share, and the facade in front of them. Start
// here.
//
// Every node is assembled here, whether it is standalone, a member of a cluster, a microservice or simulated (docs/adr/0164).
//
// Thread-safe.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <vector>

#include "cluster/facade/intent_resolver.hpp"
#include "cluster/facade/shard_levelling.hpp"
#include "cluster/facade/shard_router.hpp"
#include "cluster/node/hosted_shard.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

class node {
 public:
  /// Locks the data directory, and opens the replicas or makes them. Throws storage::storage_error, std::runtime_error, and
  /// std::invalid_argument, say for a system that cannot live in several shards.
  explicit node(const node_dependencies& p);
  ~node() { stop(); }
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  /// The whole system, as clients use it.
  system_facade& facade() noexcept { return router_ ? static_cast<system_facade&>(*router_) : shards_.front().facade(); }
  shard_host& host(shard_id shard) noexcept { return shards_[shard].host(); }
  /// Whether the shard's actors run here; see actors::shard::is_confirmed().
  bool is_confirmed_leader(shard_id shard) const { return shards_[shard].is_confirmed_leader(); }
  /// By shard.
  std::vector<feed_source*> feeds();

  /// Returns at once. A shard's actors start when this node has become its leader. Throws as the constructor does.
  void start();
  /// Stops the actors, and transfers leadership where another node can take it.
  void stop();
  /// Running backups fail promptly, and leave no files.
  void cancel_backups();
  /// Reloads the certificates for peer connections. On error, throws std::invalid_argument and keeps the old ones.
  void reload_certificates();

 private:
  instant step_joining();
  void end_empty_start();
  void load_shard_map(const std::string& listed);

  const std::shared_ptr<environment> env_;
  const std::filesystem::path directory_;
  const storage::directory_lock lock_;  // of all shards' directories; its file names this process
  std::shared_ptr<storage::shared_log> log_;
  std::deque<telemetry::metrics> metrics_;  // by shard
  actors::request_layer requests_;
  intent_resolver intents_;  // before the shards, which answer its reads
  std::deque<hosted_shard> shards_;
  std::unique_ptr<storage::shard_map> shard_map_;
  std::unique_ptr<shard_router> router_;  // null if there is one shard: nothing needs to be routed or merged
  shard_levelling levelling_;

  mutex mutex_;                                                // for the learning of shard_map_
  std::optional<std::string> old_numbers_ GUARDED_BY(mutex_);  // what it has learnt
  std::optional<instant> serves_since_;                        // any shard; only step_joining() uses it
  std::atomic<bool> has_joined_{false};
  bool may_begin_empty_ = false;  // its directory has the marker of `crema recover`
  const std::unique_ptr<event_loop> joining_;
};

}  // namespace crema::cluster
