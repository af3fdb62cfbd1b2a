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

/// Which nodes have a replica of the shard. `replicas`: as in node_settings.
replica_placement placement_of(const system_declaration& system, shard_position shard, std::uint32_t replicas, shard_id spare = 0);

/// Opens the peer transport of a node in the named cluster.
transport_factory transport_factory_of(const node_dependencies& p, const std::string& cluster);

/// One shard on this node: its host, its facade and, while the node leads it, its actors. Thread-safe.
class hosted_shard final {
 public:
  struct parts : node_dependencies {
    transport_factory connect;
    timestamp started_at = {};  ///< the same for all shards
    std::shared_ptr<faulty_machine> machine = {};
    std::shared_ptr<fitness_monitor> fitness = {};
    std::uint64_t shards_led = 1;                                  ///< by each node, about
    node* whole = nullptr;                                         ///< that has all shards
    std::function<std::optional<std::string>()> old_numbers = {};  ///< storage::shard_map::list_old(); nothing: not known yet

    /// Makes what all shards of a node share.
    static parts of_node(const node_dependencies& p, transport_factory connect);
  };
  explicit hosted_shard(parts p);
  ~hosted_shard() { stop(); }

  shard_facade& facade() noexcept { return facade_; }
  shard_host& host() noexcept { return host_; }
  feed_source& feed() noexcept { return feed_; }
  bool is_confirmed_leader() const;
  /// This node leads the shard, which will soon know whether it is current. A recovery may take any time, and does not count.
  bool awaits_confirmation() const;
  void start();
  void stop();
  void cancel_backups() { copies_.cancel(); }

  /// Its actors are null where another node leads.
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
  std::weak_ptr<actors::shard> leading_ GUARDED_BY(leading_mutex_);  // while this node leads
  std::uint64_t leads_begun_ GUARDED_BY(leading_mutex_) = 0;
  shard_host host_;
  const std::shared_ptr<shard_reader> reader_;
  const actors::stored_queries queries_;
  actors::stored_feed feed_;
  storage::store_copier copies_;
  cluster_facade facade_;
};

}  // namespace crema::cluster
