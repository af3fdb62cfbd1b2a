// What `crema recover` can bring a shard back from: the node's own files, and a backup. Both are only read.
#pragma once

#include <filesystem>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include <crema/record.hpp>
#include "app/backup/settings.hpp"
#include "app/commands/offline_environment.hpp"
#include "storage/backup/retrying_store.hpp"
#include "storage/backup/stored_history.hpp"
#include "storage/node_store.hpp"

namespace crema::commands {

struct shard_source {
  std::filesystem::path directory = {};
  std::unique_ptr<storage::store> data = {};  ///< null: there are none, or they cannot be used
  std::string damage = {};                    ///< with `data`: of the log
  std::string loss = {};                      ///< what it is known to lack; empty: nothing
  bool has_older_members = false;             ///< its log changes the members that its data file names
  std::uint64_t term = 0, index = 0;          ///< of its last commit; only a replica has a term
  std::vector<std::uint64_t> replaces = {};   ///< once it is chosen: the histories of the other sources
  std::vector<std::string> held_back = {};    ///< of a backup: its last commits, which `data` has and its data file lacks
  /// The first journal sequence in `held_back`.
  std::uint64_t first_held_back = std::numeric_limits<std::uint64_t>::max();

  bool is_used() const noexcept { return data || !damage.empty(); }
  /// The histories from which it descends, and then its own.
  std::vector<std::uint64_t> lineage() const;
  bool descends_from(const shard_source& other) const;
  /// Whether at most recoveries lie between the two. They keep the id of the shard's cluster, while a restore makes a new one.
  bool is_same_shard(const shard_source& other) const;
  /// How many events it has from the point on where its journal and the other one part.
  std::uint64_t events_beyond(const shard_source& other, const type_catalog& types) const;
};

/// Whether this is a replica that shares its shard, or its system, with other nodes. If not, every entry of its log is committed, and no
/// other node notices what an offline command does to it.
bool has_peers(const storage::snapshot& shard);

/// The data file in `shard` with the intact part of its log. Checks every page and value. Throws storage_error: locked, io.
shard_source read_own_shard(const std::filesystem::path& shard, const storage::node_store_options& options);

/// Each shard is backed up by itself, so one may have its step of a transaction of which another has nothing. Leaves out the commits from
/// such a step on, and returns the shards that it has shortened. Leaves out nothing if that would take more than their `held_back`.
std::set<shard_id> cut_between_transactions(const std::map<shard_id, shard_source*>& sources, const type_catalog& types,
                                            const storage::node_store_options& options);

/// Downloads a shard when it is first asked for, and no other. Throws std::runtime_error.
class backup_shards {
 public:
  /// `work`: a directory for the downloads.
  backup_shards(const offsite::backup_settings& from, storage::node_store_options options, std::filesystem::path work,
                const offline_environment& env);

  /// Nothing: the place has no backup yet.
  const std::optional<storage::stored_history>& history() const noexcept { return history_; }
  shard_source& of(shard_id shard);
  /// What the backup had of the shard before each recovery that has led to `latest`, as far as that has not expired. Adds a line to
  /// `errors` for what cannot be read.
  std::vector<shard_source*> before_recoveries(shard_id shard, const shard_source& latest, std::vector<std::string>& errors);

 private:
  shard_source& download(const storage::stored_history& from, shard_id shard);
  std::optional<storage::stored_history> last_history_before(shard_id shard, std::uint64_t index) const;

  const offline_environment& env_;
  const storage::node_store_options options_;
  const std::filesystem::path work_;
  const std::unique_ptr<storage::object_store> place_;
  storage::retrying_store objects_;
  const std::vector<std::string> keys_;
  const std::optional<storage::stored_history> history_;
  std::map<std::pair<shard_id, std::uint64_t>, shard_source> downloaded_;  // by shard, and the id of its furthest batch
};

}  // namespace crema::commands
