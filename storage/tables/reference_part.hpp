// A "part" is the reference data that one shard owns. Every shard stores a copy of the part of every shard, including its own part (ADR
// 105).
//
// Each row carries the number of the version in which it last changed, and a removed row is kept as an empty row (a tombstone). So any
// shard that has a copy can list the changes since any older version, in time proportional to the number of those changes (ADR 167).
//
// A delta that is too large for one commit is first stored as *staged* rows, which readers ignore. One small write then switches to the new
// version, and makes the staged rows count. Finally the staged rows are moved to their places. So the stored copy is a whole version after
// every commit.
//
// Not thread-safe. Format: docs/internals/formats/tables.md. FROZEN.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/wire.hpp"
#include "core/queries/stored.hpp"
#include "storage/store.hpp"
#include "storage/tables/reference_piece.hpp"

namespace crema::storage {

class reference_part {
 public:
  /// Reads this shard's copy of the reference data that the shard `owner` owns. This function and the next two throw storage_error or
  /// decode_error.
  static reference_part read(const snapshot& now, shard_id owner);
  /// Reads only the version number of this shard's copy of the reference data that the shard `owner` owns.
  static std::uint64_t read_version_number(const snapshot& now, shard_id owner);
  /// Reads only the rows of one context from this shard's copy of the reference data that the shard `owner` owns.
  static std::vector<stored_row> read_rows(const snapshot& now, shard_id owner, const context_declaration& context);
  /// Appends to the write set `changes` the writes that store a result of revise() or accept().
  static void write(wire::writer& changes, shard_id owner, const reference_delta& changed);
  /// Like write(), but returns write sets of about `bytes_max` each, which must be committed in their order.
  static std::vector<std::string> write_sets(shard_id owner, const reference_delta& changed, std::size_t bytes_max = reference_piece_bytes);
  /// Returns the write sets that clean up if only some of the results of write_sets() were committed. They must be committed before any
  /// other write of this part. They do not change what read() returns.
  static std::vector<std::string> cleanup_sets(const snapshot& now, shard_id owner, std::size_t bytes_max = reference_piece_bytes);

  const reference_version& version() const noexcept { return version_; }
  /// Returns the rows that have changed since the version with this number. If `only` is set, rows of other contexts are left out.
  reference_delta changes_since(std::uint64_t number, std::optional<stored_id> only = {}) const;
  /// Returns about `bytes_max` of changes_since(number), but at least one row if any is left. The piece begins at `from`, if that is set.
  reference_piece piece_since(std::uint64_t number, std::optional<reference_position> from, std::size_t bytes_max) const;

  /// Called by the shard that owns these reference data. Creates a new version if `rows` differ from the current rows, or if another shard
  /// has reported a higher version (`seen`). `is_whole` says that `rows` are all rows of the shard. Returns the changes, or nullopt if no
  /// new version was created.
  std::optional<reference_delta> revise(std::vector<reference_delta::entry> rows, bool is_whole, reference_version seen = {});
  /// Called by a shard that has a copy. Advances the copy to the delta's version, and returns the changes. If the result would not have the
  /// hash of that version, the delta is based on different rows than this copy has; the function then changes nothing and returns nullopt.
  std::optional<reference_delta> accept(reference_delta delta);

 private:
  using row_name = std::pair<stored_id, std::uint64_t>;
  struct content {
    std::uint64_t changed_in = 0;
    std::string key, row;
  };

  const content& content_of(const reference_delta::entry& e) const;
  void add_removals(std::vector<reference_delta::entry>& all_rows, std::uint64_t number) const;
  std::uint64_t hash_after(const std::vector<reference_delta::entry>& changed) const;
  reference_delta advance(std::vector<reference_delta::entry> changed, std::uint64_t number);
  void put(reference_delta::entry e);

  reference_version version_;
  std::map<row_name, content> rows_;
  std::set<std::pair<std::uint64_t, row_name>> by_version_;
};

/// For a restore: rebuilds each shard's copy of all reference data from the state rows of the owning shards.
void copy_reference_parts(std::span<store* const> shards, const system_declaration& system);

}  // namespace crema::storage
