// Writes a text so that a spreadsheet shows it as that text, and reads it back. Pure and thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "core/base/text/text.hpp"

namespace crema {

/// Whether SQL tools write this text for null.
constexpr bool is_spelling_of_null(std::string_view text) noexcept { return text == "NULL" || text == "\\N"; }

/// Appends the content of a cell, before any quoting. `is_code` says that the text must stay a text even if it is a short number.
void append_spreadsheet_text(text_appender& out, std::string_view text, bool is_code);
/// Reverses append_spreadsheet_text(). Other writers may mean an apostrophe as it stands, so it is removed only if `is_from_export` is
/// true.
std::string from_spreadsheet_text(std::string_view cell, bool is_from_export);

}  // namespace crema
