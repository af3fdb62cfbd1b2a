// The access paths of a query: a collection scan, or an index range. page_reader.cpp chooses among them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema::storage {

/// A range of keys in a collection or an index. The last 8 bytes of each key are the id of a row.
struct key_range {
  std::string first, end;         ///< the half-open range [first, end)
  std::vector<scalar> leading{};  ///< the values with which all keys in the range begin; they point into the query's filters
};

/// One way to read the rows of a query. Its range contains every row that passes the query's filters, and may contain other rows.
struct access_path {
  const resource_declaration* resource = nullptr;
  const finder_declaration* finder = nullptr;  ///< the index to scan; null for a scan of the collection
  key_range range{};
  std::size_t conditions_met = 0;           ///< how many of the query's filters every row in the range passes
  std::size_t open_fields = 0;              ///< how many of the index's fields follow the fixed leading values
  std::optional<std::size_t> ordered_by{};  ///< the first field after the fixed leading values, if the keys are sorted by it

  static access_path of_rows(const resource_declaration& resource);
  /// Returns the access path through the index of this finder (a declared query), or nullopt if the index cannot serve the filters in
  /// `conditions`. A finder that searches inside a nested record or a list takes the first filters as its arguments.
  static std::optional<access_path> of_index(const resource_declaration& resource, const finder_declaration& finder,
                                             const std::vector<row_filter>& conditions);

  /// Returns the prefix of all keys in the range. The second overload returns the prefix of only those keys in which the field `ordered_by`
  /// has the value `next`.
  std::string prefix() const;
  std::string prefix(const scalar& next) const;
};

/// Whether the value is a string that is truncated in index keys. Long strings with the same stored prefix are adjacent in the index, but
/// not sorted.
bool is_cut_in_index(const scalar& s) noexcept;

}  // namespace crema::storage
