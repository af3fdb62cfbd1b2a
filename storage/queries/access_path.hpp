// The access paths of a query: a collection scan, or an index range. page_reader.cpp chooses among them.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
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
  std::size_t conditions_met = 0;         ///< how many of the query's filters every row in the range passes
  std::size_t open_fields = 0;            ///< how many of the index's fields follow the fixed leading values
  std::optional<field_ref> ordered_by{};  ///< the first field after the fixed leading values, if the keys are sorted by it
  /// If `ordered_by` is the currency of money whose amount ends the index: that amount, by which the keys are sorted next.
  std::optional<field_ref> then_by{};
  /// If not empty, these disjoint ranges replace `range`, one for each value of a filter `in`. The path then has no order.
  std::vector<key_range> branches{};

  /// Returns the path through the collection itself. Filters on the id narrow its range.
  static access_path of_rows(const resource_declaration& resource, const std::vector<row_filter>& conditions = {});
  /// Returns the access path through the index of this finder (a declared query), or nullopt if the index cannot serve the filters in
  /// `conditions`. A finder that searches inside a nested record or a list takes the first filters as its arguments.
  static std::optional<access_path> of_index(const resource_declaration& resource, const finder_declaration& finder,
                                             const std::vector<row_filter>& conditions);

  /// Returns a path with one branch for each value of `choice`, which is one of `conditions`. `finder` is null for a choice of ids. Returns
  /// nullopt if the path cannot look up these values.
  static std::optional<access_path> of_choices(const resource_declaration& resource, const finder_declaration* finder,
                                               const std::vector<row_filter>& conditions, const row_filter& choice);

  std::span<const key_range> ranges() const { return branches.empty() ? std::span(&range, 1) : std::span(branches); }
  bool is_whole_collection() const { return finder == nullptr && conditions_met == 0 && branches.empty(); }
  /// Returns the prefix of the keys in the range in which `ordered_by` and `then_by` have the values `next`. There may be fewer values.
  std::string prefix(const std::vector<scalar>& next = {}) const;
};

/// Whether the value is a string that is truncated in index keys. Long strings with the same stored prefix are adjacent in the index, but
/// not sorted.
bool is_cut_in_index(const scalar& s) noexcept;

}  // namespace crema::storage
