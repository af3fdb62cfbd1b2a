#pragma once

#include <cstdint>

#include <crema/record.hpp>

namespace crema::actors {

/// The contents of an aggregate's state row.
struct aggregate_state {
  value fields;  ///< empty if the state is not loaded
  std::uint64_t version = 0;
  std::uint64_t last_sequence = 0;  ///< the sequence of the last record that wrote the row
  timestamp created;                ///< when the aggregate was created (see stored_row::created)
  bool archived = false;

  bool exists() const noexcept { return version > 0 && !archived; }
  /// Whether both states point to the very same object for their fields. This compares identity, not contents: two states that were
  /// computed separately count as different, even if their fields are equal.
  bool is_same(const aggregate_state& other) const noexcept { return fields.data() == other.fields.data(); }
};

}  // namespace crema::actors
