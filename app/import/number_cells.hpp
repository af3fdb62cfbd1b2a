// Reads numbers as spreadsheets and SQL tools write them, such as 1,234.50, 1.234,50 € or (15%). Pure and thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <crema/result.hpp>

namespace crema::csv {

/// What is known of a file's decimal mark. Only a number such as 1,234 or 1.234 needs it.
class decimal_marks {
 public:
  /// `given` is the user's choice, which also rejects numbers with the other mark.
  explicit decimal_marks(std::optional<char> given = {}) : given_(given) {}

  void learn_from(std::string_view cell);
  std::optional<char> given() const noexcept { return given_; }
  /// The mark that all cells agree on.
  std::optional<char> known() const noexcept;
  bool has_seen_comma() const noexcept { return has_comma_; }

 private:
  std::optional<char> given_;
  bool has_point_ = false, has_comma_ = false;
};

struct number {
  std::string plain;  ///< in the syntax of parse_decimal()
  std::string unit;   ///< the text around the digits, such as "%" or "EUR"
  bool has_exponent = false;
};

/// If `prefers_point` is true, 1.234 has a decimal point unless the file has a decimal comma. An ambiguous number gets a rejection of the
/// kind `conflict`. A rejection's detail is the rest of a sentence about the cell.
result<number> read_number(std::string_view cell, const decimal_marks& marks, bool prefers_point);

}  // namespace crema::csv
