#pragma once

#include <compare>
#include <cstdint>

namespace crema::storage {

/// A version of the reference data that one shard owns. A higher version replaces a lower version. A shard that has lost commits may use a
/// number twice; the hashes then tell the two versions apart.
struct reference_version {
  std::uint64_t number = 0;  ///< 0 if the shard has never had a row
  std::uint64_t hash = 0;    ///< the sum of the hashes of the rows, so a change updates it without reading the other rows
  friend auto operator<=>(const reference_version&, const reference_version&) = default;
};

}  // namespace crema::storage
