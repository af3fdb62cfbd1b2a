// Reads the rows of a CSV file, in bounded memory.
#pragma once

#include <iconv.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace crema::csv {

struct row {
  std::uint64_t line = 0;  ///< the line on which the row begins, from 1
  std::vector<std::string> cells;
};

/// Returns the beginning of a message, such as "orders.csv:17: ".
std::string place_in(const std::filesystem::path& file, std::uint64_t line);

/// All functions throw file_error.
class reader {
 public:
  static constexpr std::size_t row_bytes_max = std::size_t{16} << 20U, cells_max = 16'384;

  reader(std::filesystem::path file, std::string encoding, char separator);

  /// Returns false at the end of the file. Skips empty lines, and the blanks around a cell that are not inside its quotes.
  bool next(row& into);
  std::uint64_t bytes_read() const noexcept { return bytes_read_; }

 private:
  /// Returns whether the row has more cells.
  bool read_cell(std::string& cell, std::size_t bytes_left);
  void check_quotes(std::string_view written, std::string_view cell, std::uint64_t line, std::size_t column) const;
  void count_lines(std::string_view text) noexcept;
  void refill();

  const std::filesystem::path file_;
  const std::string encoding_;
  std::ifstream in_;
  std::unique_ptr<void, int (*)(iconv_t)> converter_;
  const std::unique_ptr<void, void (*)(void*)> parser_;
  std::string encoded_;    // bytes of the file that are not converted yet
  std::string converted_;  // UTF-8
  std::string_view rest_;  // the part of converted_ that is not parsed yet
  std::string written_;    // the current cell as it stands in the file
  std::uint64_t line_ = 1, bytes_read_ = 0;
  bool follows_cr_ = false;
};

}  // namespace crema::csv
