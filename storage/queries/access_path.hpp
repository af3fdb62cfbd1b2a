// The access paths of a query: a collection scan, or an index range. page_reader.cpp chooses among them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema::storage {

/// Keys whose last 8 bytes are the number of a row.
struct key_range {
  std::string first, end;         ///< `end` is not in it
  std::vector<scalar> leading{};  ///< the values that all of them begin with: views into the conditions
};

/// It has every row that meets the conditions, and may have others.
struct access_path {
  const resource_declaration* resource = nullptr;
  const finder_declaration* finder = nullptr;  ///< none: the rows themselves
  key_range range{};
  std::size_t conditions_met = 0;           ///< by all of its rows
  std::size_t open_fields = 0;              ///< of the finder, behind the leading ones
  std::optional<std::size_t> ordered_by{};  ///< the first of these, if the keys are in its order

  static access_path of_rows(const resource_declaration& resource);
  /// Nothing: this index cannot serve. A finder that looks inside takes the first conditions as its arguments.
  static std::optional<access_path> of_index(const resource_declaration& resource, const finder_declaration& finder,
                                             const std::vector<row_filter>& conditions);

  /// What the keys of the range begin with, and those among them that have this value of `ordered_by`.
  std::string prefix() const;
  std::string prefix(const scalar& next) const;
};

/// An index stores only a prefix of a long string. Strings that share that prefix are adjacent, but unordered.
bool is_cut_in_index(const scalar& s) noexcept;

}  // namespace crema::storage
