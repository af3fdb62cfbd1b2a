#include "tests/sim/reverted_disk.hpp"

#include <fstream>

#include "core/declaration/microservices.hpp"
#include "recovery/tables/history.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"

namespace crema::sim {

microservice_disks::microservice_disks(simulated_cluster& cluster, const system_declaration& system, shard_id index)
    : cluster_(cluster),
      count_(total_shards(system, 1)),
      shards_(system.contexts[system.microservices.at(index).front()].microservice.shards(count_)) {
  for (auto& m : cluster.machines())
    if (cluster.microservice_of(m) == system.contexts[system.microservices[index].front()].stored_name) machines_.push_back(&m);
}

void microservice_disks::take_snapshots() {
  for (const auto* const m : machines_)
    for (const auto& entry : std::filesystem::recursive_directory_iterator(cluster_.directory_of(*m)))
      if (std::ifstream in(entry.path(), std::ios::binary); entry.is_regular_file())
        snapshots_[entry.path()].assign(std::istreambuf_iterator<char>(in), {});
}

void microservice_disks::revert() {
  erase();
  for (const auto& [path, bytes] : snapshots_) {
    storage::make_private_directories(path.parent_path());
    storage::replace_file(path, bytes);
  }
}

void microservice_disks::erase() {
  for (const auto* const m : machines_) std::filesystem::remove_all(cluster_.directory_of(*m));
}

void microservice_disks::accept_total_loss() {
  storage::make_private_directories(cluster_.directory_of(*machines_.front()));
  storage::begin_empty_marker.write(cluster_.directory_of(*machines_.front()));
}

void microservice_disks::recover() {
  auto& first = *machines_.front();
  const auto directory = cluster_.directory_of(first), made = directory.parent_path() / "recovered";
  const auto options = simulated_cluster::store_options();
  const auto now = first.clock().wall();
  for (shard_id shard = 0; shard < count_; ++shard) {
    const auto to = made / storage::name_of_shard(shard);
    storage::make_private_directories(to);
    if (!shards_.contains(shard)) continue;
    const auto from = directory / to.filename();
    auto reading = storage::log_options_of(options);
    reading.log.read_only = true;
    storage::make_logged_store(storage::open_state_store(from, options), storage::log_directory_of(from), reading)->copy_to(to, {});
    storage::write_contents(to, {false, storage::directory_state::whole, {}});
    {
      const auto state = storage::open_state_store(to, options);
      storage::accept_copy(*state, to);
      const auto tx = state->write();
      storage::begin_recovery(*tx, static_cast<std::uint64_t>(now.ms), now);
      storage::put_state_position(*tx, {.index = storage::read_state_position(*tx).value().index, .closed = true});
      tx->commit();
    }
    auto parts = cluster::replica_dependencies_of(to, options);
    parts.consensus.id = parts.storage.new_log_id = static_cast<std::uint64_t>(now.ms) | 1U;
    parts.started_at = now;
    cluster::make_successor(parts);
  }
  erase();
  storage::rename_durably(made, directory);
}

}  // namespace crema::sim
