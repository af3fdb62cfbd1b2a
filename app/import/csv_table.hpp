// A CSV file as a header and rows of the same width, however it was saved. All functions throw file_error.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "app/import/csv_options.hpp"
#include "app/import/csv_reader.hpp"

namespace crema::csv {

struct table {
  std::filesystem::path file;
  std::string encoding;
  char separator = ',';
  row header{};                ///< its last name is not empty
  std::size_t width = 0;       ///< the number of cells of each row, including the empty ones after the last name
  std::size_t rows_above = 0;  ///< the number of ignored rows above the header that are not blank

  /// Finds the separator and the header: the row among the first hundred that has the most known names. If no row has one, the header
  /// has no cells.
  static table of(const std::filesystem::path& file, const options& given, const std::function<bool(const std::string&)>& is_known);

  /// Calls `visit` for each row below the header that is not blank, with the number of bytes that have been read, until it returns false.
  /// The row has one cell for each name.
  void for_each_row(const std::function<bool(row&, std::uint64_t bytes_read)>& visit) const;
  /// Returns the beginning of a message, such as "orders.csv:17: column 'freight': ".
  std::string place(std::uint64_t line, std::size_t column) const;
};

}  // namespace crema::csv
