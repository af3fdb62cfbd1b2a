// How the stored rows of one collection differ from those that the journal produces now.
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
    std::string change;  ///< "points: 1 -> 18". It has no value of a personal or hidden field
  };

  std::uint64_t compared = 0, differing = 0;
  std::uint64_t not_outdated = 0;                 ///< differing states that have their context's version, so that no refold changes them
  std::map<std::string, std::uint64_t> by_field;  ///< rows that differ in it
  std::vector<example> examples;
  std::uint64_t errors = 0;  ///< rows that could not be computed
  std::string first_error;

  std::uint64_t total() const noexcept { return differing + errors; }
  /// Counts the row as differing unless both are equal. An empty value: the collection has no such row.
  void add(std::uint64_t id, const value& stored, const value& computed);
  void add(std::uint64_t id, std::string change);
  void add_error(std::string error);
};

}  // namespace crema::storage
