// The sources from which `crema recover` can recover a shard: the node's own files, and a backup. Neither source is modified.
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
#include "app/commands/offline_environment.hpp"
#include "config/backup_settings.hpp"
#include "storage/backup/retrying_store.hpp"
#include "storage/backup/stored_timeline.hpp"
#include "storage/node_store.hpp"

namespace crema::commands {

/// One candidate source for a shard, opened for reading.
struct shard_source {
  std::filesystem::path directory = {};
  /// Null if the source has no data, or if its data cannot be used.
  std::unique_ptr<storage::store> data = {};
  /// Describes the damage, if any. If `data` is set, only the log is damaged.
  std::string damage = {};
  /// Describes the changes that the source is known to lack. Empty if none are known.
  std::string loss = {};
  /// Whether the log changes the membership, so that the members in the data file are outdated.
  bool has_older_members = false;
  /// The term and the log index of the last commit. Only a replica has a term.
  std::uint64_t term = 0, index = 0;
  /// The timelines of the other sources, which this source replaces. Set once this source is chosen.
  std::vector<std::uint64_t> replaces = {};
  /// For a backup: its last commits, which are visible in `data` but are not yet written to its data file.
  std::vector<std::string> held_back = {};
  /// The first journal sequence in `held_back`.
  std::uint64_t first_held_back = std::numeric_limits<std::uint64_t>::max();

  bool is_used() const noexcept { return data || !damage.empty(); }
  /// Returns the timelines from which the data descend, oldest first, followed by the data's own timeline.
  std::vector<std::uint64_t> ancestry() const;
  bool descends_from(const shard_source& other) const;
  /// Whether both sources are copies of the same shard, with no restore between them. A recovery keeps the shard's cluster id, while a
  /// restore creates a new cluster id.
  bool is_same_shard(const shard_source& other) const;
  /// Counts this source's events after the point at which its journal diverges from the journal of `other`.
  std::uint64_t events_beyond(const shard_source& other, const type_catalog& types) const;
};

/// Opens the data file in the directory `shard`, together with the intact part of its log. Checks every page and every value, and describes
/// any damage in the result. Throws storage_error: locked, io.
shard_source read_own_shard(const std::filesystem::path& shard, const storage::node_store_options& options);

/// Shortens the sources so that they contain only whole transactions. Each shard is backed up separately, so the backups may have only some
/// steps of a transaction. Such a step is left out, with all later commits of its shard. Returns the shards that were shortened. Only the
/// commits in `held_back` can be left out; if that is not enough, nothing is changed.
std::set<shard_id> cut_between_transactions(const std::map<shard_id, shard_source*>& sources, const type_catalog& types,
                                            const storage::node_store_options& options);

/// The shards of a backup. Each shard is downloaded only when it is first needed. The methods throw std::runtime_error.
class backup_shards {
 public:
  /// `work` is the directory into which shards are downloaded.
  backup_shards(const offsite::backup_settings& from, storage::node_store_options options, std::filesystem::path work,
                const offline_environment& env);

  /// The backup's current timeline, or nullopt if the location has no backup yet.
  const std::optional<storage::stored_timeline>& timeline() const noexcept { return timeline_; }
  shard_source& of(shard_id shard);
  /// Returns the shard as it was backed up before each of the recoveries that led to `latest`, unless those objects have expired. Adds a
  /// line to `errors` for each such version that cannot be read.
  std::vector<shard_source*> before_recoveries(shard_id shard, const shard_source& latest, std::vector<std::string>& errors);

 private:
  shard_source& download(const storage::stored_timeline& from, shard_id shard);
  std::optional<storage::stored_timeline> last_timeline_before(shard_id shard, std::uint64_t index) const;

  const offline_environment& env_;
  const storage::node_store_options options_;
  const std::filesystem::path work_;
  const std::unique_ptr<storage::object_store> place_;
  storage::retrying_store objects_;
  const std::vector<std::string> keys_;
  const std::optional<storage::stored_timeline> timeline_;
  // The downloaded sources, by shard and by the id of the shard's last batch.
  std::map<std::pair<shard_id, std::uint64_t>, shard_source> downloaded_;
};

}  // namespace crema::commands
