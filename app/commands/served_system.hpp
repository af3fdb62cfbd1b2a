// The systems that a process serves, each with its store, metrics, spans and cluster node. running_node creates them when it starts.
//
// A single system is served at the root path. If a process serves several systems, each has a system prefix, such as "hotel". The prefix is
// used in four places:
// - as the first segment of the system's URL paths
// - as the name of the system's directory under data.directory
// - as the system's label in the metrics
// - at the start of the names of the settings for the system's contexts
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/execution/clock.hpp"
#include "app/backup/continuous_backup.hpp"
#include "app/backup/single_backups.hpp"
#include "app/commands/automatic_restore.hpp"
#include "app/commands/start_watch.hpp"
#include "app/module/module_list.hpp"
#include "app/outbound/service_client.hpp"
#include "cluster/node/node.hpp"
#include "config/settings.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/base/telemetry/time_series.hpp"
#include "core/base/telemetry/trace.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::commands {

/// The objects that all systems of a process share. They must outlive the systems.
struct shared_dependencies {
  const actors::clock& time;
  telemetry::metrics& metrics;
  module_list& modules;  ///< the modules, whose settings are already loaded
  client_source client;
  std::shared_ptr<tls::certificate_expiries> expiries;
  const system_catalog& systems;
  std::function<bool()> is_cancelled;  ///< polled during the long parts of a start, so that the start can be cancelled
  /// Called on any thread when a system must stop, because it has changes in memory that it could not write to disk.
  std::function<void(const std::string&)> on_failure;
};

struct served_system {
  /// Opens the store. If there is no store, creates it, or throws if `must_exist` is set. Throws storage::storage_error.
  served_system(const config::values& v, system_declaration declared, const std::string& system_prefix, bool must_exist,
                const shared_dependencies& shared);
  ~served_system();

  const system_declaration system;
  const std::string prefix;
  system_adapters adapters;  ///< set by configure(), which runs in the initializer of `settings`
  const config::node_settings settings;
  const std::shared_ptr<outbound::service_client> services;
  /// The commits that wait to be uploaded to the continuous backup, in one buffer for each shard. Empty if there is no continuous backup.
  const std::vector<std::shared_ptr<storage::commit_buffer>> recent_commits;
  telemetry::metrics metrics;
  telemetry::trace_ring traces;
  telemetry::time_series recent_metrics;
  start_watch actors_start;
  std::unique_ptr<automatic_restore> restore;  ///< null unless a cluster node may restore its backup automatically
  /// Runs the system's shards. It uses the members above, so it must be destroyed before them.
  std::unique_ptr<cluster::node> cluster_node;
  std::unique_ptr<offsite::continuous_backup> backup;  ///< the continuous backup; null if backup.url is not set
  std::optional<offsite::single_backups> single_backups;
};

struct served_systems {
  /// Locks the systems' directories, restores backups into empty directories, and verifies data that may be damaged. This may take a long
  /// time. `with_prefixes` serves each system under its own prefix, as --all does. Throws storage::storage_error.
  served_systems(std::vector<system_declaration> systems, bool with_prefixes, const config::values& v, const shared_dependencies& shared);

  void start();
  bool ready() const {
    return std::ranges::all_of(all, [](const auto& s) { return s.cluster_node->facade().ready(); });
  }
  /// Returns the result of the liveness check. If it is false, the process must be restarted.
  bool live() const {
    return std::ranges::all_of(all, [](const auto& s) { return s.cluster_node->facade().live(); });
  }

  /// The parent directory of all systems. Not set if a single system is served without a prefix.
  std::optional<storage::multi_system_directory> directory;
  std::deque<served_system> all;
};

}  // namespace crema::commands
