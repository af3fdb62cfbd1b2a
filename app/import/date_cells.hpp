// Reads dates and times as spreadsheets and SQL tools write them in English, German and Korean. Pure and thread-safe.
//
// An ambiguous cell gets a rejection of the kind `conflict`. A rejection's detail is the rest of a sentence about the cell.
#pragma once

#include <array>
#include <bitset>
#include <optional>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/result.hpp>
#include "app/import/csv_options.hpp"

namespace crema::csv {

/// What is known of a file's dates.
struct date_conventions {
  std::optional<date_order> given_order{};
  std::optional<int> first_year{};
  std::string time_zone{};  ///< empty if it is unknown
  /// The orders in which the dates of the file are valid, by date_order: for dates without dots, and for dates with dots. No common
  /// locale writes the month first with dots. A date that contradicts the earlier ones changes nothing here, and is reported later.
  std::array<std::bitset<3>, 2> possible_orders{0b111, 0b101};

  void learn_from(std::string_view cell);
};

/// Returns a text such as "1996-07-04". The cell may also have the time 00:00.
result<std::string> read_date(std::string_view cell, const date_conventions& file);

struct instant {
  std::string text;        ///< as in a request
  bool uses_zone = false;  ///< whether the cell has no offset, and was read in date_conventions::time_zone
};
/// A date without a time means the beginning of that day.
result<instant> read_instant(std::string_view cell, const date_conventions& file);

}  // namespace crema::csv
