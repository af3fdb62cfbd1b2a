// The number of the last purge that the files of a directory have had: of a store, a backup, or data that were set aside. 0: none.
#pragma once

#include <fstream>

#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/logged/purger.hpp"

namespace crema::storage {

inline std::uint64_t read_purge_mark(const std::filesystem::path& directory) {
  std::uint64_t number = 0;
  std::ifstream(directory / purged_file_name) >> number;
  return number;
}

inline void write_purge_mark(const std::filesystem::path& directory, std::uint64_t number) {
  if (number > 0) replace_file(directory / purged_file_name, std::to_string(number) + "\n");
}

}  // namespace crema::storage
