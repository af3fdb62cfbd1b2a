// The systems that a process serves, each with its store, metrics, spans and deployment.
//
// A system is served alone at the root, or with others under a system prefix ("hotel"). The prefix is also its directory under
// data.directory, its metrics label, and the start of its contexts' setting names.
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
#include "app/commands/start_watch.hpp"
#include "app/module/module_list.hpp"
#include "app/outbound/service_client.hpp"
#include "cluster/node/node.hpp"
#include "config/settings.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/base/telemetry/time_series.hpp"
#include "core/base/telemetry/trace.hpp"
#include "recovery/commands/automatic_restore.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::commands {

/// What all systems of a process share; it outlives them.
struct shared_dependencies {
  const actors::clock& time;
  telemetry::metrics& metrics;
  module_list& modules;  ///< with their settings filled
  client_source client;
  std::shared_ptr<tls::certificate_expiries> expiries;
  const system_catalog& systems;
  std::function<bool()> is_cancelled;                  ///< asked during the long parts of a start
  std::function<void(const std::string&)> on_failure;  ///< a system cannot go on, since its memory is ahead of its disk; any thread
};

struct served_system {
  /// Opens the store; with `must_exist`, only one that is there. Throws storage::storage_error.
  served_system(const config::values& v, system_declaration declared, const std::string& system_prefix, bool must_exist,
                const shared_dependencies& shared);
  ~served_system();

  const system_declaration system;
  const std::string prefix;
  system_adapters adapters;  ///< filled while `settings` is initialized
  const config::node_settings settings;
  const std::shared_ptr<outbound::service_client> services;
  const std::vector<std::shared_ptr<storage::commit_buffer>> recent_commits;  ///< by shard; none without continuous backup
  telemetry::metrics metrics;
  telemetry::trace_ring traces;
  telemetry::time_series recent_metrics;
  start_watch actors_start;
  std::unique_ptr<automatic_restore> restore;          ///< may be absent
  std::unique_ptr<cluster::node> runs;                 ///< it uses the members above, and ends before them
  std::unique_ptr<offsite::continuous_backup> backup;  ///< of `runs`; may be absent
  std::optional<offsite::single_backups> single_backups;
};

struct served_systems {
  /// `with_prefixes`: as for --all. Locks their directories, restores into empty ones and verifies suspect data, which may take long.
  /// Throws storage::storage_error.
  served_systems(std::vector<system_declaration> systems, bool with_prefixes, const config::values& v, const shared_dependencies& shared);

  void start();
  bool ready() const {
    return std::ranges::all_of(all, [](const auto& s) { return s.runs->facade().ready(); });
  }
  /// If false, the process must be restarted.
  bool live() const {
    return std::ranges::all_of(all, [](const auto& s) { return s.runs->facade().live(); });
  }

  std::optional<storage::multi_system_directory> directory;  ///< of all together; nothing where one is served
  std::deque<served_system> all;
};

}  // namespace crema::commands
