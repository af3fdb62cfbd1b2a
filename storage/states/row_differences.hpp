// Collects the differences between the stored rows of one collection and the rows that the current code computes from the journal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <crema/record.hpp>

namespace crema::storage {

struct row_differences {
  static constexpr std::size_t examples_max = 5;
  struct example {
    std::uint64_t id = 0;
    std::string change;  ///< such as "points: 1 -> 18"; the values of personal and hidden fields are omitted
  };

  std::uint64_t compared = 0, differing = 0;
  /// How many of the differing states are already marked with their context's current version. A node rebuilds only states of other
  /// versions, so it would not correct these.
  std::uint64_t not_outdated = 0;
  std::map<std::string, std::uint64_t> by_field;  ///< for each field, how many rows differ in it
  std::vector<example> examples;
  std::uint64_t errors = 0;  ///< rows that could not be computed
  std::string first_error;

  std::uint64_t total() const noexcept { return differing + errors; }
  /// Compares two rows, and counts a difference unless they are equal. An empty value means that the collection has no such row.
  void add(std::uint64_t id, const value& stored, const value& computed);
  void add(std::uint64_t id, std::string change);
  void add_error(std::string error);
};

}  // namespace crema::storage
