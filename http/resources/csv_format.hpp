// Rows as CSV (RFC 4180) that a spreadsheet reads correctly with its default options. docs/http.md has the rules.
#pragma once

#include <string>

#include "core/json.hpp"
#include "core/stored.hpp"

namespace crema::http {

struct csv_format {
  std::string time_zone = "UTC";
  time_format times = time_format::basic;  ///< rfc3339: exact and in UTC, for programs

  /// The first line: `id,productName,price.amount,price.currency`
  static void append_names(std::string& out, const record_type& type);
  void append_row(std::string& out, const stored_row& row) const;
};

}  // namespace crema::http
