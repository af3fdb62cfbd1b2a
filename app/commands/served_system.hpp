// One system as it is served: its store, its metrics and spans, and the node that runs it.
//
// Alone at the root, or beside others with a scope ("hotel"), which is its prefix, its directory below data.directory, its label in
// metrics and what its contexts' settings begin with.
#pragma once

#include <memory>
#include <string>

#include "actors/node.hpp"
#include "actors/runtime/clock.hpp"
#include "app/commands/sharded_system.hpp"
#include "app/outbound/client.hpp"
#include "base/telemetry/history.hpp"
#include "base/telemetry/metrics.hpp"
#include "base/telemetry/trace.hpp"
#include "behaviors/core/declaration.hpp"
#include "config/settings.hpp"
#include "storage/faulty/faulty_store.hpp"

namespace crema::commands {

/// What all systems of a process share; it outlives them.
struct shared_parts {
  const actors::clock& time;
  telemetry::metrics& metrics;
  std::shared_ptr<outbound::client> client;  ///< for what is posted; absent where nothing is
};

struct served_system {
  /// Opens the store; with `must_exist`, only one that is there. Throws storage::storage_error.
  served_system(const config::values& v, const std::string& name, const std::string& scope, bool must_exist, const shared_parts& shared);

  const system_declaration system;
  const std::string prefix;
  const config::node_settings settings;
  const std::shared_ptr<storage::fault_plan> disk_faults;  ///< absent where faults are not enabled
  const std::unique_ptr<storage::store> store;             ///< absent in a cluster: there the replica has it
  telemetry::metrics metrics;
  telemetry::trace_ring traces;
  telemetry::history history;

  front_door& door() const noexcept { return node ? static_cast<front_door&>(*node) : member ? member->door() : of_shards->door(); }
  /// Its shards, for the event feed.
  std::vector<feed_source*> feeds();
  void start() { node ? node->start() : member ? member->start() : of_shards->start(); }
  void stop() { node ? node->stop() : member ? member->stop() : of_shards->stop(); }
  void cancel_backups() { node ? node->cancel_backups() : member ? member->cancel_backups() : of_shards->cancel_backups(); }
  void reload_certificates() {
    if (member) member->reload_certificates();
    if (of_shards) of_shards->reload_certificates();
  }

 private:
  std::unique_ptr<actors::node> node;  // one of these
  std::unique_ptr<clustered_system> member;
  std::unique_ptr<sharded_system> of_shards;
  std::optional<actors::stored_feed> node_feed;
  bool has_shards() const noexcept { return in_cluster() && settings.cluster.shards > 1; }
  bool in_cluster() const noexcept { return !settings.cluster.node.empty(); }
  clustered_system::parts member_parts(const shared_parts& shared, const std::string& scope, bool must_exist);
  actors::node_dependencies parts_of(const shared_parts& shared);
  std::shared_ptr<view_copy> make_copy(shard_place in) const;
};

}  // namespace crema::commands
