// Writes records as JSON text, and converts times to and from text. This file does not use nlohmann/json, because every response runs this
// code. Any thread may call these pure functions.
#include "core/encoding/json.hpp"

#include <cctz/time_zone.h>

#include <algorithm>
#include <array>
#include <chrono>

#include <crema/declaration.hpp>
#include <crema/external/json_body.hpp>
#include "core/base/text/text.hpp"

namespace crema {

namespace {

namespace ch = std::chrono;

struct broken_down {
  unsigned year, month, day, hour, minute, second, ms;
};

broken_down break_down(timestamp t) {
  const ch::sys_time<ch::milliseconds> at{ch::milliseconds(std::clamp(t.ms, first_timestamp_ms, last_timestamp_ms))};
  const auto midnight = ch::floor<ch::days>(at);
  const ch::year_month_day date(midnight);
  const auto in_day = static_cast<unsigned>((at - midnight).count());
  return {static_cast<unsigned>(static_cast<int>(date.year())),
          static_cast<unsigned>(date.month()),
          static_cast<unsigned>(date.day()),
          in_day / 3600000,
          in_day / 60000 % 60,
          in_day / 1000 % 60,
          in_day % 1000};
}

// Appends `v` with leading zeros.
[[gnu::always_inline]] inline text_appender& put_digits(text_appender& out, unsigned v, unsigned width) {
  for (char* const first = out.extend(width); width > 0; v /= 10) first[--width] = static_cast<char>('0' + v % 10);
  return out;
}

void put_up_to_seconds(text_appender& out, const broken_down& b) {
  put_digits(out, b.year, 4).push_back('-');
  put_digits(out, b.month, 2).push_back('-');
  put_digits(out, b.day, 2).push_back('T');
  put_digits(out, b.hour, 2).push_back(':');
  put_digits(out, b.minute, 2).push_back(':');
  put_digits(out, b.second, 2);
}

void put_iso(text_appender& out, timestamp t, time_format form) {
  const auto b = break_down(t);
  put_up_to_seconds(out, b);
  out.push_back('.');
  put_digits(out, b.ms, 3).append(form == time_format::rfc3339 ? "Z" : "+0000");
}

bool is_set_date(std::int64_t yyyymmdd) { return yyyymmdd > 0 && yyyymmdd <= 99991231; }

void put_plain_date(text_appender& out, std::int64_t yyyymmdd) {
  const auto v = static_cast<unsigned>(yyyymmdd);
  put_digits(out, v / 10000, 4).push_back('-');
  put_digits(out, v / 100 % 100, 2).push_back('-');
  put_digits(out, v % 100, 2);
}

void put_date(text_appender& out, std::int64_t yyyymmdd) {
  if (!is_set_date(yyyymmdd)) return void(out.append("null"));
  out.push_back('"');
  put_plain_date(out, yyyymmdd);
  out.push_back('"');
}

[[gnu::noinline]] void put_escaped(std::string& out, char c) {
  switch (c) {
    case '"': out.append("\\\""); return;
    case '\\': out.append("\\\\"); return;
    case '\b': out.append("\\b"); return;
    case '\f': out.append("\\f"); return;
    case '\n': out.append("\\n"); return;
    case '\r': out.append("\\r"); return;
    case '\t': out.append("\\t"); return;
    default: out.append("\\u00"); append_hex(out, {&c, 1});
  }
}

constexpr auto needs_escape = [] {
  std::array<bool, 256> table{};
  for (std::size_t c = 0; c < table.size(); ++c) table[c] = c < 0x20 || c == '"' || c == '\\';
  return table;
}();

void put_text(text_appender& out, std::string_view text) {
  out.push_back('"');
  for (;;) {
    const auto special = std::find_if(text.begin(), text.end(), [](unsigned char c) { return needs_escape[c]; });
    out.append({text.begin(), special});
    if (special == text.end()) break;
    put_escaped(out.flush(), *special);
    text = {special + 1, text.end()};
  }
  out.push_back('"');
}

[[gnu::noinline]] void put_parts(text_appender& out, const nested& value, time_format times, bool with_hidden);

void put_scalar(text_appender& out, const field_spec& f, const scalar& s, time_format times) {
  if (const auto* i = std::get_if<std::int64_t>(&s)) {
    if (f.kind == field_kind::integer) return (void)out.append_number(*i);
    if (f.kind == field_kind::date) return put_date(out, *i);
    if (f.kind == field_kind::time) {
      out.push_back('"');
      put_iso(out, timestamp{*i}, times);
      out.push_back('"');
      return;
    }
    const auto at = static_cast<std::size_t>(*i);
    if (at < f.literals.size()) return put_text(out, f.literals[at]);
    out.append("null");
  } else if (const auto* t = std::get_if<std::string_view>(&s)) {
    put_text(out, *t);
  } else if (const auto* b = std::get_if<bool>(&s)) {
    out.append(*b ? "true" : "false");
  } else if (const auto* d = std::get_if<decimal>(&s)) {
    append_text(out.flush(), *d);
  } else if (const auto* parts = std::get_if<nested>(&s)) {
    put_parts(out, *parts, times, false);
  } else {
    out.append("null");
  }
}

void put_parts(text_appender& out, const nested& value, time_format times, bool with_hidden) {
  const bool is_list = value.field->kind == field_kind::list;
  out.push_back(is_list ? '[' : '{');
  bool is_first = true;
  for (std::size_t i = 0, size = value.size(); i < size; ++i) {
    const auto& f = value.field_at(i);
    if (f.hidden && !with_hidden) continue;
    const auto s = f.get(value.holder_at(i));
    if (f.sparse && std::holds_alternative<std::monostate>(s)) continue;
    if (!std::exchange(is_first, false)) out.push_back(',');
    if (!is_list) out.append("\"").append(f.name).append("\":");
    if (const auto* parts = std::get_if<nested>(&s))
      put_parts(out, *parts, times, with_hidden);
    else
      put_scalar(out, f, s, times);
  }
  out.push_back(is_list ? ']' : '}');
}

// Calls `put` with a text_appender, and returns the text that it has appended.
template <class Put>
std::string text_by(Put put) {
  std::string text;
  text_appender out(text);
  put(out);
  out.flush();
  return text;
}

// Checks the layout of a time strictly. cctz alone would also accept surrounding spaces, short fields, an offset without minutes, a leap
// second, and anything after a NUL.
bool has_iso_layout(std::string_view text) {
  const auto matches = [](std::string_view part, std::string_view layout) {
    return std::ranges::equal(part, layout, [](char c, char max) { return c == max || (c >= '0' && c < max && max <= '9'); });
  };
  const auto ends_like = [&](std::string_view layout) { return matches(text.substr(text.size() - layout.size()), layout); };
  constexpr std::string_view start = "9999-19-39T29:59:69";  // each digit is the highest one allowed at its position
  return matches(text.substr(0, start.size()), start) && text.find('\0') == std::string_view::npos &&
         std::ranges::any_of(std::array{"Z", "+2959", "-2959", "+29:59", "-29:59"}, ends_like);
}

}  // namespace

time_format time_format_of(const system_declaration& system) noexcept {
  return system.is_spring_compatible ? time_format::spring : time_format::rfc3339;
}

void append_plain_text(text_appender& out, const field_spec& f, const scalar& s) {
  if (const auto* const text = std::get_if<std::string_view>(&s)) return void(out.append(*text));
  const auto* const n = std::get_if<std::int64_t>(&s);
  if (n == nullptr || f.kind == field_kind::integer) {
    if (!std::holds_alternative<std::monostate>(s)) put_scalar(out, f, s, time_format::rfc3339);
  } else if (f.kind == field_kind::time) {
    put_iso(out, timestamp{*n}, time_format::rfc3339);
  } else if (f.kind == field_kind::date) {
    if (is_set_date(*n)) put_plain_date(out, *n);
  } else if (static_cast<std::size_t>(*n) < f.literals.size()) {
    out.append(f.literals[static_cast<std::size_t>(*n)]);
  }
}

[[gnu::flatten]] void append_up_to_seconds(text_appender& out, timestamp t) { put_up_to_seconds(out, break_down(t)); }

std::string to_text(const field_spec& f, const void* object) {
  return text_by([&](text_appender& out) { append_plain_text(out, f, f.get(object)); });
}

std::string to_json_text(const field_spec& f, const scalar& s, time_format times) {
  return text_by([&](text_appender& out) { put_scalar(out, f, s, times); });
}

std::string to_stored_json(const nested& value) {
  return text_by([&](text_appender& out) { put_parts(out, value, time_format::rfc3339, true); });
}

std::string to_iso_text(timestamp t, time_format form) {
  return text_by([&](text_appender& out) { put_iso(out, t, form); });
}

std::string to_compact_text(timestamp t) {
  return text_by([b = break_down(t)](text_appender& out) {
    put_digits(out, b.year, 4);
    for (const auto part : {b.month, b.day, b.hour, b.minute, b.second}) put_digits(out, part, 2);
  });
}

std::string to_month_text(timestamp t) {
  return text_by([b = break_down(t)](text_appender& out) { put_digits(out, b.year * 100 + b.month, 6); });
}

calendar_date day_of(timestamp t) {
  const auto b = break_down(t);
  return {static_cast<std::int32_t>(b.year * 10000 + b.month * 100 + b.day)};
}

bool parse_iso_text(std::string_view text, timestamp& out) {
  static const std::string format = "%E4Y-%m-%dT%H:%M:%E*S%Ez";
  constexpr std::int64_t day_ms = 86'400'000;
  std::string capitals(text);
  std::ranges::replace(capitals, 't', 'T');
  std::ranges::replace(capitals, 'z', 'Z');
  cctz::time_point<ch::milliseconds> at;
  if (!has_iso_layout(capitals) || !cctz::parse(format, capitals, cctz::utc_time_zone(), &at)) return false;
  const auto since_epoch = static_cast<std::int64_t>(at.time_since_epoch().count());
  // A leap second becomes the second after it, which begins a day in UTC.
  if (text.substr(std::string_view("0000-00-00T00:00:").size()).starts_with('6') && since_epoch % day_ms != 0) return false;
  if (since_epoch < first_timestamp_ms || since_epoch > last_timestamp_ms) return false;
  out.ms = since_epoch;
  return true;
}

std::string detail::write_json(const field_spec& body, const void* object) { return to_json_text(body, body.get(object)); }

void append_json_text(std::string& out, std::string_view text) {
  text_appender pieces(out);
  put_text(pieces, text);
  pieces.flush();
}

[[gnu::flatten]] void append_json_fields(text_appender& out, const record_type& type, const void* object, time_format times,
                                         bool is_first) {
  for (const auto& f : type.fields) {
    if (f.hidden) continue;
    const auto s = f.get(object);
    if (f.sparse && std::holds_alternative<std::monostate>(s)) continue;
    is_first ? out.append("\"") : out.append(",\"");
    is_first = false;
    out.append(f.name).append("\":");  // declared field names contain no characters that need escaping
    put_scalar(out, f, s, times);
  }
}

void append_json_fields(std::string& out, const record_type& type, const void* object, time_format times) {
  text_appender pieces(out);
  append_json_fields(pieces, type, object, times, true);
  pieces.flush();
}

}  // namespace crema
