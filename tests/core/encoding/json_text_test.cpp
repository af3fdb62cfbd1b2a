// Parsing of a caller's JSON, before its fields are known.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <random>
#include <string>

#include "core/encoding/parsed_json.hpp"

namespace crema::json_text_test {

namespace {

rejection rejected(std::string_view text) {
  auto read = parse_json(text, 8);
  if (read) FAIL("accepted: " << text);
  return read.why();
}

}  // namespace

TEST_CASE("json text: a valid document is parsed to its values, and members are sorted by name") {
  const auto read = parse_json(R"({"c":{"a":"\u00e9\n"},"a":[1,-2,18446744073709551615,"x",null,true,{"b":{}},[]]})", 8);
  const auto& items = read->root.items.at(0).items;
  const std::vector<std::pair<json_kind, std::string_view>> expected{
      {json_kind::integer, "1"}, {json_kind::integer, "-2"}, {json_kind::integer, "18446744073709551615"},
      {json_kind::string, "x"},  {json_kind::null, ""},      {json_kind::boolean, "true"},
      {json_kind::object, ""},   {json_kind::array, ""}};
  REQUIRE(items.size() == expected.size());
  for (std::size_t i = 0; i < items.size(); ++i) CHECK(std::pair(items[i].kind, items[i].text) == expected[i]);
  CHECK(items[6].find("b")->is(json_kind::object));
  CHECK(read->root.find("c")->find("a")->text == "é\n");
  CHECK(read->root.find("b") == nullptr);
  CHECK(read->root.find("a")->find("") == nullptr);  // items of an array have no names
  CHECK(parse_json("7", 8)->root.text == "7");
}

TEST_CASE("json text: a number that a double would round keeps its characters") {
  for (const std::string_view text : {"9007199254740993.0", "0.10", "1e3", "123456789012345678901234567890"}) {
    const auto read = parse_json(text, 8);
    CHECK(read->root.is(json_kind::number));
    CHECK(read->root.text == text);
  }
  CHECK(parse_json("-0", 8)->root.text == "0");
}

TEST_CASE("json text: a member that is named twice is rejected by its name, at any depth") {
  CHECK(rejected(R"({"qty":1,"qty":2})").detail == "The body names 'qty' twice; send it once.");
  CHECK(rejected(R"({"qty":1,"qty":1})").kind == rejection_kind::malformed);
  CHECK(rejected(R"({"qty":1,"\u0071ty":1})").field == "qty");
  CHECK(rejected(R"({"a":[{"b":{"c":1,"d":2,"c":3}}]})").field == "c");
  CHECK(parse_json(R"({"a":{"a":1},"b":{"a":2}})", 8).ok());
}

TEST_CASE("json text: invalid JSON, excessive nesting and out-of-range numbers are rejected") {
  for (const auto* wrong : {"", "{", "{}}", "{'a':1}", R"({"a":01})", R"({"a":1.})", R"({"a":+1})", R"({"a":.5})", R"({"a":NaN})",
                            R"({"a":1,})", R"({"a" 1})", "// no\n{}"}) {
    INFO(wrong);
    CHECK(rejected(wrong).detail.starts_with("The body is not JSON: "));
  }
  CHECK(rejected("{\"a\":\"\xff\"}").detail == "The body is not JSON in UTF-8: error at byte 7.");
  CHECK(parse_json(std::string(8, '[') + std::string(8, ']'), 8).ok());
  CHECK(rejected(std::string(9, '[') + std::string(9, ']')).detail == "The body is nested more than 8 deep.");
  CHECK(rejected(std::string(100'000, '[')).detail == "The body is nested more than 8 deep.");
  CHECK(rejected(R"({"a":1e999})").detail == "The body holds a number that is out of range.");
}

TEST_CASE("json text: a zero byte does not end the text, and an error names its byte") {
  CHECK(rejected(std::string_view("{}\0{", 4)).detail == "The body is not JSON: syntax error at byte 3.");
  CHECK(rejected(R"({"a":"b)").detail == "The body is not JSON: it ends too early, at byte 8.");
}

// Some handlers pass an accepted body on to nlohmann/json, so the two parsers must agree.
TEST_CASE("json text: given any sequence of tokens, then it is accepted exactly if nlohmann/json accepts it, with the same texts") {
  const std::vector<std::string> pieces{"[",
                                        "]",
                                        ",",
                                        "\"",
                                        "\"",
                                        "\\",
                                        "\\n",
                                        "\\u00e9",
                                        "\\ud83d",
                                        "\\ude00",
                                        "é",
                                        "\xC3",
                                        "\xED\xA0\x80",
                                        "\t",
                                        " ",
                                        "0",
                                        "1",
                                        "9999999999",
                                        "-",
                                        ".",
                                        "e",
                                        "E+",
                                        "e-",
                                        "308",
                                        "true",
                                        "nul",
                                        "a",
                                        "/",
                                        "\\u0000",
                                        "\xEF\xBB\xBF",
                                        "\xF4\x90\x80\x80",
                                        "\xC0\x80"};
  std::mt19937 random(136);
  int accepted = 0;
  for (int i = 0; i < 200'000; ++i) {
    std::string text;
    for (auto left = 1 + random() % 5; left > 0; --left) text += pieces[random() % pieces.size()];
    if (i % 2 == 0) text = '"' + text + '"';
    const auto own = parse_json(text);
    const auto other = nlohmann::json::parse(text, nullptr, false);
    if (!own && other == 0.0 && text.find("9999999999") != std::string::npos) continue;  // an exponent that exceeds 32 bits is rejected
    if (own.ok() == other.is_discarded() || (other.is_string() && own->root.text != other.get<std::string>())) FAIL(text);
    accepted += own.ok() ? 1 : 0;
  }
  CHECK(accepted > 10'000);
}

}  // namespace crema::json_text_test
