// Hash aggregation: adds rows to their groups, and merges the groups that several scans have computed. A shard uses one table for each
// piece of its scan, and the node that serves the request uses one for the result. Pure; one thread at a time.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/encoding/wire.hpp"
#include "core/queries/row_matcher.hpp"
#include "core/values/local_times.hpp"

namespace crema {

/// Returns a `malformed` rejection if the grouping cannot be computed for these rows, or would give a misleading result.
std::optional<rejection> check_grouping(const record_type& row, const grouping& by);
/// The name of a column in a query and in its result, such as "month(orderDate)" or "sum(lines.amount)".
std::string column_name(const record_type& row, const group_key& key);
std::string column_name(const record_type& row, const total_spec& total);
/// Whether the total is an amount of money, which has a currency in its group's key.
bool is_money_total(const record_type& row, const total_spec& total);
/// Adds `more` to `into`. Both are partial results of `total`.
void merge_total(const total_spec& total, partial_total& into, const partial_total& more);

class group_table {
 public:
  /// `by` must pass check_grouping(), and outlive the table. `filters` select the items of a list, if the grouping is over items.
  group_table(const record_type& row, const grouping& by, std::span<const row_filter> filters = {});

  /// Adds a row that has passed the filters. Only the fields that the grouping and the filters name need to be decoded.
  void add(std::uint64_t id, const void* row);
  void merge(const partial_group& more);

  std::size_t size() const noexcept { return groups_.size(); }
  /// An estimate of the size of the groups in a message, and in memory.
  std::uint64_t encoded_bytes() const noexcept;
  std::uint64_t memory_bytes() const noexcept;
  std::vector<partial_group> take() &&;

 private:
  /// Reads one value of the current row or item.
  struct value_reader {
    std::size_t lists = 0;                   ///< how many lists are on the way. The steps begin at the item of the last one
    std::vector<const field_spec*> steps{};  ///< empty for the id
    const field_spec* field = nullptr;
    bool is_plain = false;  ///< a field of the row itself, whose value needs no conversion
  };

  struct key_hash {
    using is_transparent = void;
    using is_avalanching = void;
    std::size_t operator()(std::string_view key) const noexcept;
  };

  value_reader reader_of(const field_ref& at) const;
  scalar read(const value_reader& reader, std::uint64_t id, const void* row) const;
  void add_items(std::uint64_t id, const void* row, std::size_t step, const void* holder);
  void add_current(std::uint64_t id, const void* row);
  void append_key(const group_key& key, const field_spec& f, const scalar& s);
  void append_currencies(std::uint64_t id, const void* row);
  partial_group& group_with(std::string_view key);
  void keep_extreme(total_function is, partial_total& total, const scalar& s);

  const record_type& row_;
  const grouping& by_;
  std::vector<value_reader> key_readers_, total_readers_;
  std::vector<const field_spec*> steps_to_items_;  ///< ends with the innermost list; empty if rows are grouped
  std::vector<std::size_t> money_totals_;          ///< the positions of the totals that have a currency
  std::optional<row_matcher> item_matcher_;
  std::vector<partial_group> groups_;
  boost::unordered_flat_map<std::string, std::size_t, key_hash, std::equal_to<>> positions_;
  std::uint64_t text_bytes_ = 0;  ///< of all keys, minima and maxima
  local_times local_;
  // The remaining members describe the current row or item. They are members so that their memory is reused.
  std::vector<chosen_item> chosen_;
  wire::writer key_;
};

}  // namespace crema
