// Reads the lines of an import (docs/import.md): {"command": "import_order", "id": 17, "fields": {…}}. The node, `crema import` and the
// simulation use the same functions, so they agree on which lines are valid. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>
#include "core/ports/command_port.hpp"

namespace crema {

/// The largest batch, and so the longest line, with its line feed.
inline constexpr std::size_t import_batch_bytes_max = std::size_t{1} << 20U;
/// The highest number of a line or of an aggregate. Every JSON parser reads it exactly, and a context can still allocate after it.
inline constexpr std::uint64_t import_number_max = 999'999'999'999'999;

/// Removes the first line from `text`, and returns it without its line ending and the blanks around it. An empty line has a number, but no
/// command.
std::string_view take_import_line(std::string_view& text) noexcept;

/// Returns a request with its context, id and validated command, or a rejection that names the field and the fix. A line may have a command
/// that is for import only, or a command that a client could send to the same address over HTTP or by key.
result<command_request> read_import_line(const system_declaration& system, std::string_view text);

/// The rejection's detail. It begins with the field, if it does not name that field itself.
std::string reason_of(const rejection& why);

}  // namespace crema
