// JSON: between text and documents, and the JSON form of records and times, for the edge only. json.cpp writes, json_read.cpp reads.
//
// Nobody else calls the library's parse() or dump(): each unit that did would compile them again. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/record.hpp>
#include <crema/result.hpp>
#include "base/text/text.hpp"

namespace crema {

/// A caller's text: nothing in it is taken for something else. The parser does not recurse, so the depth bounds memory only.
/// Refused (malformed): what is not JSON in UTF-8, is nested deeper, or names a member of an object twice, at any depth.
/// A number that is not a whole one of 64 bits is a binary value of its characters, as a double would round it: see number_text().
result<nlohmann::json> parse_json(std::string_view text, std::size_t depth_max);

/// The characters of a number that parse_json kept; empty for anything else.
std::string_view number_text(const nlohmann::json& j);

/// What a program has written. Where it is no JSON, the document is_discarded(), or the library's parse_error is thrown.
nlohmann::json json_or_discarded(std::string_view text);
nlohmann::json json_or_throw(std::string_view text);

/// On one line, or indented by so many spaces. Bytes that are not UTF-8 become U+FFFD.
std::string dump_json(const nlohmann::json& document, int indent = -1);
/// On one line, with all escaped that is not ASCII.
std::string dump_ascii_json(const nlohmann::json& document);

/// 0000-01-01T00:00:00.000Z … 9999-12-31T23:59:59.999Z: what a four-digit year can say. Input beyond is refused; a stored time
/// beyond (only damaged data has one) is written as the nearest that can be.
inline constexpr std::int64_t first_timestamp_ms = -62167219200000, last_timestamp_ms = 253402300799999;

/// What follows the milliseconds of a time, which is always in UTC: "+0000", or "Z" as RFC 3339 has it. Both are accepted.
enum class time_form : std::uint8_t { basic, rfc3339 };

/// "2021-02-25T04:28:24.716+0000" (UTC, milliseconds).
std::string to_iso_text(timestamp t, time_form form = time_form::basic);
/// "20210119130159" (UTC): how the event feed writes times.
std::string to_compact_text(timestamp t);
/// Reads what to_iso_text writes, also with "Z", a ±hh:mm offset, or no milliseconds. False if it is not such a text.
bool parse_iso_text(std::string_view text, timestamp& out);

/// Appends a JSON string, quoted and escaped. `text` is UTF-8.
void append_json_text(std::string& out, std::string_view text);

/// A field's value as plain text: "Made", "2021-05-05", "2.5"; JSON for a record or a list; empty where it is null.
std::string to_text(const field_spec& f, const void* object, time_form times = time_form::basic);

/// A value of the field `f` as JSON text.
std::string to_json_text(const field_spec& f, const scalar& s, time_form times = time_form::basic);
/// A record or a list with its hidden parts, for a copy that the node reads back.
std::string to_stored_json(const nested& value);
/// Reads such a text into the field `f` of `object`, and checks no limits. Throws std::invalid_argument if it is of another type.
void set_from_stored_json(const field_spec& f, void* object, std::string_view text);

/// Appends `"orderId":1,"status":"Made"` — the visible fields in order, without braces; nothing for a type without fields.
void append_json_fields(std::string& out, const record_type& type, const void* object, time_form times = time_form::basic);
/// The same behind other members, where `is_first` is false.
void append_json_fields(text_appender& out, const record_type& type, const void* object, time_form times, bool is_first);

/// A record from a JSON object, checked against the field list: unknown and misspelt fields (invalid, with the nearest known name),
/// wrong types (malformed), limits (invalid), required fields (invalid). A number sent as a text is a number.
/// A rejection names a nested field by its path, "lines[2].qty". A nested value is read as a whole: parts that are left out are defaults.
/// `ignored` are names that may be there and mean nothing here (the status of a PATCH that chose the command).
/// `shown`: the aggregate as the sender reads it. What it shows and the command cannot change may be sent back: null means nothing, and
/// what else was sent is in `as_read`.
result<value> read_record(const record_type& type, const nlohmann::json& object, const std::vector<std::string_view>& ignored = {});
result<std::pair<value, as_read>> read_record(const record_type& type, const record_type& shown, const nlohmann::json& object,
                                              const std::vector<std::string_view>& ignored);

/// A scalar from a query parameter or any other text, as field `f` wants it. The result may view `text`.
/// Checks the form and what a key can carry (longest length, no control characters), not the field's other limits: a search for
/// a value that cannot be there finds nothing.
result<scalar> from_text(const field_spec& f, std::string_view text);

/// JSON Schema (2020-12) of the record's visible fields, and of one field.
nlohmann::json json_schema(const record_type& type);
nlohmann::json json_schema(const field_spec& f);

}  // namespace crema
