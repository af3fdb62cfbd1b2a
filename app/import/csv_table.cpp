#include "app/import/csv_table.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"

namespace crema::csv {

namespace {

constexpr std::size_t sampled_rows_max = 100, sampled_bytes_max = std::size_t{1} << 20U;

bool is_blank(const std::string& cell) { return trimmed(cell).empty(); }

// As in files that were concatenated. The first name may then follow a byte order mark.
bool repeats_header(const row& r, const row& header) {
  return header.cells.size() > 1 && std::ranges::equal(r.cells, header.cells, [](const auto& cell, const auto& name) {
           return cell == name || cell == "\xEF\xBB\xBF" + name;
         });
}

// As sqlcmd draws it below the header.
bool is_rule(const row& r) {
  return std::ranges::all_of(r.cells, [](const std::string& cell) { return cell.size() > 1 && cell.find_first_not_of('-') == cell.npos; });
}

// A sheet that was sorted together with its header has data above it. A title fills few cells.
void reject_data_above_header(table& t) {
  reader in(t.file, t.encoding, t.separator);
  for (row r; in.next(r) && r.line < t.header.line;) {
    const auto filled = r.cells.size() - static_cast<std::size_t>(std::ranges::count_if(r.cells, is_blank));
    if (r.cells.size() == t.width && filled > 2 && 2 * filled > t.width)
      throw file_error(place_in(t.file, r.line) + "This row looks like data, but stands above the header in line " +
                       std::to_string(t.header.line) + ". Move the header up, or remove the row.");
    if (filled > 0) ++t.rows_above;
  }
}

// With a wrong separator, quotes may not match. So an error only ends the sample, and is kept in case no header is found.
std::vector<row> first_rows(const table& t, std::optional<file_error>& error) {
  std::vector<row> all;
  reader in(t.file, t.encoding, t.separator);
  try {
    for (row r; all.size() < sampled_rows_max && in.bytes_read() < sampled_bytes_max && in.next(r);)
      if (!std::ranges::all_of(r.cells, is_blank)) all.push_back(r);
  } catch (const file_error& e) {
    if (!error) error = e;
  }
  return all;
}

}  // namespace

table table::of(const std::filesystem::path& file, const options& given, const std::function<bool(const std::string&)>& is_known) {
  std::optional<table> best;
  std::tuple<std::ptrdiff_t, std::size_t, std::ptrdiff_t> best_score;
  std::optional<file_error> error;
  for (const char separator : given.separator ? std::string(1, *given.separator) : ",;\t|") {
    table candidate{file, given.encoding, separator};
    const auto rows = first_rows(candidate, error);
    for (auto r = rows.begin(); r != rows.end(); ++r) {
      // A title may consist of a known name, and a file of one column may have decimal commas. The widths decide these cases.
      const std::tuple score(std::ranges::count_if(r->cells, is_known), r->cells.size(),
                             std::count_if(r, rows.end(), [&](const row& below) { return below.cells.size() == r->cells.size(); }));
      if (std::get<0>(score) == 0 || score <= best_score) continue;
      best_score = score;
      best = candidate;
      best->header = *r;
    }
  }
  if (!best && error) throw file_error(*error);
  if (!best) return {file, given.encoding};
  auto& names = best->header.cells;
  best->width = names.size();
  while (is_blank(names.back())) names.pop_back();
  reject_data_above_header(*best);
  return std::move(*best);
}

// A row of another width is an error, because it may be cut off, or have a separator in a text, which would shift its cells.
void table::for_each_row(const std::function<bool(row&, std::uint64_t)>& visit) const {
  reader in(file, encoding, separator);
  for (row r; in.next(r);) {
    if (r.line <= header.line || std::ranges::all_of(r.cells, is_blank)) continue;
    if (r.cells.size() != width)
      throw file_error(place_in(file, r.line) + "The row has " + std::to_string(r.cells.size()) +
                       (r.cells.size() == 1 ? " cell" : " cells") + ", but the header in line " + std::to_string(header.line) + " has " +
                       std::to_string(width) +
                       (r.cells.size() > width ? ". Put quotes around a cell that contains the separator."
                                               : ". Complete the row, or remove it if it has no data."));
    if (!std::all_of(r.cells.begin() + std::ssize(header.cells), r.cells.end(), is_blank))
      throw file_error(place_in(file, r.line) +
                       "The row has a value after the last name of the header. Name that column, or put quotes around a cell that contains "
                       "the separator.");
    r.cells.resize(header.cells.size());
    if (repeats_header(r, header) || (r.line == header.line + 1 && is_rule(r))) continue;
    if (!visit(r, in.bytes_read())) return;
  }
}

std::string table::place(std::uint64_t line, std::size_t column) const {
  return place_in(file, line) + "column " + in_quotes(header.cells.at(column)) + ": ";
}

}  // namespace crema::csv
