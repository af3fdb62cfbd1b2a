// Converts a cell to the JSON value of a field. Pure and thread-safe.
//
// An ambiguous cell gets a rejection of the kind `conflict`. A rejection's detail is the rest of a sentence about the cell.
#pragma once

#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/result.hpp>
#include "app/import/date_cells.hpp"
#include "app/import/number_cells.hpp"

namespace crema::csv {

/// How one file spells its values.
struct conventions {
  decimal_marks marks{};
  date_conventions dates{};
  bool is_comma_separated = false;
  bool is_export = false;  ///< whether Crema has written the file

  void learn_from(const field_spec& f, std::string_view cell);
};

/// Returns a name in the form in which names are compared: without case, blanks, underscores, hyphens and dots.
std::string comparable(std::string_view name);

bool is_null(const field_spec& f, std::string_view cell);

struct json_value {
  std::string text;  ///< empty if the field is to be left out
  bool uses_time_zone = false;
};
/// Requires a cell that is not null, and a field that is money or has no parts. `currency` is that of the row or of the option, or empty.
result<json_value> value_of(const field_spec& f, std::string_view cell, std::string_view currency, const conventions& file);
/// The value for a null cell. Null never becomes a number, false or the first value of an enumeration. A rejection says why the field
/// cannot be null, such as "is mandatory".
result<json_value> value_of_null(const field_spec& f);

}  // namespace crema::csv
