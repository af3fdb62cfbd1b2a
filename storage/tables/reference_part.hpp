// The rows of reference data that live in one shard. Every shard stores the part of every shard, also its own (ADR 105).
//
// Each row carries the number of the version that has last changed it, and a removed row stays as an empty one. So any holder of a part can
// name the changes since any older version, in time proportional to those changes (ADR 167).
//
// Not thread-safe. Format: docs/formats/tables.md. FROZEN.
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
#include "storage/tables/reference_delta.hpp"

namespace crema::storage {

class reference_part {
 public:
  /// The copy of the part of `owner`. Throws storage_error or decode_error, like the next two.
  static reference_part read(const snapshot& now, shard_id owner);
  /// Only the number of its version.
  static std::uint64_t read_version_number(const snapshot& now, shard_id owner);
  /// Only the rows of one context.
  static std::vector<stored_row> read_rows(const snapshot& now, shard_id owner, const context_declaration& context);
  /// Adds the writes that store a result of revise() or accept() to a write set.
  static void write(wire::writer& changes, shard_id owner, const reference_delta& changed);

  const reference_version& version() const noexcept { return version_; }
  /// With `only`, the rows of other contexts are left out.
  reference_delta changes_since(std::uint64_t number, std::optional<stored_id> only = {}) const;

  /// For the owner: makes a new version if `rows` differ from the part, or if `seen` is higher than the part's version. `is_whole`: there
  /// are no other rows. Returns what has changed, or nothing if there is no new version.
  std::optional<reference_delta> revise(std::vector<reference_delta::entry> rows, bool is_whole, reference_version seen = {});
  /// For a copy: advances to the delta's version, and returns what has changed. Returns nothing, and changes nothing, if the result would
  /// not have the hash of that version: the delta then continues from other rows than these.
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

/// For a restore: replaces the copies in each shard by the rows that the shards own.
void copy_reference_parts(std::span<store* const> shards, const system_declaration& system);

}  // namespace crema::storage
