#include "app/cli/terminal.hpp"

#include <sys/ioctl.h>
#include <unistd.h>
#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
#include <nlohmann/json.hpp>
#include <ostream>
#include <string_view>

#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

// Whether the locale uses UTF-8. As in the C library, the first of LC_ALL, LC_CTYPE and LANG that is set decides.
bool locale_is_utf8() {
  for (const auto* name : {"LC_ALL", "LC_CTYPE", "LANG"}) {
    const char* set = std::getenv(name);
    if (set == nullptr || *set == '\0') continue;
    const std::string_view value(set);
    return value.find("UTF-8") != std::string_view::npos || value.find("utf8") != std::string_view::npos;
  }
  return false;
}

std::string cell(const nlohmann::json& row, const std::string& column) {
  const auto at = row.find(column);
  if (at == row.end() || at->is_null()) return "";
  return one_line(at->is_string() ? at->get<std::string>() : dump_json(*at));
}

std::vector<std::string> columns_of(const nlohmann::json& rows, const std::vector<std::string>& first) {
  std::vector<std::string> found;
  for (const auto& row : rows)
    for (const auto& [key, value] : row.items())
      if (std::find(found.begin(), found.end(), key) == found.end()) found.push_back(key);
  const auto rank = [&](const std::string& name) { return std::find(first.begin(), first.end(), name) - first.begin(); };
  std::stable_sort(found.begin(), found.end(), [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  return found;
}

}  // namespace

terminal terminal_of_stdout() {
  terminal t;
  if (isatty(STDOUT_FILENO) == 0) return t;
  t.utf8 = locale_is_utf8();
  winsize size{};
  constexpr std::size_t columns_min = 60, columns_max = 200;
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0)
    t.columns = std::clamp<std::size_t>(size.ws_col, columns_min, columns_max);
  return t;
}

void clear_terminal() {
  if (::isatty(STDOUT_FILENO) == 0) return;
  std::fputs("\x1b[H\x1b[2J", stdout);
  std::fflush(stdout);
}

visible_output::visible_output(std::ostream& stream) : stream_(stream), original_(stream.rdbuf(this)) {}

visible_output::~visible_output() {
  (void)sync();
  stream_.rdbuf(original_);
}

bool visible_output::write_escaped(std::size_t end) {
  const auto text = visible(std::string_view(buffered_).substr(0, end), "\n\t");
  buffered_.erase(0, end);
  return original_->sputn(text.data(), static_cast<std::streamsize>(text.size())) == static_cast<std::streamsize>(text.size());
}

std::streamsize visible_output::xsputn(const char* text, std::streamsize size) {
  buffered_.append(text, static_cast<std::size_t>(size));
  const auto end = buffered_.rfind('\n');
  return end == std::string::npos || write_escaped(end + 1) ? size : 0;
}

visible_output::int_type visible_output::overflow(int_type c) {
  if (traits_type::eq_int_type(c, traits_type::eof())) return traits_type::not_eof(c);
  const auto one = traits_type::to_char_type(c);
  return xsputn(&one, 1) == 1 ? c : traits_type::eof();
}

int visible_output::sync() { return write_escaped(buffered_.size()) && original_->pubsync() == 0 ? 0 : -1; }

std::size_t display_width(std::string_view text) {
  static const locale_t unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = ::uselocale(unicode);
  std::size_t columns = 0;
  for (std::size_t at = 0; at < text.size();) {
    const int width = ::wcwidth(static_cast<wchar_t>(take_character(text, at)));
    columns += width < 0 ? 1 : static_cast<std::size_t>(width);
  }
  ::uselocale(before);
  return columns;
}

std::string first_characters(std::string_view text, std::size_t count) {
  std::size_t end = 0;
  for (; count > 0 && end < text.size(); --count) take_character(text, end);
  return std::string(text.substr(0, end));
}

std::string one_line(std::string_view s, std::size_t columns_max) {
  std::string flat(s);
  for (const char blank : {'\n', '\t', '\r'}) std::ranges::replace(flat, blank, ' ');
  const auto shown = visible(flat);
  return character_count(shown) > columns_max ? first_characters(shown, columns_max) + "…" : shown;
}

void print_table(std::ostream& out, const nlohmann::json& rows, const std::vector<std::string>& first, std::string_view nothing) {
  if (rows.empty()) {
    out << nothing << '\n';
    return;
  }
  const auto columns = columns_of(rows, first);
  std::vector<std::vector<std::string>> lines{{}};
  for (const auto& c : columns) lines[0].push_back(one_line(c));
  for (const auto& row : rows) {
    lines.emplace_back();
    for (const auto& c : columns) lines.back().push_back(cell(row, c));
  }
  std::vector<std::size_t> widths(columns.size());
  for (const auto& line : lines)
    for (std::size_t i = 0; i < line.size(); ++i) widths[i] = std::max(widths[i], display_width(line[i]));
  for (const auto& line : lines) {
    std::string text;
    for (std::size_t i = 0; i < line.size(); ++i) text += line[i] + std::string(widths[i] - display_width(line[i]) + 2, ' ');
    text.erase(text.find_last_not_of(' ') + 1);
    out << text << '\n';
  }
}

const nlohmann::json& member_at(const nlohmann::json& j, const char* key) {
  static const nlohmann::json none;
  const auto at = j.find(key);
  return at == j.end() ? none : *at;
}

const nlohmann::json& array_at(const nlohmann::json& j, const char* key) {
  static const auto none = nlohmann::json::array();
  return member_at(j, key).is_array() ? j[key] : none;
}

std::string text_at(const nlohmann::json& j, const char* key, std::size_t columns_max) {
  const auto* const text = member_at(j, key).get_ptr<const std::string*>();
  return text == nullptr ? std::string() : one_line(*text, columns_max);
}

}  // namespace crema::cli
