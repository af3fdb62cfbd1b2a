#include "app/cli/terminal.hpp"

#include <sys/ioctl.h>
#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <ostream>
#include <string_view>

#include "behaviors/core/json.hpp"
#include "behaviors/core/text.hpp"

namespace crema::cli {

namespace {

constexpr std::size_t columns_min = 60, columns_max = 200;

// As the C library reads them: the first that is set counts.
bool locale_is_utf8() {
  for (const auto* name : {"LC_ALL", "LC_CTYPE", "LANG"}) {
    const char* set = std::getenv(name);
    if (set == nullptr || *set == '\0') continue;
    const std::string_view value(set);
    return value.find("UTF-8") != std::string_view::npos || value.find("utf8") != std::string_view::npos;
  }
  return false;
}

}  // namespace

terminal terminal_of_stdout() {
  terminal t;
  if (isatty(STDOUT_FILENO) == 0) return t;
  t.utf8 = locale_is_utf8();
  winsize size{};
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0)
    t.columns = size.ws_col < columns_min ? columns_min : size.ws_col > columns_max ? columns_max : size.ws_col;
  return t;
}

void clear_terminal() {
  if (::isatty(STDOUT_FILENO) == 0) return;
  std::fputs("\x1b[H\x1b[2J", stdout);
  std::fflush(stdout);
}

visible_output::visible_output(std::ostream& stream) : stream_(stream), below_(stream.rdbuf(this)) {}

visible_output::~visible_output() {
  (void)sync();
  stream_.rdbuf(below_);
}

bool visible_output::pass_on(std::size_t end) {
  const auto text = visible(std::string_view(gathered_).substr(0, end), "\n\t");
  gathered_.erase(0, end);
  return below_->sputn(text.data(), static_cast<std::streamsize>(text.size())) == static_cast<std::streamsize>(text.size());
}

std::streamsize visible_output::xsputn(const char* text, std::streamsize size) {
  gathered_.append(text, static_cast<std::size_t>(size));
  const auto end = gathered_.rfind('\n');
  return end == std::string::npos || pass_on(end + 1) ? size : 0;
}

visible_output::int_type visible_output::overflow(int_type c) {
  if (traits_type::eq_int_type(c, traits_type::eof())) return traits_type::not_eof(c);
  const auto one = traits_type::to_char_type(c);
  return xsputn(&one, 1) == 1 ? c : traits_type::eof();
}

int visible_output::sync() { return pass_on(gathered_.size()) && below_->pubsync() == 0 ? 0 : -1; }

namespace {

bool begins_character(char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }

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

std::string one_line(std::string_view s, std::size_t columns_max) {
  std::string flat(s);
  std::replace_if(
      flat.begin(), flat.end(), [](char c) { return c == '\n' || c == '\t' || c == '\r'; }, ' ');
  const auto shown = visible(flat);
  std::size_t columns = 0;
  for (std::size_t i = 0; i < shown.size(); ++i)
    if (begins_character(shown[i]) && ++columns > columns_max) return shown.substr(0, i) + "…";
  return shown;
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
    for (std::size_t i = 0; i < line.size(); ++i) widths[i] = std::max(widths[i], character_count(line[i]));
  for (const auto& line : lines) {
    std::string text;
    for (std::size_t i = 0; i < line.size(); ++i) text += line[i] + std::string(widths[i] - character_count(line[i]) + 2, ' ');
    text.erase(text.find_last_not_of(' ') + 1);
    out << text << '\n';
  }
}

std::string text_at(const nlohmann::json& j, const char* key) {
  const auto at = j.find(key);
  return at != j.end() && at->is_string() ? one_line(at->get<std::string>(), 120) : std::string();
}

std::uint64_t number_at(const nlohmann::json& j, const char* key) {
  const auto at = j.find(key);
  return at != j.end() && at->is_number_unsigned() ? at->get<std::uint64_t>() : 0;
}

std::string counted(std::uint64_t n, const std::string& one, const std::string& many) {
  return std::to_string(n) + " " + (n == 1 ? one : many);
}

std::string seconds(std::uint64_t ms) {
  return std::to_string(ms / 1000) + (ms % 1000 == 0 ? "" : "." + std::to_string(ms % 1000 / 100)) + " s";
}

}  // namespace crema::cli
