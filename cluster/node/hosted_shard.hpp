#pragma once

#include <memory>
#include <span>

#include "actors/stored_feed.hpp"
#include "cluster/host/shard_host.hpp"
#include "cluster/node/faulty_machine.hpp"
#include "cluster/node/node_dependencies.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

class node;

/// Returns the rule that assigns the shard's replicas to nodes. `replicas` is the setting cluster.replicas, and `reserved` is the number of
/// future microservices for which shards are reserved.
replica_placement placement_of(const system_declaration& system, shard_position shard, std::uint32_t replicas, shard_id reserved = 0);

/// Returns the function that opens this node's peer transport in the named cluster.
transport_factory transport_factory_of(const node_dependencies& p, const std::string& cluster);

/// One shard on this node: its host, its facade and, while the node leads it, its actors. Thread-safe.
class hosted_shard final {
 public:
  struct parts : node_dependencies {
    transport_factory connect;
    timestamp started_at = {};  ///< when the node started; the same for all shards
    std::shared_ptr<faulty_machine> machine = {};
    std::shared_ptr<node_health_monitor> node_health = {};
    std::uint64_t shards_led = 1;  ///< about how many shards each node leads
    node* whole = nullptr;         ///< the node that hosts this shard
    /// Returns the ids of the aggregates that were created before a resharding (storage::shard_map::list_old()), or nullopt if they are not
    /// known yet.
    std::function<std::optional<std::string>()> old_ids = {};

    /// Creates the parts that all shards of a node share.
    static parts of_node(const node_dependencies& p, transport_factory connect);
  };
  explicit hosted_shard(parts p);
  ~hosted_shard() { stop(); }

  cluster_facade& facade() noexcept { return facade_; }
  shard_host& host() noexcept { return host_; }
  feed_source& feed() noexcept { return feed_; }
  bool is_confirmed_leader() const;
  /// Whether this node leads the shard, and waits for the other shards to confirm that its data are not outdated. It is false while the
  /// shard recovers from a loss of data, because a recovery can take arbitrarily long.
  bool awaits_confirmation() const;
  void start();
  void stop();
  void cancel_backups() { copies_.cancel(); }

  /// The shard's actors on this node. The pointer in the result is null if another node leads.
  actors::stored_feed::leader leading() const;
  shard_reader& reader() noexcept { return *reader_; }

 private:
  node& whole() noexcept { return *parts_.whole; }
  std::string node_name() const { return parts_.cluster.is_standalone() ? standalone_node_name : parts_.cluster.node; }
  host_dependencies host_dependencies_of();
  void prepare_for_total_loss(host_settings& h, std::span<const std::uint16_t> contexts);
  shard_reader::parts reader_dependencies_of();
  node_faults::parts fault_dependencies_of();
  facade_dependencies facade_dependencies_of();
  void back_up(const backup_request& wanted, std::function<void(std::optional<rejection>)> done);
  running_actors start_actors(storage::store& on, std::function<void(const std::string&)> on_failure);

  const parts parts_;
  mutable mutex leading_mutex_;
  std::weak_ptr<actors::shard> leading_ GUARDED_BY(leading_mutex_);  // the shard's actors, while this node leads
  std::uint64_t leads_begun_ GUARDED_BY(leading_mutex_) = 0;
  shard_host host_;
  const std::shared_ptr<shard_reader> reader_;
  const actors::stored_queries queries_;
  actors::stored_feed feed_;
  storage::store_copier copies_;
  cluster_facade facade_;
};

}  // namespace crema::cluster
