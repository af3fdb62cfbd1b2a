// The changes between two versions of one shard's reference data: the aggregates that are copied to every shard, so that any command may
// read them (ADR 167). Format: docs/internals/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/layout/record.hpp"
#include "storage/store.hpp"
#include "storage/tables/reference_version.hpp"

namespace crema::storage {

struct reference_delta {
  struct entry {
    stored_id context{};
    std::uint64_t id = 0;
    std::uint64_t changed_in = 0;  ///< the number of the version in which the row last changed
    std::string key{};             ///< the aggregate's key, if it has one
    std::string row{};             ///< encoded as in the table `state`; empty if the row was removed
  };

  std::uint64_t since = 0;  ///< the number of the older version
  reference_version version{};
  std::vector<entry> entries{};

  /// Whether the delta contains all rows of the shard that owns these reference data, instead of only the changed rows. If so, any row that
  /// is missing from the delta has been removed.
  bool is_whole() const noexcept { return since == 0; }

  std::string encode() const;
  /// Decodes the output of encode(). Throws decode_error.
  static reference_delta decode(std::string_view bytes);
};

/// The index of a context, and the id of one of its aggregates.
using reference_address = std::pair<std::uint16_t, std::uint64_t>;

/// Reads all reference data that this shard owns from its state rows. The entries' `changed_in` is not set yet. Throws storage_error or
/// decode_error.
std::vector<reference_delta::entry> read_reference_rows(const snapshot& now, const system_declaration& system, const type_catalog& types);
/// Reads the reference data of the aggregates in `wanted`, which must be sorted. An aggregate that is not in its collection gets an entry
/// with an empty row.
std::vector<reference_delta::entry> read_reference_rows(const snapshot& now, const system_declaration& system, const type_catalog& types,
                                                        std::span<const reference_address> wanted);

/// The context with this id, if `system` declares it as reference data; else null.
const context_declaration* reference_context(const system_declaration& system, stored_id id) noexcept;

}  // namespace crema::storage
