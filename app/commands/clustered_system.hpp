// One system as a node of a cluster serves it: its shard's replica, the door, and the actors while this node leads.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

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

class clustered_system {
 public:
  struct parts {
    cluster::node_settings cluster;
    std::filesystem::path directory;
    storage::node_store_options store;
    actors::runtime_settings runtime;
    actors::node_dependencies node;                    ///< without its store
    std::shared_ptr<storage::fault_plan> disk_faults;  ///< of commits; null: none are injected
    std::function<void(const std::string& why)> on_failure;
    std::function<std::unique_ptr<cluster::link_port>(cluster::link_events events)> connect = {};  ///< as in host_parts
    std::function<void(const actors::batch_receipt&)> on_receipt = {};      ///< of what another shard here has sent to this one
    std::function<std::shared_ptr<view_copy>(shard_place)> make_copy = {};  ///< of each shard's views; null: there is none
  };
  /// Opens the replica, or makes it. Throws storage::storage_error, std::invalid_argument, std::runtime_error.
  explicit clustered_system(parts p);
  ~clustered_system() { stop(); }

  front_door& door() noexcept { return door_; }
  feed_source& feed() noexcept { return feed_; }
  void start() { host_.start(door_.desk(), door_.requests(), door_.faults_between_nodes(), *parts_.node.metrics, reader_); }
  void stop() {
    copies_.end();
    host_.stop();
  }
  void cancel_backups() { copies_.cancel(); }
  void reload_certificates() { host_.reload_certificates(); }

  // Of one shard among several
  bool leads() const { return leading() != nullptr; }
  std::uint64_t next_offset() const { return door_.next_offset(); }
  /// As actors::node has it, where this node leads.
  void skip_to(std::uint64_t offset) {
    if (const auto node = leading()) node->skip_to(offset);
  }
  cluster::shard_reader& reader() noexcept { return *reader_; }
  /// Messages for this shard, to whoever leads it. What is lost is sent again.
  void bring(const actors::message_batch& messages);
  void take_receipt(const actors::batch_receipt& r) {
    if (const auto node = leading()) node->take_receipt(r);
  }
  /// Hands the lead to the node that ought to have it, if that can take it.
  void spread_lead();

 private:
  std::shared_ptr<actors::node> leading() const {
    const std::lock_guard lock(leading_mutex_);
    return leading_.lock();
  }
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

}  // namespace crema::commands
