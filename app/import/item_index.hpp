// Finds the rows of a file of items by their key. It is a hash table in a temporary file, so the file may have any size and any order.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/import/csv_reader.hpp"
#include "app/import/temporary_file.hpp"

namespace crema::csv {

class item_index {
 public:
  explicit item_index(std::uint64_t expected_rows);

  void add(std::string_view key, const row& item);

  struct found_items {
    std::vector<row> rows;         ///< in the order in which they were added
    std::uint64_t other_user = 0;  ///< the line of another row that has taken the same items
  };
  /// Marks the items as taken by the row in line `user`. Stops when it has more than `rows_max` rows.
  found_items take(std::string_view key, std::uint64_t user, std::size_t rows_max);
  /// Returns the first row that was not taken.
  std::optional<row> first_orphan();

 private:
  // Consecutive rows with one key are one entry: this header, the key, and the rows.
  struct entry_header {
    std::uint64_t previous = 0;  // the position of the bucket's earlier entry, or 0
    std::uint64_t user = 0, key_bytes = 0, row_bytes = 0;
  };
  void write_open_entry();
  std::uint64_t bucket_of(std::string_view key) const;
  std::pair<entry_header, std::string> entry_at(std::uint64_t position) const;

  const temporary_file file_;  // the position of each bucket's last entry, followed by the entries
  const std::uint64_t buckets_;
  std::uint64_t end_, untaken_ = 0;
  std::string open_key_, open_rows_;
};

}  // namespace crema::csv
