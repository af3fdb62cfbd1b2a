// The command line's output for untrusted text from a node or a customer.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <sstream>

#include "app/cli/terminal.hpp"

namespace crema::cli::visible_output_test {

using nlohmann::json;

namespace {

constexpr auto wicked = "a\x1b[2Jb\u009b31mc\u202etxt\u2066d\u200fe\x7f";
constexpr auto seen = "a\\u001b[2Jb\\u009b31mc\\u202etxt\\u2066d\\u200fe\\u007f";

template <class Print>
std::string printed(Print print) {
  std::ostringstream out;
  {
    const visible_output visible(out);
    print(out);
  }
  return out.str();
}

}  // namespace

TEST_CASE("visible output: what would drive a terminal is written out, lines and tabs stay") {
  CHECK(printed([](auto& out) { out << wicked << "\n\tnext ☕\n"; }) == std::string(seen) + "\n\tnext ☕\n");
  CHECK(printed([](auto& out) { out << "no end of line \x9b"; }) == "no end of line \\x9b");
}

TEST_CASE("visible output: a character that is split across writes stays intact") {
  CHECK(printed([](auto& out) {
          for (const char c : std::string("\u202e ☕\n")) out << c;
        }) == "\\u202e ☕\n");
}

TEST_CASE("visible output: a flush writes the buffered output in order") {
  std::stringbuf below;
  std::ostream out(&below);
  const visible_output visible(out);
  out << "half\a line" << std::flush;
  CHECK(below.str() == "half\\u0007 line");
  out << " and more";
  CHECK(below.str() == "half\\u0007 line");
}

TEST_CASE("visible output: JSON stays valid and keeps its meaning") {
  const json document{{"name", wicked}, {"text", "line\nnext\t\"quoted\" \\ \u0085"}};
  const auto text = printed([&](auto& out) { out << document.dump(2) << '\n'; });
  CHECK(json::parse(text) == document);
  CHECK(text.find('\x1b') == std::string::npos);
  CHECK(text.find("\u202e") == std::string::npos);
}

TEST_CASE("visible output: a table cell's width is its displayed width") {
  std::ostringstream out;
  print_table(out, json::array({{{"a", "\u202ex"}, {"b", 1}}, {{"a", "yy"}, {"b", 2}}}), {"a", "b"}, "");
  CHECK(out.str() == "a        b\n\\u202ex  1\nyy       2\n");
}

TEST_CASE("terminal: a table is padded by display width") {
  const json rows{{{"a", "커피"}, {"b", 1}}, {{"a", "cafe\u0301"}, {"b", 2}}, {{"a", "latte"}, {"b", 3}}};
  CHECK(printed([&](std::ostream& out) { print_table(out, rows, {}, {}); }) == "a      b\n커피   1\ncafe\u0301   2\nlatte  3\n");
}

}  // namespace crema::cli::visible_output_test
