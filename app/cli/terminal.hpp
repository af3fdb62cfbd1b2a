// Terminal output: its width, tables, and escaping of text from a node so that it cannot control the terminal.
#pragma once

#include <cstddef>
#include <iosfwd>
#include <nlohmann/json_fwd.hpp>
#include <streambuf>
#include <string>
#include <string_view>
#include <vector>

namespace crema::cli {

struct terminal {
  std::size_t columns = 100;
  bool utf8 = false;  ///< true for a terminal in a UTF-8 locale; a file or a pipe gets ASCII
};

terminal terminal_of_stdout();
/// Clears the screen. Does nothing unless standard output is a terminal.
void clear_terminal();

// Escapes control and bidirectional characters in everything written to a stream (core/base/text/text.hpp). The escapes are those of JSON,
// so JSON stays valid. Replaces the stream's buffer for its lifetime. Not thread-safe.
class visible_output : private std::streambuf {
 public:
  explicit visible_output(std::ostream& stream);
  ~visible_output() override;
  visible_output(const visible_output&) = delete;
  visible_output& operator=(const visible_output&) = delete;

 private:
  int_type overflow(int_type c) override;
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int sync() override;
  bool write_escaped(std::size_t end);

  std::ostream& stream_;
  std::streambuf* original_;
  // The text since the last newline. It is buffered because a UTF-8 character may arrive in several writes.
  std::string buffered_;
};

/// Prints a JSON array of objects as a table. The keys in `first` that occur in the rows come first, in that order, and all other keys
/// follow. If the array is empty, prints the message `nothing` instead.
void print_table(std::ostream& out, const nlohmann::json& rows, const std::vector<std::string>& first, std::string_view nothing);

inline constexpr std::size_t short_text = 80, long_text = 400;  ///< widths in columns, for one_line() and text_at()
/// Returns text from a node as a single line, with control characters escaped, and truncated after `columns_max`.
std::string one_line(std::string_view s, std::size_t columns_max = short_text);
/// The number of columns that the text takes on a terminal. A Korean letter takes two, and a combining accent none.
std::size_t display_width(std::string_view text);
/// Returns the first `count` characters of UTF-8 text. Never cuts inside a character.
std::string first_characters(std::string_view text, std::size_t count);

/// These three functions read a field of a node's response. If the field is missing or has another type, they return null or an empty
/// value.
const nlohmann::json& member_at(const nlohmann::json& j, const char* key);
const nlohmann::json& array_at(const nlohmann::json& j, const char* key);
std::string text_at(const nlohmann::json& j, const char* key, std::size_t columns_max = 120);  ///< formatted by one_line()

}  // namespace crema::cli
