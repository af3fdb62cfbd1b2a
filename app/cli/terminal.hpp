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
  bool utf8 = false;  ///< a terminal in a UTF-8 locale; a file or a pipe gets ASCII
};

terminal terminal_of_stdout();
/// Does nothing unless standard output is a terminal.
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
  bool pass_on(std::size_t end);

  std::ostream& stream_;
  std::streambuf* below_;
  std::string gathered_;  // since the last end of a line: a character may come in pieces
};

/// Prints a JSON array of objects as a table. Columns: those of `first` that occur, in that order, then every other key. An empty table
/// prints `nothing` instead.
void print_table(std::ostream& out, const nlohmann::json& rows, const std::vector<std::string>& first, std::string_view nothing);

inline constexpr std::size_t short_text = 80, long_text = 400;  ///< columns
/// Text from a node on one line, with control characters escaped, truncated after `columns_max`.
std::string one_line(std::string_view s, std::size_t columns_max = short_text);
/// Cuts UTF-8 between characters.
std::string first_characters(std::string_view text, std::size_t count);

/// Fields of a node's answers. What is missing, or of another type, is null or empty.
const nlohmann::json& member_at(const nlohmann::json& j, const char* key);
const nlohmann::json& array_at(const nlohmann::json& j, const char* key);
std::string text_at(const nlohmann::json& j, const char* key, std::size_t columns_max = 120);  ///< as one_line gives it

}  // namespace crema::cli
