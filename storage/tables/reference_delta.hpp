// The rows of one shard's reference data that have changed between two versions (ADR 167). Format: docs/formats/peer-protocol.md. FROZEN.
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
    std::uint64_t changed_in = 0;  ///< the number of the owner's version that has last changed it
    std::string key{};             ///< of an aggregate that is found by key
    std::string row{};             ///< as in the table `state`; empty: it has left its collection
  };

  std::uint64_t since = 0;  ///< the number of the older version
  reference_version version{};
  std::vector<entry> entries{};

  /// Whether it has all rows of its owner, so that any other row of that owner is gone.
  bool is_whole() const noexcept { return since == 0; }

  std::string encode() const;
  /// Throws decode_error.
  static reference_delta decode(std::string_view bytes);
};

/// The index of a context, and the number of one of its aggregates.
using reference_address = std::pair<std::uint16_t, std::uint64_t>;

/// Reads all reference data that this shard owns from its states. The entries have no version yet. Throws storage_error or decode_error.
std::vector<reference_delta::entry> read_reference_rows(const snapshot& now, const system_declaration& system, const type_catalog& types);
/// The same for these aggregates only, which are sorted. One that is not in its collection has an empty row.
std::vector<reference_delta::entry> read_reference_rows(const snapshot& now, const system_declaration& system, const type_catalog& types,
                                                        std::span<const reference_address> wanted);

/// The context with this id, if `system` declares it as reference data; else null.
const context_declaration* reference_context(const system_declaration& system, stored_id id) noexcept;

}  // namespace crema::storage
