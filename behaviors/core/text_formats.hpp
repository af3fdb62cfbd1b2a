// Texts that people spell in several ways are stored in one, the canonical spelling: "+82 10-1234-5678" is "01012345678". The rules are
// pure and know neither numbering plans nor time zones, so config/text_formats.hpp supplies that knowledge. Any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "behaviors/core/result.hpp"
#include "behaviors/core/value.hpp"

namespace crema {

struct text_formats {
  std::string country;  ///< of phone numbers without a country code: "KR". Empty: they stay as they are sent
  /// The canonical spelling. The detail of a refusal goes on after "must ". Empty: every text stays as it is.
  std::function<result<std::string>(text_format, std::string_view)> parse;

  /// Nothing: the value is canonical already, or cannot be parsed.
  std::optional<std::string> respelled(const field_spec& f, const scalar& s) const;
  /// Equal, or two spellings of one text.
  bool same(const field_spec& f, const scalar& a, const scalar& b) const;
  /// The command with each text in its canonical spelling. Invalid, with the field, where one cannot be parsed.
  result<value> canonical(value command) const;
};

}  // namespace crema
