// The rows of reference data that live in one shard. Every shard stores the part of every shard, also its own (ADR 105).
// Format: docs/formats/tables.md. FROZEN.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// By the state of their context.
using reference_tables = std::map<const record_type*, std::vector<reference_row>>;

struct reference_part {
  /// The higher one replaces the lower one. A shard that has lost commits may use a number twice; then the hashes differ.
  struct version_type {
    std::uint64_t number = 0, hash = 0;
    friend auto operator<=>(const version_type&, const version_type&) = default;
  };

  version_type version;  ///< zero: the shard has never had a row
  std::string rows;      ///< as read_reference_rows() returns them

  static reference_part of(std::uint64_t number, std::string rows);
  static reference_part read(const snapshot& now, shard_id owner);
  /// In the table `meta`.
  static std::string key(shard_id owner);
  std::string encode() const;
};

/// Encodes the reference rows that this shard owns. Empty if there are none.
std::string read_reference_rows(const snapshot& now, const system_declaration& system);
/// Skips contexts that `system` does not declare as reference data. Throws decode_error.
void add_reference_rows(reference_tables& to, std::string_view rows, const system_declaration& system);
/// Those of one context. Throws decode_error.
std::vector<stored_row> reference_rows_of(const context_declaration& context, std::string_view rows);
/// Whether another version of the context has produced one of them.
bool has_outdated_rows(const context_declaration& context, std::string_view rows);
/// For a restore: gives each shard the parts of all.
void copy_reference_parts(std::span<store* const> shards, const system_declaration& system);

}  // namespace crema::storage
