// Opens the data of a stopped node, or of a backup that is on the local disk, for the commands that need no running node. The functions
// throw storage::storage_error.
#pragma once

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/commands/system_catalog.hpp"
#include "app/module/module_list.hpp"
#include "config/registry.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/node_store.hpp"

namespace crema::commands {

/// The store options for commands that work on the data of a stopped node. These commands read all data anyway, so they use no Bloom
/// filter. They also bypass the write-ahead log, and leave a cleanly closed data file, which a node uses at its next start.
storage::node_store_options store_options_of(const config::values& v);
storage::node_store_options to_read(const config::values& v);
/// The options for writing one of the `shards` shards of a restore.
storage::node_store_options to_restore(const config::values& v, shard_id shards);
/// The store options for replaying a journal. Each flush rewrites much of the index, so the options favor few, large flushes.
storage::node_store_options to_replay(const config::values& v, shard_id shards);

/// Opens the shards of a stopped node for writing. A change is durable only after a flush. The store reports a failed flush to a callback,
/// so this class records the error, and flush() throws it.
class shard_writer {
 public:
  explicit shard_writer(const config::values& v);
  shard_writer(const shard_writer&) = delete;
  shard_writer& operator=(const shard_writer&) = delete;

  std::unique_ptr<storage::store> open(const std::filesystem::path& shard) const { return storage::open_node_store(shard, options_); }
  /// Writes the shard's changes to disk. Throws storage_error (io) if this flush, an earlier flush or a purge of deleted data has failed.
  void flush(storage::store& shard) const;

 private:
  storage::node_store_options options_;
  std::string error_;
};

/// Whether this replica shares its shard, or its system, with other nodes. Without peers, every entry of its log is committed, and no other
/// node is affected by what an offline command does to the replica.
bool has_peers(const storage::snapshot& shard);

/// Returns the directory of each shard. Throws if the replicas of a shard are on other nodes.
std::vector<std::filesystem::path> all_shards_in(const std::filesystem::path& directory);
/// Opens a shard that contains only committed data. A cluster replica that was not closed is rejected, because its log may end with entries
/// that were never committed. A backup is always closed, and has no log.
std::unique_ptr<storage::store> open_committed(const storage::shard_set& all, std::size_t shard, const config::values& v);
const storage::store& with_latest_declaration(const std::vector<std::unique_ptr<storage::store>>& shards);

/// Returns the system that wrote the backup, or the system `named` if the user gave --system.
system_declaration system_of_backup(const system_catalog& systems, const std::string& named, const storage::snapshot& from);
/// Adds the parsers of formatted text fields, such as time zones, to the system. They use the settings that are stored in the data being
/// restored, because different settings could give the same text a different canonical form.
void add_formats_of_source(system_declaration& system, module_list modules, const config::values& v, const storage::store& from);

}  // namespace crema::commands
