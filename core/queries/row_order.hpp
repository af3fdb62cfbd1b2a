// The order of a list, and positions in it. Storage, the merge of shards and cursors all compare by this. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/encoding/codec.hpp"
#include "core/queries/stored.hpp"

namespace crema {

/// A total order: the sort keys, and then the row's number in the direction of the last key. Null is less than any value.
class row_order {
 public:
  /// No keys: by creation.
  explicit row_order(const std::vector<sort_key>& sort);

  /// The last one is the number.
  const std::vector<sort_key>& keys() const noexcept { return keys_; }
  bool is_by_creation() const noexcept { return keys_.front().by_creation; }
  /// By number alone, in the same direction.
  row_order by_number() const { return row_order({keys_.back()}); }
  row_order reversed() const;

  page_position before(const stored_row& row) const;
  page_position behind(const stored_row& row) const;
  /// Whether the position has a possible value for each key. The comparisons require that.
  bool fits(const page_position& at, const record_type& row) const;

  bool operator()(const stored_row& a, const stored_row& b) const;
  bool operator()(const page_position& a, const page_position& b) const;
  bool operator()(const page_position& a, const stored_row& b) const;

  /// Sets `begin` and `end` from the rows and `stopped_at`. An empty page begins at the requested position.
  void set_bounds(page& found, const page_request& request) const;

 private:
  std::vector<sort_key> keys_;
};

/// The order of one shard's part. In a list by creation, a position without a time continues by number.
row_order order_in_shard(const page_request& request);
/// Cuts the requested page from matching rows in memory.
page cut_page(std::vector<stored_row> rows, const page_request& request);
rejection foreign_cursor();
rejection offset_too_high(std::uint64_t sort_rows_max);

// The encoding for cursors and peer messages: docs/formats/peer-protocol.md. Reading throws decode_error.
void put_scalar(std::string& out, const scalar& s);
scalar read_scalar(wire::reader& in);
void put_positions(std::string& out, const std::vector<page_position>& positions);
std::vector<page_position> read_positions(wire::reader& in);

}  // namespace crema
