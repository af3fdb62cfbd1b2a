#include "app/commands/restored_microservices.hpp"

#include <iostream>
#include <stdexcept>
#include <string>
#include <string_view>

#include "app/commands/stored_data.hpp"
#include "cluster/node/node_storage.hpp"
#include "cluster/replica.hpp"
#include "config/settings.hpp"
#include "core/declaration/microservices.hpp"
#include "recovery/restore/restore_destination.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

void print_split_settings(const system_declaration& system, shard_id shards) {
  const auto split = split_with(microservice_groups(system), untaken_microservices(system));
  const auto print_list = [](std::string_view name, const std::vector<std::string>& groups) {
    std::cout << " --set " << name << '=';  // printed even if the list is empty, to override a value in the settings file
    for (const auto& group : groups) std::cout << (&group == &groups.front() ? "" : ",") << group;
  };
  std::cout << "Start every node with:";
  print_list("cluster.microservices", split.groups);
  print_list("cluster.addedMicroservices", split.added);
  std::cout << " --set cluster.reservedShardRanges=" << split.reserved
            << " --set cluster.shards=" << shards_per_microservice(system, shards) << '\n';
}

}  // namespace

void split_for_restore(system_declaration& system, const cli::restore_options& options, bool is_automatic,
                       const storage::snapshot& from) try {
  auto wanted = options.microservices;
  if (wanted.empty()) return storage::split_as_stored(system, from);
  if (wanted == std::vector<std::string>{"none"}) return;
  std::erase(wanted, "each");
  auto cluster = config::settings_of(options.settings).cluster;
  if (!is_automatic) cluster.added_microservices.clear();
  split_into_microservices(system, {wanted, cluster.reserved_shard_ranges, declared_microservices(system, cluster.added_microservices)});
} catch (const std::invalid_argument& e) { throw config::config_error(std::string("--microservices: ") + e.what()); }

shard_id shards_after_restore(const cli::restore_options& options, const system_declaration& system, const system_declaration& as_stored,
                              shard_id before, bool is_automatic) {
  const bool follows_settings = is_automatic || (options.shards == 0 && as_stored.microservices.empty());
  if (follows_settings && !system.microservices.empty()) return config::shards_of_microservice(options.settings, count_ranges(system));
  return options.shards == 0 ? shards_per_microservice(as_stored, before) : options.shards;
}

void distribute_to_microservices(const std::vector<std::filesystem::path>& shards, const system_declaration& system,
                                 const config::values& v, const offline_environment& env) {
  const auto count = static_cast<shard_id>(shards.size());
  const auto directory = shards.front().parent_path();
  std::vector<std::uint64_t> clusters;
  for (shard_id s = 0; s < count; ++s) {
    storage::make_private_directories(storage::log_directory_of(shards[s]));  // the log directory is moved together with the shard
    auto parts = cluster::replica_dependencies_of(shards[s], to_restore(v, count));
    parts.consensus.id = parts.storage.new_log_id = env.random() | 1U;
    cluster::make_replica(parts, {{parts.consensus.id}});
    clusters.push_back(parts.consensus.id);
  }
  const auto staging = recovery::restore_destination::staging_folder(directory);
  for (shard_id index = 0; index < system.microservices.size(); ++index) {
    const auto own = staging / microservice_name(system, index);
    storage::make_private_directories(own);
    for (shard_id s = 0; s < count; ++s) {
      const auto shard = own / shards[s].filename();
      if (microservice_of(system, {s, count}).value_or(0) == index) {
        storage::rename_durably(shards[s], shard);
      } else {
        storage::make_private_directories(shard);
        storage::no_replica_marker.write(shard, clusters[s]);
      }
    }
  }
  std::cout << "Start one node on each directory. Additional nodes and a gateway start with empty directories:\n";
  for (shard_id index = 0; index < system.microservices.size(); ++index) {
    const auto own = directory / microservice_name(system, index);
    storage::rename_durably(staging / own.filename(), own);
    std::cout << "  " << own.string() << '\n';
  }
  print_split_settings(system, count);
}

}  // namespace crema::commands
