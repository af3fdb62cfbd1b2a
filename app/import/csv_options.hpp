// What a user can say about the CSV files of an import (docs/reference/import.md), and the error that ends their conversion.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace crema::csv {

enum class date_order : std::uint8_t { dmy, mdy, ymd };

/// Each pair has a field's path, such as "lines.price", and what the option gives it.
using by_field = std::vector<std::pair<std::string, std::string>>;

struct options {
  std::string command;
  std::string id_column{};
  /// The columns that join a row to its items: in the main file, and in the files of items. Both have defaults.
  std::string key_column{}, item_key_column{};
  by_field item_files{}, columns{}, defaults{};
  std::string currency{}, time_zone{}, encoding = "UTF-8";
  std::optional<char> separator{}, decimal_mark{};
  std::optional<date_order> order_of_dates{};
  std::optional<int> first_year{};  ///< the earliest year that two digits can mean
};

/// what() is the whole message for the user.
struct file_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace crema::csv
