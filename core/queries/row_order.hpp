// Defines the order of the rows in a list, and positions within that order. Storage, the merging of shards' results and cursors all use
// these pure functions, so that they agree.
#pragma once

#include <string>
#include <vector>

#include "core/encoding/codec.hpp"
#include "core/queries/stored.hpp"

namespace crema {

/// A total order: the sort keys, and then the row's id in the direction of the last key. Null is less than any value.
class row_order {
 public:
  /// If `sort` is empty, the rows are ordered by creation time.
  explicit row_order(const std::vector<sort_key>& sort);

  /// The sort keys. The last key is always the id.
  const std::vector<sort_key>& keys() const noexcept { return keys_; }
  bool is_by_creation() const noexcept { return keys_.front().by_creation; }
  /// The order by id alone, in the direction of this order's last key.
  row_order by_id() const { return row_order({keys_.back()}); }
  row_order reversed() const;

  page_position before(const stored_row& row) const;
  page_position behind(const stored_row& row) const;
  /// Whether the position has a value of the right type for each sort key. The comparison operators require that.
  bool fits(const page_position& at, const record_type& row) const;

  bool operator()(const stored_row& a, const stored_row& b) const;
  bool operator()(const page_position& a, const page_position& b) const;
  bool operator()(const page_position& a, const stored_row& b) const;

  /// Appends bytes that sort like the row. They end with the row's id, so no two rows have the same bytes.
  void append_key(const stored_row& row, wire::writer& out) const;
  /// An abbreviation of the first sort key: a row with a lower abbreviation comes first. It is much cheaper than append_key().
  std::uint64_t abbreviation_of(const stored_row& row) const;

  /// Sets the page's `begin` and `end` from its rows and its `stopped_at`. An empty page begins at the requested position.
  void set_bounds(page& found, const page_request& request) const;

 private:
  std::vector<sort_key> keys_;
};

/// The order in which one shard returns its rows. If the list is sorted by creation time, but the position to continue from has no time,
/// the rows are ordered by id.
row_order order_in_shard(const page_request& request);

/// Counts the bytes of the rows on a page; see page_request::bytes_max.
class page_budget {
 public:
  explicit page_budget(const page_request& request) : bytes_max_(request.bytes_max) {}
  /// Counts a row that was added to the page. Returns whether another row may follow.
  bool add(const stored_row& row);
  bool is_spent() const noexcept { return used_ > bytes_max_; }

 private:
  std::uint64_t bytes_max_, used_ = 0;
};

/// Groups matching rows that are in memory. The request must have `totals`.
std::vector<partial_group> groups_of(const record_type& row, const std::vector<stored_row>& rows, const page_request& request);
/// Sorts matching rows that are in memory, and returns the requested page of them, or their groups.
page select_page(std::vector<stored_row> rows, const page_request& request);
/// The rejection for a cursor that was issued for a different list.
rejection cursor_mismatch();
rejection offset_too_high(std::uint64_t sort_rows_max);

// The encoding for cursors and peer messages: docs/internals/formats/peer-protocol.md. Reading throws decode_error.
void put_scalar(wire::writer& out, const scalar& s);
void put_scalar(std::string& out, const scalar& s);
scalar read_scalar(wire::reader& in);
void put_positions(std::string& out, const std::vector<page_position>& positions);
std::vector<page_position> read_positions(wire::reader& in);

}  // namespace crema
