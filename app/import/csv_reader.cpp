#include "app/import/csv_reader.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "app/import/csv_options.hpp"
#include "core/base/text/text.hpp"

// core/base/rust/src/csv.rs
extern "C" {
struct crema_csv_progress {
  std::size_t read, written;
  bool ends_cell, ends_row;
};
void* crema_csv_open(char separator);
void crema_csv_close(void* parser);
crema_csv_progress crema_csv_read(void* parser, const char* input, std::size_t size, char* out, std::size_t room);
}

namespace crema::csv {

namespace {

constexpr std::string_view line_ends = "\r\n", byte_order_mark = "\xEF\xBB\xBF";

// Removes the blanks that are outside a cell's quotes. The parser takes a quote after a blank as a part of the text.
void remove_padding(std::string_view written, std::string& cell) {
  const auto text = trimmed(written);
  if (text.size() == written.size()) return;
  if (written.starts_with('"')) return cell.resize(cell.size() - (written.size() - text.size()));
  const bool is_quoted = text.size() >= 2 && text.starts_with('"') && text.find('"', 1) == text.size() - 1;
  cell = is_quoted ? text.substr(1, text.size() - 2) : text;
}

}  // namespace

std::string place_in(const std::filesystem::path& file, std::uint64_t line) { return file.string() + ":" + std::to_string(line) + ": "; }

reader::reader(std::filesystem::path file, std::string encoding, char separator)
    : file_(std::move(file)),
      encoding_(std::move(encoding)),
      converter_(nullptr, iconv_close),
      parser_(crema_csv_open(separator), crema_csv_close) {
  if (std::filesystem::is_regular_file(file_)) in_.open(file_, std::ios::binary);
  if (!in_.is_open()) throw file_error(file_.string() + " cannot be opened as a regular file; check its name and its permissions.");
  auto* const converter = iconv_open("UTF-8", encoding_.c_str());
  if (reinterpret_cast<std::intptr_t>(converter) == -1)
    throw file_error("--encoding " + encoding_ + ": this encoding is unknown; 'iconv --list' lists the known ones.");
  converter_.reset(converter);
  refill();
  if (rest_.starts_with(byte_order_mark)) rest_.remove_prefix(byte_order_mark.size());
}

// The text before an invalid byte is parsed first, so that the error has the byte's line.
void reader::refill() {
  constexpr std::size_t chunk_bytes = std::size_t{64} << 10U, growth_max = 4;
  const auto kept = encoded_.size();
  encoded_.resize(chunk_bytes);
  in_.read(encoded_.data() + kept, static_cast<std::streamsize>(chunk_bytes - kept));
  if (in_.bad()) throw file_error(place_in(file_, line_) + "The file cannot be read; check it and its disk.");
  encoded_.resize(kept + static_cast<std::size_t>(in_.gcount()));
  bytes_read_ += static_cast<std::uint64_t>(in_.gcount());
  converted_.resize(growth_max * chunk_bytes);
  char *from = encoded_.data(), *to = converted_.data();
  std::size_t from_left = encoded_.size(), to_left = converted_.size();
  // At the end of the file, a null input makes the converter write a character that it has held back.
  iconv(converter_.get(), encoded_.empty() ? nullptr : &from, &from_left, &to, &to_left);
  encoded_.erase(0, encoded_.size() - from_left);
  rest_ = std::string_view(converted_).substr(0, converted_.size() - to_left);
  if (rest_.empty() && !encoded_.empty())
    throw file_error(place_in(file_, line_) + "The text is not valid " + encoding_ +
                     ". Save the file as CSV in UTF-8, or name its encoding, such as --encoding windows-1252, cp949 or utf-16.");
}

void reader::count_lines(std::string_view text) noexcept {
  for (const char c : text) {
    if (c == '\r' || (c == '\n' && !follows_cr_)) ++line_;
    follows_cr_ = c == '\r';
  }
}

bool reader::read_cell(std::string& cell, std::size_t bytes_left) {
  std::array<char, 1024> piece;  // NOLINT(cppcoreguidelines-pro-type-member-init): the parser fills it
  cell.clear();
  written_.clear();
  for (;;) {
    if (rest_.empty()) refill();
    const bool is_at_end = rest_.empty();
    const auto step = crema_csv_read(parser_.get(), rest_.data(), rest_.size(), piece.data(), piece.size());
    count_lines(rest_.substr(0, step.read));
    written_.append(rest_.substr(0, step.read - (step.ends_cell && !is_at_end ? 1 : 0)));
    rest_.remove_prefix(step.read);
    cell.append(piece.data(), step.written);
    if (step.ends_cell || is_at_end || cell.size() > bytes_left) return !step.ends_row && !is_at_end;
  }
}

// The parser accepts any text. But a quote that is never closed would swallow the following rows without a trace.
void reader::check_quotes(std::string_view written, std::string_view cell, std::uint64_t line, std::size_t column) const {
  if (!written.starts_with('"')) return;
  if (trimmed(written).ends_with('"') && written.size() == cell.size() + 2 + static_cast<std::size_t>(std::ranges::count(cell, '"')))
    return;
  throw file_error(place_in(file_, line) + "column " + std::to_string(column) +
                   ": The cell begins with a quote, but does not end with the matching one. Double each quote inside a cell.");
}

bool reader::next(row& into) {
  // Empty lines are skipped here, and not by the parser, so that the row's first line is known.
  while (rest_.empty() || line_ends.find(rest_.front()) != std::string_view::npos) {
    if (rest_.empty()) refill();
    if (rest_.empty()) return false;
    const auto blank = rest_.substr(0, rest_.find_first_not_of(line_ends));
    count_lines(blank);
    rest_.remove_prefix(blank.size());
  }
  into.line = line_;
  std::size_t cells = 0, bytes = 0;
  for (bool has_more = true; has_more;) {
    if (cells == into.cells.size()) into.cells.emplace_back();
    auto& cell = into.cells[cells++];
    has_more = read_cell(cell, row_bytes_max - bytes);
    bytes += cell.size();
    if (bytes > row_bytes_max || cells > cells_max)
      throw file_error(place_in(file_, into.line) + "The row has more than 16 MiB or 16,384 cells. Check that its quotes are closed.");
    check_quotes(written_, cell, into.line, cells);
    remove_padding(written_, cell);
  }
  into.cells.resize(cells);
  return true;
}

}  // namespace crema::csv
