// Rows as CSV (RFC 4180) that a spreadsheet reads correctly with its default options. docs/reference/http.md has the rules.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "core/encoding/flat_table.hpp"
#include "core/encoding/json.hpp"
#include "core/reads/totals.hpp"

namespace crema::http {

class csv_format {
 public:
  /// Reads the parameters `items`, `decimal`, `times` and `bom` of the Accept header. Rejects an unknown list or value.
  static result<csv_format> of(const record_type& row, std::string_view accept, std::string_view time_zone);

  /// For a query that sums rows, leaves out the columns that are neither summed nor grouped by, because they are always null.
  void omit_unused(const record_type& row, const finder_declaration& sum);

  /// Appends the byte order mark and the header line, such as `id,productName,price.amount,price.currency`.
  void append_names(std::string& out) const;
  /// Appends one line for each row. If the parameter `items` names a list, appends one line for each item of that list instead.
  void append_rows(std::string& out, std::span<const stored_row> rows) const;
  /// The same for totals.
  void append_names(std::string& out, std::span<const totals_column> columns) const;
  void append_totals(std::string& out, std::span<const totals_column> columns, std::span<const totals_line> lines) const;

 private:
  class line_writer;

  flat_table table_;
  std::string time_zone_;
  bool has_local_times_ = true;  // if false, times are exact and in UTC, for programs
  bool has_decimal_comma_ = false;
  bool has_byte_order_mark_ = true;  // without it, Excel does not read the file as UTF-8
};

}  // namespace crema::http
