// One system as a node of a cluster serves it: its shard's replica, the door, and the actors while this node leads. Of data in several
// shards there is one of these for each (sharded_system.cpp).
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "actors/backups.hpp"
#include "actors/node.hpp"
#include "actors/stored_feed.hpp"
#include "actors/stored_queries.hpp"
#include "cluster/door/clustered_door.hpp"
#include "cluster/host/shard_host.hpp"
#include "cluster/settings.hpp"
#include "storage/faulty/faulty_store.hpp"
#include "storage/node_store.hpp"

namespace crema::commands {

/// Where and how a replica keeps its data. Without what a running one needs.
cluster::replica_parts replica_parts_of(const std::filesystem::path& directory, const storage::node_store_options& store);

/// What runs a system in this process: a single node, or a member of a cluster with one shard or with several.
class deployment {
 public:
  virtual ~deployment() = default;
  virtual front_door& door() noexcept = 0;
  virtual std::vector<feed_source*> feeds() = 0;  ///< by shard
  virtual void start() = 0;
  virtual void stop() = 0;
  virtual void cancel_backups() = 0;
  /// Of the links to other nodes. Throws std::invalid_argument, and the old ones stay.
  virtual void reload_certificates() {}
};

class clustered_system final : public deployment {
 public:
  struct parts {
    cluster::node_settings cluster;
    std::filesystem::path directory;
    storage::node_store_options store;
    actors::runtime_settings runtime;
    actors::node_dependencies node;                                                                ///< without its store
    std::shared_ptr<storage::fault_plan> disk_faults;                                              ///< of commits; null: none are injected
    std::function<std::unique_ptr<cluster::link_port>(cluster::link_events events)> connect = {};  ///< as in host_parts
    std::function<void(const actors::batch_receipt&)> on_receipt = {};  ///< of what another shard here has sent to this one
  };
  /// Opens the replica, or makes it. Throws storage::storage_error, std::invalid_argument, std::runtime_error.
  explicit clustered_system(parts p);
  ~clustered_system() override { stop(); }

  front_door& door() noexcept override { return door_; }
  std::vector<feed_source*> feeds() override { return {&feed_}; }
  void start() override { host_.start(door_.desk(), door_.requests(), door_.faults_between_nodes(), *parts_.node.metrics, reader_); }
  void stop() override {
    copies_.end();
    host_.stop();
  }
  void cancel_backups() override { copies_.cancel(); }
  void reload_certificates() override { host_.reload_certificates(); }

  // Of one shard among several
  /// The actors; null where another node leads.
  std::shared_ptr<actors::node> leading() const {
    const std::lock_guard lock(leading_mutex_);
    return leading_.lock();
  }
  cluster::shard_reader& reader() noexcept { return *reader_; }
  /// Messages for this shard, to its leader. What is lost is sent again.
  void bring(const actors::message_batch& messages);
  /// Hands the lead to the node that ought to have it, if that can take it.
  void spread_lead();

 private:
  void on_shard_message(const std::string& from, std::string_view message);
  cluster::running_actors start_actors(storage::store& on, std::function<void(const std::string& why)> on_failure);
  cluster::host_parts host_parts_of();
  cluster::shard_reader::parts reader_parts_of();
  cluster::door_parts door_parts_of();
  cluster::node_faults::parts fault_parts_of();

  const parts parts_;
  mutable std::mutex leading_mutex_;
  std::weak_ptr<actors::node> leading_;  // while this node leads
  std::uint64_t leads_begun_ = 0;
  cluster::shard_host host_;
  const std::shared_ptr<cluster::shard_reader> reader_;
  const actors::stored_queries queries_;
  actors::stored_feed feed_;
  actors::backups copies_;
  cluster::clustered_door door_;
};

/// `p`: of all shards. `make_copy`: of each shard's views. Throws as clustered_system does, and std::invalid_argument for a system that
/// cannot live in several.
std::unique_ptr<deployment> make_sharded_system(const clustered_system::parts& p,
                                                const std::function<std::shared_ptr<view_copy>(shard_place)>& make_copy);

}  // namespace crema::commands
