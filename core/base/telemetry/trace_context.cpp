#include "core/base/telemetry/trace_context.hpp"

#include <algorithm>
#include <memory>
#include <span>

#include "core/base/text/text.hpp"

namespace crema {

namespace {

std::string_view text_of(std::span<const std::uint8_t> bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

// The value of a hexadecimal digit, or -1. W3C Trace Context allows only lower-case digits.
int digit_of(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return -1;
}

bool read_hex(std::string_view text, std::span<std::uint8_t> out) {
  for (std::size_t i = 0; i < out.size(); ++i) {
    const int high = digit_of(text[2 * i]), low = digit_of(text[2 * i + 1]);
    if (high < 0 || low < 0) return false;
    out[i] = static_cast<std::uint8_t>(high << 4 | low);
  }
  return true;
}

// Whether a traceparent header has a valid length for its version. Version 00 has exactly four parts. A later version may have more parts
// after a dash. Version ff is forbidden.
bool length_fits(std::uint8_t version, std::string_view header) {
  if (version == 0xFF) return false;
  if (header.size() == traceparent_text::length) return true;
  return version != 0 && header[traceparent_text::length] == '-';
}

bool is_state_character(char c) { return c == '\t' || (c >= ' ' && c <= '~'); }

// Whether a list member of a tracestate header has the form "vendor=value", with exactly one equals sign.
bool is_state_member(std::string_view m) {
  const auto equals = m.find('=');
  return equals != std::string_view::npos && equals > 0 && equals + 1 < m.size() && m.find('=', equals + 1) == std::string_view::npos;
}

}  // namespace

std::string trace_id_text(const trace_context& t) { return to_hex(text_of(t.trace_id)); }
std::string span_id_text(const std::array<std::uint8_t, 8>& id) { return to_hex(text_of(id)); }

std::shared_ptr<const std::string> parse_tracestate(std::string_view header) {
  constexpr std::size_t bytes_max = 512, members_max = 32;
  if (header.size() > bytes_max || !std::all_of(header.begin(), header.end(), is_state_character)) return nullptr;
  std::string state;
  std::size_t members = 0;
  while (!header.empty()) {
    const auto comma = std::min(header.find(','), header.size());
    const auto member = trimmed(header.substr(0, comma));
    header.remove_prefix(std::min(comma + 1, header.size()));
    if (member.empty()) continue;
    if (!is_state_member(member) || ++members > members_max) return nullptr;
    if (!state.empty()) state += ',';
    state += member;
  }
  return state.empty() ? nullptr : std::make_shared<const std::string>(std::move(state));
}

traceparent_text::traceparent_text(const trace_context& t) noexcept {
  text_.fill('0');
  text_[2] = text_[35] = text_[52] = '-';
  write_hex(&text_[3], text_of(t.trace_id));
  write_hex(&text_[36], text_of(t.span_id));
  if (t.sampled) text_.back() = '1';
}

std::string to_traceparent(const trace_context& t) { return std::string(traceparent_text(t).whole()); }

std::optional<trace_context> parse_traceparent(std::string_view header) {
  if (header.size() < traceparent_text::length || header[2] != '-' || header[35] != '-' || header[52] != '-') return std::nullopt;
  std::array<std::uint8_t, 1> version{}, flags{};
  const trace_context none;
  trace_context t;
  if (!read_hex(header, version) || !read_hex(header.substr(3), t.trace_id) || !read_hex(header.substr(36), t.span_id) ||
      !read_hex(header.substr(53), flags))
    return std::nullopt;
  if (!length_fits(version[0], header) || t.trace_id == none.trace_id || t.span_id == none.span_id) return std::nullopt;
  t.sampled = (flags[0] & 1U) != 0;
  return t;
}

}  // namespace crema
