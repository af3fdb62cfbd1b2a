#include <crema/not_blank.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace crema {

namespace {

// The characters that Unicode calls white space, and the two spaces without width.
constexpr auto spaces = std::to_array<std::string_view>(
    {" ",      "\t",     "\n",     "\r",     "\u0085", "\u00A0", "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005",
     "\u2006", "\u2007", "\u2008", "\u2009", "\u200A", "\u200B", "\u2028", "\u2029", "\u202F", "\u205F", "\u3000", "\uFEFF"});

// Nothing, or a text with a visible character and without control characters other than tabs and line ends. The line separators U+2028 and
// U+2029 are left to \s, because a generator of clients writes them into its source code unescaped.
constexpr std::string_view pattern = R"(^([^\u0000-\u0008\u000B\u000C\u000E-\u001F]*[^\s\u0000-\u001F\u0085\u200B\uFEFF])"
                                     R"([^\u0000-\u0008\u000B\u000C\u000E-\u001F]*)?$)";

bool is_blank(std::string_view text) {
  while (!text.empty()) {
    const auto space = std::ranges::find_if(spaces, [&](std::string_view one) { return text.starts_with(one); });
    if (space == spaces.end()) return false;
    text.remove_prefix(space->size());
  }
  return true;
}

std::optional<std::string> unless_blank(std::string_view sent) {
  return !sent.empty() && is_blank(sent) ? std::nullopt : std::optional<std::string>(sent);
}

}  // namespace

field_spec not_blank(field_spec text_field) { return std::move(text_field).sanitized_by(unless_blank, "not consist of spaces", pattern); }

}  // namespace crema
