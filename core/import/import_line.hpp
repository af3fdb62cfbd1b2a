// Parses the lines of an import file (docs/import.md), such as {"command": "import_order", "id": 17, "fields": {…}}. The node, `crema
// import` and the simulation all use these pure functions, so they agree on which lines are valid.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>
#include "core/ports/command_port.hpp"

namespace crema {

/// The maximum size of a batch of lines. It also limits the length of one line, including its line feed.
inline constexpr std::size_t import_batch_bytes_max = std::size_t{1} << 20U;
/// The highest line number, and the highest aggregate id, in an import. Every JSON parser reads this number exactly, and a context can
/// still allocate ids above it.
inline constexpr std::uint64_t import_number_max = 999'999'999'999'999;

/// Removes the first line from `text`, and returns it without its line ending and surrounding blanks. An empty line counts for line
/// numbers, but has no command.
std::string_view take_import_line(std::string_view& text) noexcept;

/// Parses a line into a request with its context, id and validated command. On failure, the rejection names the field and says how to fix
/// it. A line may contain a command that is declared for import only, or a command that a client could send to the same aggregate over HTTP
/// or by key.
result<command_request> read_import_line(const system_declaration& system, std::string_view text);

/// The rejection's detail, prefixed with the name of the field unless the detail already contains that name.
std::string reason_of(const rejection& why);

}  // namespace crema
