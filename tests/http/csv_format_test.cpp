#include "http/resources/csv_format.hpp"

#include <catch2/catch.hpp>

#include <crema/money.hpp>

namespace crema::http::csv_format_test {

namespace {

struct note {
  static constexpr std::string_view type_name = "note";
  std::string text;
  bool kept = true;
  static field_list fields() { return {field<&note::text>("text"), field<&note::kept>("kept").hide()}; }
};

struct item {
  static constexpr std::string_view type_name = "item";
  std::int64_t qty = 0;
  std::optional<money> amt;
  static field_list fields() { return {field<&item::qty>("qty"), field<&item::amt>("amt")}; }
};

struct bill {
  static constexpr std::string_view type_name = "bill";
  std::vector<item> items;
  std::optional<money> tip;
  static field_list fields() { return {field<&bill::items>("items").items(0, 9), field<&bill::tip>("tip")}; }
};

struct visit {
  static constexpr std::string_view type_name = "visit";
  timestamp at;
  static field_list fields() { return {field<&visit::at>("at")}; }
};

std::string names(const record_type& type) {
  std::string out;
  csv_format::append_names(out, type);
  return out;
}

std::string cells(auto row, const csv_format& format = {}) {
  std::string out;
  format.append_row(out, {7, 1, value::of(std::move(row))});
  REQUIRE((out.starts_with("7,") && out.ends_with("\r\n")));
  return out.substr(2, out.size() - 4);
}

}  // namespace

TEST_CASE("csv: a line of names, quotes where they are needed, and no formula") {
  CHECK(names(type_of<note>()) == "id,text\r\n");
  CHECK(cells(note{"say \"hi\", twice\n"}) == "\"say \"\"hi\"\", twice\n\"");
  for (const std::string plain : {"", "coffee", "202102"}) CHECK(cells(note{plain}) == plain);
  for (const std::string formula : {"=1+1", "+A1", "-1", "@SUM(A1)"}) CHECK(cells(note{formula}) == "'" + formula);
  CHECK(cells(note{"\t=1"}) == "\"'\t=1\"");
  CHECK(cells(note{"tea;=A1"}) == "\"tea;=A1\"");
}

TEST_CASE("csv: digits that a spreadsheet would change stay a text") {
  for (const std::string digits : {"01012345678", "+4915123456789", "+49 (151) 234-5", "1234567890123456"})
    CHECK(cells(note{digits}) == "\"=\"\"" + digits + "\"\"\"");
  CHECK(cells(note{"+1\"+\"1"}) == "\"'+1\"\"+\"\"1\"");
}

TEST_CASE("csv: amounts are in major units, with their currency") {
  CHECK(cells(item{2, money{-5, "EUR"}}) == "2,-0.05,EUR");
  CHECK(cells(item{2, money{1250, "KRW"}}) == "2,1250,KRW");
  CHECK(cells(item{2, money{}}) == "2,0,XXX");
  CHECK(names(type_of<bill>()) == "id,items,tip.amount,tip.currency\r\n");
  CHECK(cells(bill{{{2, money{1250, "EUR"}}}, money{1250, "KWD"}}) ==
        R"("[{""qty"":2,""amt"":{""amount"":12.50,""currency"":""EUR""}}]",1.250,KWD)");
  CHECK(cells(bill{}) == "[],,");
}

TEST_CASE("csv: times are local, also in summer") {
  const visit winter{{1798761540123}}, summer{{1782864000000}};
  CHECK(cells(winter, {"Europe/Berlin"}) == "2027-01-01T00:59:00");
  CHECK(cells(summer, {"Europe/Berlin"}) == "2026-07-01T02:00:00");
  CHECK(cells(winter, {"Europe/Berlin", time_format::rfc3339}) == "2026-12-31T23:59:00.123Z");
}

}  // namespace crema::http::csv_format_test
