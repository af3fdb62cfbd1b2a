// The objects of one shard's backup, and a catalog that is built from a listing of their keys. Start here. The format is FROZEN:
// docs/internals/formats/backup.md. ADR 130 gives the reasons.
//
// The key of each batch of commits names the previous batch and the latest base backup, so the batches form a chain. A listing alone
// therefore shows what can be restored. If two nodes write, the chain splits into two branches, each of which is consistent. Many small
// batches are later uploaded again as one merged batch. The chain then continues from the merged batch, and the small batches remain as a
// dead branch. This file does no I/O.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace crema::storage {

inline constexpr std::string_view batches_folder = "commits/", bases_folder = "bases/", erasures_folder = "erasures/",
                                  ancestors_folder = "ancestors/", conflicts_folder = "conflicts/";
inline constexpr std::array folders_of_shard{batches_folder, bases_folder, erasures_folder, ancestors_folder, conflicts_folder};

/// One object with the commits after the log index `start`, up to and including `end`. A batch may have no commits.
struct commit_batch {
  std::uint64_t end = 0, start = 0;
  std::uint64_t at_ms = 0;                 ///< this batch and its predecessors together have all commits up to this time
  std::uint64_t id = 0, parent = 0;        ///< `parent` is the id of the previous batch, or 0 if this batch has no predecessor
  std::uint64_t digest = 0;                ///< the checksum of the commit at `end`, or 0 if it is unknown
  std::uint64_t base = 0, base_at_ms = 0;  ///< the id and the time of the latest base backup; `base` is 0 if there is none yet
  std::uint64_t writer = 0;                ///< the id of the process that wrote the batch; 0 in a one-off backup (`crema backup`)

  /// Whether the batch is a sample of the commits of a rejected writer, which is never restored. Only format 11 wrote samples.
  bool is_sample() const { return parent == 0 && start < end; }
  std::string key() const;
};

/// A copy of the data file as of a log index.
struct base_backup {
  std::uint64_t index = 0, at_ms = 0, id = 0, parts = 0;

  std::string key_of(std::uint64_t part, std::uint64_t attempt) const;
};

/// An empty object in the backup, whose key records a restore: this timeline (the history since that restore), which has `shards` shards,
/// descends from the timeline `ancestor`.
struct ancestor_mark {
  std::uint64_t ancestor = 0, shards = 0, at_ms = 0, id = 0;

  std::string key() const;
};

struct restore_chain {
  base_backup base;
  std::map<std::uint64_t, std::string> part_keys;
  std::vector<commit_batch> batches;  ///< oldest first; never empty
};

class backup_catalog {
 public:
  /// Builds the catalog from the keys below `folder`. Keys that are not in the backup format are ignored.
  backup_catalog(const std::vector<std::string>& keys, std::string_view folder);

  /// Returns a copy of the catalog with only the batches and base backups that end before this log index.
  backup_catalog before(std::uint64_t index) const;

  bool has(const commit_batch& batch) const { return batches_.contains(batch.id); }
  /// Returns the batches that no other batch continues, with the highest log index first.
  std::vector<commit_batch> tips() const;
  /// Returns the batches that are not empty, ordered by `start`.
  std::vector<commit_batch> batches_with_commits() const;
  /// Returns null if the batch has no parent, or if the parent is not in the listing.
  const commit_batch* parent_of(const commit_batch& batch) const;
  /// Returns the base backup and the batches that restore the data up to `tip`, or nullopt if one of them is missing.
  std::optional<restore_chain> chain_to(const commit_batch& tip) const;
  /// Returns the base backup and the batches that restore the data to the highest possible log index, or nullopt if nothing can be
  /// restored.
  std::optional<restore_chain> best_chain() const;
  /// Returns the base backup with this id, or null if any of its parts is missing.
  const base_backup* complete_base(std::uint64_t id) const;
  /// Returns the keys of the objects that are no longer needed to restore to `keep_from_ms` or later. These are the objects older than the
  /// last base backup before that time. The result never includes an object that the base backup `in_use`, or a later one, needs.
  std::vector<std::string> expired(const base_backup& in_use, std::uint64_t keep_from_ms) const;
  /// Returns the object keys of the base backups that no batch refers to, by base backup id. The caller may delete these objects. If the
  /// catalog has nothing else to restore from, complete base backups are left out of the result, so that the only copy is not deleted.
  std::map<std::uint64_t, std::vector<std::string>> unreferenced_bases() const;
  /// Returns the keys of the redundant batches: those whose commits are also in `tip` or its predecessors, usually because small batches
  /// were merged into one.
  std::vector<std::string> superseded(const commit_batch& tip) const;

  /// Returns the time of the oldest batch that refers to a base backup, or the maximum value if there is no such batch.
  std::uint64_t restorable_since_ms() const;
  /// Returns the time of the newest batch, or 0 if there is no batch.
  std::uint64_t last_written_ms() const;
  const std::vector<ancestor_mark>& ancestors() const { return ancestors_; }
  /// The keys of the objects that say that two nodes with different histories have wanted to write to this backup.
  const std::vector<std::string>& conflict_marks() const { return conflict_marks_; }
  bool has_end_marker() const { return has_end_marker_; }
  /// The keys of the stored lists of erasures (requests to delete a person's data), indexed by the checksum of each list.
  const std::map<std::uint64_t, std::string>& erasure_lists() const { return erasure_lists_; }

 private:
  struct stored_base {
    base_backup of;
    std::map<std::uint64_t, std::string> part_keys = {};  // for each part of the base backup, the object key of its last upload attempt
    std::vector<std::string> keys = {};
  };
  void add(const std::string& key);

  std::map<std::uint64_t, commit_batch> batches_;            // by id
  std::map<std::string, commit_batch> interrupted_batches_;  // the temporary files of interrupted uploads, by object key
  std::map<std::uint64_t, stored_base> bases_;
  std::vector<ancestor_mark> ancestors_;
  std::map<std::uint64_t, std::string> erasure_lists_;
  std::vector<std::string> conflict_marks_;
  bool has_end_marker_ = false;
};

std::string key_of_conflict(std::uint64_t writer, std::uint64_t other_writer, std::uint64_t id);
std::string key_of_erasure_list(std::uint64_t digest, std::uint64_t id);

/// Prepares an object for storing: compresses `content`, and appends a checksum that also covers the key within the shard's folder.
std::string seal_object(std::string_view key, std::string_view content);
/// Reverses seal_object(). Returns nullopt if the object is damaged, or was stored under another key.
std::optional<std::string> unseal_object(std::string_view key, std::string_view stored);

}  // namespace crema::storage
