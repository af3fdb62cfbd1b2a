#pragma once

#include <cstdint>

#include <crema/record.hpp>

namespace crema::actors {

/// The contents of an aggregate's state row.
struct aggregate_state {
  value fields;  ///< empty: not loaded
  std::uint64_t version = 0;
  std::uint64_t last_sequence = 0;  ///< of the last record that wrote the row
  timestamp created;                ///< see stored_row::created
  bool archived = false;

  bool exists() const noexcept { return version > 0 && !archived; }
  /// Whether both are the result of the same steps. Equal fields that were folded twice are not.
  bool is_same(const aggregate_state& other) const noexcept { return fields.data() == other.fields.data(); }
};

}  // namespace crema::actors
