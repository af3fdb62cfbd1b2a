#include "cluster/node/node_storage.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <utility>

#include "cluster/node/shard_shares.hpp"
#include "cluster/transport/settings_comparison.hpp"
#include "core/base/process/process.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/maintenance/repair_copy.hpp"
#include "storage/tables/format.hpp"

namespace crema::cluster {

void remember_shared_settings(const std::filesystem::path& directory, const transport_settings& settings) {
  const auto file = directory / "shared-settings";  // FROZEN: docs/internals/formats/README.md
  const auto now = encode(without_defaults(settings.shared));
  if (std::ifstream in(file, std::ios::binary); in) try {
      const std::string before(std::istreambuf_iterator<char>(in), {});
      if (before == now) return;
      if (const auto objection = check_openness(settings, decode<std::vector<shared_setting>>(before), "at its last start"))
        throw std::invalid_argument(*objection);
    } catch (const decode_error&) {
      throw std::invalid_argument(file.string() + " is damaged; check the node's settings, and remove the file");
    }
  storage::replace_file(file, now);
}

storage::node_store_options with_shared_parts(storage::node_store_options store, const std::filesystem::path& directory, environment& env) {
  store.log.node_log = std::make_shared<storage::shared_log>(storage::log_directory_of(directory), storage::log_options_of(store).log,
                                                             env.random(), std::bind_front(&environment::make_loop, &env, loop_kind::log));
  if (store.log.flush_in_background) store.log.flush_threads = storage::make_flush_threads(std::max(1U, process::available_cores() / 4));
  return store;
}

shard_id stored_shard_count(const std::filesystem::path& directory, storage::node_store_options store) {
  namespace fs = std::filesystem;
  store.state.read_only = true;
  store.filter_bytes = 0;
  const auto found = static_cast<shard_id>(storage::shards_in(directory));
  bool is_used = false;
  for (shard_id shard = 0; shard < found; ++shard) {
    const auto of_shard = directory / storage::name_of_shard(shard);
    const bool has_old_replica = fs::exists(of_shard / "removed") || fs::exists(of_shard / "differing");
    is_used = is_used || has_old_replica || storage::no_replica_marker.exists(of_shard);
    const auto contents = storage::read_contents(of_shard);
    const bool is_unfinished = contents && !contents->several && contents->state == storage::directory_state::being_created;
    if (is_unfinished || !fs::exists(of_shard / storage::data_file_name)) continue;
    const auto data = storage::open_node_store(of_shard, store);
    const auto now = data->read();
    if (now->get(storage::table::meta, "format")) return storage::read_shard_position(*now).shards;
    is_used = is_used || has_joined_cluster(*now);
  }
  return is_used ? found : 0;
}

replica_dependencies replica_dependencies_of(const std::filesystem::path& directory, const storage::node_store_options& store) {
  replica_dependencies parts;
  parts.directory = directory;
  parts.storage = storage::log_options_of(store);
  parts.storage.purge.directory = directory;
  for (const auto* const copy :
       {"offered", "repaired", "lent", "removed", "differing", storage::replaced_directory_name, storage::base_backup_directory_name})
    parts.storage.purge.leftovers.push_back(directory / copy);
  parts.copy_in_background = store.log.flush_in_background;
  parts.consensus.recent_bytes_max = std::min(share_of(store.log.flush_bytes, 2, 1U << 20U), parts.consensus.recent_bytes_max);
  parts.repair_copy = [of = store.state](const std::filesystem::path& copy, const storage::store& own, const std::stop_token& stop) {
    storage::repair_copy(copy, of, own, stop);
  };
  auto watched = store;
  watched.state.on_damage = [is_damaged = parts.is_damaged] { *is_damaged = true; };
  parts.open_state = [watched](const std::filesystem::path& at) { return storage::open_state_store(at, watched); };
  return parts;
}

}  // namespace crema::cluster
