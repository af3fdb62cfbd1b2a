// Private files in $TMPDIR or /var/tmp. They have no names, so a crash leaves nothing behind. All functions throw file_error.
#pragma once

#include <cstdint>
#include <fstream>
#include <string>
#include <string_view>

#include "app/import/csv_options.hpp"

namespace crema::csv {

/// For sequential use. A failure of the disk only sets the stream's state.
std::fstream open_temporary_stream();
/// The error for a temporary file that cannot be written or read.
file_error temporary_file_failure();

/// For random access, with one system call for each operation.
class temporary_file {
 public:
  temporary_file();
  ~temporary_file();
  temporary_file(const temporary_file&) = delete;
  temporary_file& operator=(const temporary_file&) = delete;

  /// Bytes that were never written are zeros.
  std::string read(std::uint64_t position, std::size_t bytes) const;
  void write(std::uint64_t position, std::string_view bytes) const;

 private:
  const int descriptor_;
};

}  // namespace crema::csv
