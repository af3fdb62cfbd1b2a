// Parses and writes JSON, and converts records and times to and from JSON. JSON is used only in external interfaces; codec.hpp has the
// internal encoding. json.cpp implements the writing, and json_read.cpp the reading.
//
// To save compile time, only these files call the JSON library's parse() and dump(). All functions are pure and thread-safe.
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
#include "core/values/merge_patch.hpp"
#include "core/values/time_range.hpp"

namespace crema {

/// These functions parse trusted JSON. On invalid input, the first returns a document for which is_discarded() is true, and the second
/// throws the library's parse_error.
nlohmann::json json_or_discarded(std::string_view text);
nlohmann::json json_or_throw(std::string_view text);

/// Writes a document on one line, or indented by `indent` spaces. Bytes that are not UTF-8 become U+FFFD.
std::string dump_json(const nlohmann::json& document, int indent = -1);
/// Writes a document on one line, with non-ASCII characters escaped.
std::string dump_ascii_json(const nlohmann::json& document);

/// The UTC suffix of a formatted time: "Z" as in RFC 3339, or Spring's "+0000". Input may use either.
enum class time_format : std::uint8_t { rfc3339, spring };

class system_declaration;
/// The format of the times in a system's rows, events and errors.
time_format time_format_of(const system_declaration& system) noexcept;

/// Formats a time in UTC with milliseconds, such as "2021-02-25T04:28:24.716Z".
std::string to_iso_text(timestamp t, time_format form = time_format::rfc3339);
/// Formats a time in UTC like "20210119130159". A Spring-compatible system shows the time of an event in this format.
std::string to_compact_text(timestamp t);
/// Parses the format of to_iso_text(). Also accepts a ±hh:mm offset, and a time without milliseconds. Returns false if the text is invalid.
bool parse_iso_text(std::string_view text, timestamp& out);

/// Appends a JSON string, quoted and escaped. `text` is UTF-8.
void append_json_text(std::string& out, std::string_view text);

/// A field's value as plain text, such as "Made", "2021-05-05" or "2.5". A record or a list is written as JSON. Null is the empty string.
std::string to_text(const field_spec& f, const void* object);
void append_plain_text(text_appender& out, const field_spec& f, const scalar& s);
/// Appends a time without milliseconds and zone, such as "2021-02-25T04:28:24".
void append_up_to_seconds(text_appender& out, timestamp t);

/// A value of the field `f` as JSON text.
std::string to_json_text(const field_spec& f, const scalar& s, time_format times = time_format::rfc3339);
/// Writes a record or a list as JSON, including its hidden fields. Use it for JSON that the node itself reads back with
/// set_from_stored_json().
std::string to_stored_json(const nested& value);
/// Parses the output of to_stored_json() into the field `f` of `object`, without checking the field's limits. Throws std::invalid_argument
/// if the JSON does not match the field's type.
void set_from_stored_json(const field_spec& f, void* object, std::string_view text);

/// Appends the visible fields in order and without braces, such as `"orderId":1,"status":"Made"`. Appends nothing for a type without
/// fields.
void append_json_fields(std::string& out, const record_type& type, const void* object, time_format times = time_format::rfc3339);
/// Appends an object's visible fields as JSON members, without braces. If `is_first` is false, the output starts with a comma, because
/// other members precede it.
void append_json_fields(text_appender& out, const record_type& type, const void* object, time_format times, bool is_first);

/// Reads and validates a record from a client's JSON object.
///
/// A value of the wrong type is rejected as malformed. An unknown field, a violated limit and a missing required field are rejected as
/// invalid; for an unknown field, the rejection suggests a similar name. A rejection names a nested field by its path, such as
/// "lines[2].qty". A number may be sent as a string. Omitted parts of a nested value get their defaults.
///
/// `ignored` lists members to skip, such as the status that selected a PATCH's command. `shown` is the type of the aggregate as the client
/// sees it. The client may send back the aggregate's read-only fields: nulls are ignored, and other values are returned as echoed_fields.
result<std::pair<value, echoed_fields>> read_record(const record_type& type, const record_type& shown, const json_node& object,
                                                    std::span<const std::string_view> ignored);
/// Returns the fields of a command that the merge patch `object` leaves out, and whose values `state` can supply.
kept_fields fields_kept_by(const record_type& command, const record_type& state, const json_node& object);
/// Reads and validates a record from a JSON object that the program has built. Read-only fields are not accepted.
result<value> read_record(const record_type& type, const nlohmann::json& object);

/// Sanitizes and validates a command that a program has filled in, as read_record() would. An optional field that has its default value
/// counts as omitted. Hidden fields are not checked.
result<value> validated(value command);

/// Parses a row from a response, as append_json_fields() wrote it, without checking the fields' limits. A field that is unknown, missing or
/// of the wrong type causes a rejection that names the field's path.
result<value> read_response_row(const record_type& type, const json_node& object);

/// Parses a query parameter or other text as a value of field `f`. The result may point into `text`. Checks the syntax, the maximum length,
/// and that there are no control characters. The field's other limits are not checked, because a search for an impossible value simply
/// finds nothing.
result<scalar> from_text(const field_spec& f, std::string_view text);

/// JSON Schema (2020-12) of the record's visible fields, and of one field.
nlohmann::json json_schema(const record_type& type);
nlohmann::json json_schema(const field_spec& f);

}  // namespace crema
