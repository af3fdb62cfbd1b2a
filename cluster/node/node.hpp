// Runs one system on one node: a host for each shard, the log and the request layer that the shards share, and the facade in front of them.
// Start here.
//
// Every kind of node is assembled here: a standalone node, a member of a cluster, a node of a microservice, and a simulated node
// (ADR 164).
//
// Thread-safe.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <vector>

#include "cluster/facade/intent_resolver.hpp"
#include "cluster/facade/watermark_advancer.hpp"
#include "cluster/node/hosted_shard.hpp"
#include "cluster/router/shard_router.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

class node {
 public:
  /// Locks the data directory, and opens or creates the replicas. Throws storage::storage_error, std::runtime_error or
  /// std::invalid_argument, for example if the system does not support several shards.
  explicit node(const node_dependencies& p);
  ~node() { stop(); }
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  /// The whole system, as clients use it.
  system_facade& facade() noexcept { return router_ ? static_cast<system_facade&>(*router_) : shards_.front().facade(); }
  shard_host& host(shard_id shard) noexcept { return shards_[shard].host(); }
  /// Whether the shard's actors run on this node, and have confirmed that the shard's data are current; see actors::shard::is_confirmed().
  bool is_confirmed_leader(shard_id shard) const { return shards_[shard].is_confirmed_leader(); }
  /// The event feed of each shard, indexed by shard.
  std::vector<feed_source*> feeds();

  /// Starts the shards, and returns at once. A shard's actors start when this node has become its leader. Throws storage::storage_error,
  /// std::runtime_error or std::invalid_argument.
  void start();
  /// Stops the actors, and transfers leadership where another node can take it.
  void stop();
  /// Cancels the running backups. They fail promptly, and leave no files behind.
  void cancel_backups();
  /// Reloads the certificates for peer connections. On error, throws std::invalid_argument and keeps the old ones.
  void reload_certificates();

 private:
  bool may_be_starting(shard_id shard);
  instant step_joining();
  void end_empty_start();
  void load_shard_map(const std::string& listed);

  const std::shared_ptr<environment> env_;
  const std::filesystem::path directory_;
  const storage::directory_lock lock_;  // covers the directories of all shards; the lock file contains the process id
  std::shared_ptr<storage::shared_log> log_;
  std::deque<telemetry::metrics> metrics_;  // indexed by shard
  actors::request_layer requests_;
  intent_resolver intents_;  // declared before the shards, which answer its reads, so that it outlives them
  std::deque<hosted_shard> shards_;
  std::unique_ptr<storage::shard_map> shard_map_;
  std::unique_ptr<shard_router> router_;  // null if there is one shard: nothing needs to be routed or merged
  watermark_advancer advancer_;

  mutex mutex_;                                            // guards the loading of shard_map_
  std::optional<std::string> old_ids_ GUARDED_BY(mutex_);  // the ids from before a resharding, from which shard_map_ was loaded
  std::optional<instant> serves_since_;                    // when the first shard became ready; only step_joining() uses it
  std::atomic<bool> has_joined_{false};
  bool may_begin_empty_ = false;  // whether the directory has the `begin-empty` marker, which `crema recover` writes
  const std::unique_ptr<event_loop> joining_;
};

}  // namespace crema::cluster
