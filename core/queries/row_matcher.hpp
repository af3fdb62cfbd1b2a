// Evaluates the filters of a query on rows. Storage, the merging of shards and totals all use it, so that they agree. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema {

/// One item of a list in a row.
struct chosen_item {
  const field_spec* list = nullptr;
  const void* holder = nullptr;  ///< the object to pass to get() of the item's description
};

/// A row matches if it passes all filters. The filters inside one list must all hold for the same item. Otherwise the amount of one item
/// could be compared under the currency of another.
class row_matcher {
 public:
  row_matcher(const record_type& row, std::span<const row_filter> filters);

  /// In a list that has an item in `chosen`, only that item is tested.
  bool matches(std::uint64_t id, const void* row, std::span<const chosen_item> chosen = {}) const;
  bool matches(const stored_row& r) const { return matches(r.id, r.row.data()); }

 private:
  /// The filters on one value, and on the values inside it. The only part of a list stands for its items.
  struct filtered_value {
    const field_spec* field = nullptr;
    std::vector<row_filter> filters{};
    std::vector<filtered_value> parts{};

    /// `holder` is null if the enclosing record is null.
    bool passes(const void* holder, std::span<const chosen_item> chosen) const;
  };

  std::vector<row_filter> of_id_;
  std::vector<filtered_value> fields_;
};

/// Returns the filter with its texts in the form in which the field stores them, such as an address in lower case.
row_filter canonical_filter(row_filter filter, const record_type& row, const text_formats& formats);

}  // namespace crema
