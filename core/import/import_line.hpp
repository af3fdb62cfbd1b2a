// Parses the lines of an import file (reference/import.md), such as {"command": "import_order", "id": 17, "fields": {…}}. The node, `crema
// import` and the simulation all use these pure functions, so they agree on which lines are valid.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/import/line_id.hpp"
#include "core/ports/command_port.hpp"

namespace crema {

/// The maximum size of a batch of lines. It also limits the length of one line, including its line feed.
inline constexpr std::size_t import_batch_bytes_max = std::size_t{1} << 20U;
/// The highest line number, and the highest aggregate id, in an import. Every JSON parser reads this number exactly, and a context can
/// still allocate ids above it.
inline constexpr std::uint64_t import_number_max = 999'999'999'999'999;

/// Removes the first line from `text`, and returns it without its line ending, a byte order mark and surrounding blanks. An empty line
/// counts for line numbers, but has no command.
std::string_view take_import_line(std::string_view& text) noexcept;

/// Parses a line into a request with its context, id and validated command. On failure, the rejection names the field and says how to fix
/// it. A line may contain a command that is declared for import only, or a command that a client could send to the same aggregate over HTTP
/// or by key.
result<command_request> read_import_line(const system_declaration& system, std::string_view text);

/// Like read_import_line(), and completes the request as an operator's, with the line's idempotency key and trace.
result<command_request> request_of_line(const system_declaration& system, line_id id, std::string_view text);

/// Returns the context and the type of a command that can be imported, or a rejection that says why it cannot.
result<std::pair<const context_declaration*, const record_type*>> importable_named(const system_declaration& system, std::string_view name);
/// The names of all commands that can be imported.
std::vector<std::string_view> importable_commands(const system_declaration& system);
/// Whether a line with this command may leave out the id of its aggregate.
bool needs_no_id(const context_declaration& c, const record_type& command);

/// Compares the checksum of a line with that of the line that was imported under its number. Only without a rejection may it be skipped.
std::optional<rejection> difference_from_imported(std::uint64_t imported_checksum, std::uint64_t checksum);

/// The rejection's detail, prefixed with the name of the field unless the detail already contains that name.
std::string reason_of(const rejection& why);

}  // namespace crema
