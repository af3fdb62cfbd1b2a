// The objects of one shard's backup. Start here. FROZEN: docs/formats/backup.md. Reasons: ADR 130.
//
// Each batch of commits names the batch before it, and the latest base backup. So a listing alone shows what can be restored, and two
// writers make two branches, each of which is consistent. A merged batch repeats the commits of many small ones, and leaves them on a
// branch that nothing continues. Pure.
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

/// The commits after the log index `start`, up to `end`. There may be none.
struct commit_batch {
  std::uint64_t end = 0, start = 0;
  std::uint64_t at_ms = 0;                 ///< its chain has all commits up to this time
  std::uint64_t id = 0, parent = 0;        ///< parent 0: it begins a chain
  std::uint64_t digest = 0;                ///< of the commit at `end`; 0: not known
  std::uint64_t base = 0, base_at_ms = 0;  ///< 0: its chain has no base backup yet
  std::uint64_t writer = 0;                ///< identifies the process; 0: of a single backup

  /// It belongs to no chain: a refused writer shows how its commits differ.
  bool is_sample() const { return parent == 0 && start < end; }
  std::string key() const;
};

/// A copy of the data file as of a log index.
struct base_backup {
  std::uint64_t index = 0, at_ms = 0, id = 0, parts = 0;

  std::string key_of(std::uint64_t part, std::uint64_t attempt) const;
};

/// Says that a history with so many shards descends from another.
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
  /// Takes the keys below `folder`, and ignores those that are not ours.
  backup_catalog(const std::vector<std::string>& keys, std::string_view folder);

  /// Without the batches and base backups that have this log index or a later one.
  backup_catalog before(std::uint64_t index) const;

  bool has(const commit_batch& batch) const { return batches_.contains(batch.id); }
  /// The batches that no other continues, the furthest first.
  std::vector<commit_batch> tips() const;
  /// Ordered by their start.
  std::vector<commit_batch> batches_with_commits() const;
  /// Null: there is none, or it is not listed.
  const commit_batch* parent_of(const commit_batch& batch) const;
  /// Nothing: a batch or the base backup is missing.
  std::optional<restore_chain> chain_to(const commit_batch& tip) const;
  /// The furthest chain that can be restored.
  std::optional<restore_chain> best_chain() const;
  /// Null: a part is missing.
  const base_backup* complete_base(std::uint64_t id) const;
  /// The keys of all that precedes the newest base backup from before `keep_from_ms`. Never any that `in_use` or its successors need.
  std::vector<std::string> expired(const base_backup& in_use, std::uint64_t keep_from_ms) const;
  /// The keys of the base backups that no batch names, by their ids. Without the complete ones while no other can be restored.
  std::map<std::uint64_t, std::vector<std::string>> unnamed_bases() const;
  /// The keys of the batches whose commits are also in the predecessors of `tip`.
  std::vector<std::string> superseded(const commit_batch& tip) const;

  /// The time of the oldest batch that names a base backup; the maximum if there is none.
  std::uint64_t restorable_since_ms() const;
  /// 0: there is no batch.
  std::uint64_t last_written_ms() const;
  const std::vector<ancestor_mark>& ancestors() const { return ancestors_; }
  bool has_conflict_mark() const { return has_conflict_mark_; }
  bool has_end_marker() const { return has_end_marker_; }
  /// Their keys, by the checksum of their content.
  const std::map<std::uint64_t, std::string>& erasure_lists() const { return erasure_lists_; }

 private:
  struct stored_base {
    base_backup of;
    std::map<std::uint64_t, std::string> part_keys = {};  // of the last attempts
    std::vector<std::string> keys = {};
  };
  void add(const std::string& key);

  std::map<std::uint64_t, commit_batch> batches_;            // by id
  std::map<std::string, commit_batch> interrupted_batches_;  // by key
  std::map<std::uint64_t, stored_base> bases_;
  std::vector<ancestor_mark> ancestors_;
  std::map<std::uint64_t, std::string> erasure_lists_;
  bool has_conflict_mark_ = false, has_end_marker_ = false;
};

std::string key_of_conflict(std::uint64_t writer, std::uint64_t other_writer, std::uint64_t id);
std::string key_of_erasure_list(std::uint64_t digest, std::uint64_t id);

/// Compresses `content`, and adds a checksum that also covers the key within the shard's folder.
std::string seal_object(std::string_view key, std::string_view content);
/// Nothing: it is damaged, or was stored under another key.
std::optional<std::string> unseal_object(std::string_view key, std::string_view stored);

}  // namespace crema::storage
