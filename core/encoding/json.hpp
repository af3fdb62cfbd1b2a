// JSON: between text and documents, and the JSON form of records and times, for the edge only. json.cpp writes, json_read.cpp reads.
//
// Only these files call the library's parse() and dump(), to save compile time. Pure and thread-safe.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <crema/record.hpp>
#include <crema/result.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/parsed_json.hpp"

namespace crema {

/// Parse JSON written by a program. On invalid input, the document is_discarded(), or the library's parse_error is thrown.
nlohmann::json json_or_discarded(std::string_view text);
nlohmann::json json_or_throw(std::string_view text);

/// On one line, or indented by `indent` spaces. Bytes that are not UTF-8 become U+FFFD.
std::string dump_json(const nlohmann::json& document, int indent = -1);
/// On one line, with non-ASCII characters escaped.
std::string dump_ascii_json(const nlohmann::json& document);

/// 0000-01-01T00:00:00.000Z … 9999-12-31T23:59:59.999Z: the range of four-digit years. Input outside it is rejected. A stored time outside
/// it (only in corrupt data) is clamped on output.
inline constexpr std::int64_t first_timestamp_ms = -62167219200000, last_timestamp_ms = 253402300799999;

/// The UTC suffix of a formatted time: "Z" as in RFC 3339, or Spring's "+0000". Input may use either.
enum class time_format : std::uint8_t { rfc3339, spring };

class system_declaration;
/// The format of the times in a system's rows, events and errors.
time_format time_format_of(const system_declaration& system) noexcept;

/// "2021-02-25T04:28:24.716Z" (UTC, milliseconds).
std::string to_iso_text(timestamp t, time_format form = time_format::rfc3339);
/// "20210119130159" (UTC): the time of an event in a Spring-compatible system.
std::string to_compact_text(timestamp t);
/// Reads what to_iso_text writes, also with a ±hh:mm offset, or without milliseconds. False if it is not such a text.
bool parse_iso_text(std::string_view text, timestamp& out);

/// Appends a JSON string, quoted and escaped. `text` is UTF-8.
void append_json_text(std::string& out, std::string_view text);

/// A field's value as plain text: "Made", "2021-05-05", "2.5"; JSON for a record or a list; empty where it is null.
std::string to_text(const field_spec& f, const void* object);

/// A value of the field `f` as JSON text.
std::string to_json_text(const field_spec& f, const scalar& s, time_format times = time_format::rfc3339);
/// A record or a list with its hidden parts, for a copy that the node reads back.
std::string to_stored_json(const nested& value);
/// Reads such a text into the field `f` of `object`, and checks no limits. Throws std::invalid_argument if it is of another type.
void set_from_stored_json(const field_spec& f, void* object, std::string_view text);

/// Appends `"orderId":1,"status":"Made"` — the visible fields in order, without braces; nothing for a type without fields.
void append_json_fields(std::string& out, const record_type& type, const void* object, time_format times = time_format::rfc3339);
/// If `is_first` is false, the fields follow other members.
void append_json_fields(text_appender& out, const record_type& type, const void* object, time_format times, bool is_first);

/// Reads and validates a record from a JSON object. Wrong types are rejected as malformed. Unknown fields (with a suggestion), violated
/// limits and missing required fields are rejected as invalid. A number may be sent as a string. A rejection names a nested field by its
/// path, "lines[2].qty". Omitted parts of a nested value get their defaults. `ignored` lists members to skip, such as the status that
/// selected a PATCH's command. `shown` is the aggregate as the client sees it. The client may send back its read-only fields: nulls are
/// ignored, and other values are returned in `as_read`.
result<std::pair<value, as_read>> read_record(const record_type& type, const record_type& shown, const json_node& object,
                                              std::span<const std::string_view> ignored);
/// The same for an object that a program has made.
result<value> read_record(const record_type& type, const nlohmann::json& object);

/// Sanitizes and validates a command that a program has filled in, as read_record() would. A field that is not required, and has its
/// default, counts as left out. Hidden fields are not checked.
result<value> validated(value command);

/// Reads what append_json_fields() wrote, and checks no limits. Rejects, by its path, a field that is unknown, missing or of another type.
result<value> read_answered_row(const record_type& type, const json_node& object);

/// Parses a query parameter or other text as a value of field `f`. The result may view `text`. Checks the syntax and the limits of a key
/// (maximum length, no control characters), not the field's other limits: a search for a value that cannot be there finds nothing.
result<scalar> from_text(const field_spec& f, std::string_view text);

/// JSON Schema (2020-12) of the record's visible fields, and of one field.
nlohmann::json json_schema(const record_type& type);
nlohmann::json json_schema(const field_spec& f);

}  // namespace crema
