#include "app/commands/stored_data.hpp"

#include <algorithm>
#include <iostream>

#include "cluster/host/context/membership.hpp"
#include "cluster/replica.hpp"
#include "config/binder.hpp"
#include "config/settings.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

storage::node_store_options store_options_of(const config::values& v) {
  auto o = config::settings_of(v).store;
  o.filter_bytes = 0;
  o.log.skips_log = true;
  o.log.new_log_id = process::random_number();
  return o;
}

storage::node_store_options to_read(const config::values& v) {
  auto o = store_options_of(v);
  o.state.read_only = true;
  return o;
}

storage::node_store_options to_restore(const config::values& v, shard_id shards) {
  auto o = store_options_of(v);
  // In a restore, each shard has its own log and its own preallocated space, so the configured sizes are divided among the shards.
  for (auto* const bytes : {&o.log.log.segment_bytes, &o.state.preallocate_bytes}) *bytes /= shards;
  o.state.to_restore = true;
  // require_restored() finds that a flush has failed, but not why.
  o.log.on_failure = [](const std::string& why) { std::cerr << why << '\n'; };
  o.log.log.ahead = false;  // do not create the next log segment in advance, because a restore writes only one entry to each log
  return o;
}

storage::node_store_options to_replay(const config::values& v, shard_id shards) {
  auto o = to_restore(v, shards);
  // A replay uses the Bloom filter, unlike other offline commands, because building the views looks up many rows that do not exist yet.
  o.filter_bytes = config::settings_of(v).store.filter_bytes;
  const auto factor = std::max<shard_id>(4 / shards, 1);
  for (auto* const bytes : {&o.log.flush_bytes, &o.log.memory_bytes_max, &o.log.snapshot_bytes_max}) *bytes *= factor;
  return o;
}

shard_writer::shard_writer(const config::values& v) : options_(store_options_of(v)) {
  options_.state.must_exist = true;
  options_.log.flush_in_background = false;
  options_.log.purge.on_error = options_.log.on_disk_full = options_.log.on_failure = [this](const std::string& why) { error_ = why; };
}

void shard_writer::flush(storage::store& shard) const {
  shard.trim();
  if (!error_.empty()) throw storage::storage_error(storage::storage_errc::io, error_);
}

bool has_peers(const storage::snapshot& shard) {
  const auto row = cluster::read_replica_row(shard);
  if (!row) return false;
  const bool is_alone =
      !row->configuration.voters.empty() && cluster::is_only_member(row->configuration, row->configuration.voters.front());
  return !is_alone || cluster::read_nodes(shard).size() > 1 || shard.get(storage::table::meta, "microservices");
}

std::vector<std::filesystem::path> all_shards_in(const std::filesystem::path& directory) {
  auto all = storage::shard_set(directory).directories();
  if (const auto missing = std::find_if(all.begin(), all.end(), storage::lacks_replica); missing != all.end())
    storage::throw_format_error(
        missing->string() +
        " has no data, because the replicas of that shard are on other nodes (cluster.replicas). Stop such a node, and copy its " +
        missing->filename().string() +
        " here, with a copy of the node's `log` directory inside it. Or take a backup of the cluster, and use the backup.");
  return all;
}

std::unique_ptr<storage::store> open_committed(const storage::shard_set& all, std::size_t shard, const config::values& v) {
  auto data = all.open_source(shard, to_read(v));
  const auto now = data->read();
  if (has_peers(*now) && !storage::read_state_position(*now).value().closed)
    throw storage::storage_error(
        storage::storage_errc::unsupported,
        with_program_name(
            "This data is a cluster replica, whose latest entries may not be committed. Run 'crema backup' while its cluster runs, and "
            "use that backup. If most nodes are permanently lost, run 'crema recover'."));
  return data;
}

const storage::store& with_latest_declaration(const std::vector<std::unique_ptr<storage::store>>& shards) {
  std::vector<const storage::store*> all;
  all.reserve(shards.size());
  for (const auto& s : shards) all.push_back(s.get());
  return *all[storage::shard_with_latest_declaration(all)];
}

system_declaration system_of_backup(const system_catalog& systems, const std::string& named, const storage::snapshot& from) {
  const auto written_by = from.get(storage::table::meta, "system");
  if (!written_by)
    storage::throw_format_error(with_program_name("there is no crema data to restore from; give the directory that 'crema backup' made"));
  return systems.find(named.empty() ? std::string(*written_by) : named);
}

void add_formats_of_source(system_declaration& system, module_list modules, const config::values& v, const storage::store& from) {
  modules.require_for(system);
  config::node_settings unused;
  modules.bind_settings(config::binder(v), unused, {&system, 1});
  system.formats.settings = storage::read_fixed_settings(*from.read());
  for (const auto& m : modules) m->add_formats(system);
}

}  // namespace crema::commands
