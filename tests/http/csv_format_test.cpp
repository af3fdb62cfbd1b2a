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
  static field_list fields() { return {field<&bill::items>("items").items(0, 9), field<&bill::tip>("tip").omitted_if_null()}; }
};

struct guest {
  decimal index;
  std::optional<bill> paid;
  static field_list fields() { return {field<&guest::index>("index"), field<&guest::paid>("paid")}; }
};

struct party {
  static constexpr std::string_view type_name = "party";
  std::string name;
  std::vector<guest> guests;
  static field_list fields() { return {field<&party::name>("name"), field<&party::guests>("guests").items(0, 9)}; }
};

struct visit {
  static constexpr std::string_view type_name = "visit";
  timestamp at;
  static field_list fields() { return {field<&visit::at>("at")}; }
};

template <class Row>
std::string file_of(Row row, std::string_view accept = "text/csv", std::string_view time_zone = "UTC") {
  const auto format = csv_format::of(type_of<Row>(), accept, time_zone);
  if (!format) return format.why().field + ": " + format.why().detail;
  std::string out;
  format->append_names(out);
  format->append_rows(out, std::array{stored_row{7, 1, value::of(std::move(row))}});
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  REQUIRE(out.starts_with(byte_order_mark) != accept.ends_with("bom=false"));
  return out.starts_with(byte_order_mark) ? out.substr(byte_order_mark.size()) : out;
}

// Those of the only row, after its id.
std::string cells(auto... arguments) {
  const auto file = file_of(arguments...);
  const auto line = file.substr(file.find('\n') + 1);
  REQUIRE((line.starts_with("7,") && line.ends_with("\r\n")));
  return line.substr(2, line.size() - 4);
}

}  // namespace

TEST_CASE("csv: a line of names, quotes where they are needed, and no formula") {
  CHECK(file_of(note{"tea"}) == "id,text\r\n7,tea\r\n");
  CHECK(cells(note{"say \"hi\", twice\n"}) == "\"say \"\"hi\"\", twice\n\"");
  for (const std::string plain : {"", "coffee", "202102"}) CHECK(cells(note{plain}) == plain);
  for (const std::string formula : {"=1+1", "+A1", "-1", "@SUM(A1)"}) CHECK(cells(note{formula}) == "'" + formula);
  CHECK(cells(note{"\t=1"}) == "\"'\t'=1\"");
  CHECK(file_of(note{"tea"}, "text/csv;bom=false") == "id,text\r\n7,tea\r\n");
}

TEST_CASE("csv: no formula begins after a separator inside a text") {
  for (const std::string separator : {",", ";", "\t", "\r", "\n"}) {
    CHECK(cells(note{"tea" + separator + "=A1"}) == "\"tea" + separator + "'=A1\"");
    CHECK(cells(note{"tea" + separator + "\"@A1"}) == "\"tea" + separator + "'\"\"@A1\"");
  }
  CHECK(cells(note{"a=b; c-d"}) == "\"a=b; c-d\"");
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
}

TEST_CASE("csv: a field that JSON omits has a column, and a list has its length") {
  CHECK(file_of(bill{{item{2}}, money{1250, "KWD"}}) == "id,items.count,tip.amount,tip.currency\r\n7,1,1.250,KWD\r\n");
  CHECK(cells(bill{}) == "0,,");
}

TEST_CASE("csv: a list has a line for each item, which repeats no amount") {
  const bill two{{item{2, money{395, "EUR"}}, item{1}}, money{50, "EUR"}};
  CHECK(file_of(two, "text/csv;items=items") ==
        "id,items.index,items.qty,items.amt.amount,items.amt.currency\r\n7,0,2,3.95,EUR\r\n7,1,1,,\r\n");
  CHECK(file_of(party{}, "text/csv;items=guests").starts_with("id,name,guests.index,guests.index_2,"));
  const auto inner = file_of(party{"Kim", {guest{}, guest{{}, bill{}}, guest{decimal(5), two}}}, "text/csv; items=\"guests.paid.items\"");
  CHECK(inner.starts_with("id,name,guests.index,guests.paid.items.index,guests.paid.items.qty,"));
  CHECK(inner.ends_with("currency\r\n7,Kim,2,0,2,3.95,EUR\r\n7,Kim,2,1,1,,\r\n"));
}

TEST_CASE("csv: a decimal comma changes numbers and separators, and no text") {
  const party one{"No. 1", {guest{decimal(7, 500'000), bill{{}, money{-395, "EUR"}}}}};
  CHECK(
      file_of(one, "text/csv;decimal=comma;items=guests").ends_with(";guests.paid.tip.currency\r\n7;No. 1;0;\"7,5\";0;\"-3,95\";EUR\r\n"));
}

TEST_CASE("csv: an unknown list or decimal sign is rejected") {
  CHECK(file_of(party{}, "text/csv;items=name") == "Accept: The parameter 'items' must name a list: guests, guests.paid.items.");
  CHECK(file_of(note{}, "text/csv;items=text").ends_with("leave it out."));
  CHECK(file_of(note{}, "text/csv;decimal=dot").ends_with("'point' or 'comma'."));
}

TEST_CASE("csv: times are local, also in summer") {
  const visit winter{{1798761540123}}, summer{{1782864000000}};
  CHECK(cells(winter, "text/csv", "Europe/Berlin") == "2027-01-01T00:59:00");
  CHECK(cells(summer, "text/csv", "Europe/Berlin") == "2026-07-01T02:00:00");
  CHECK(cells(winter, "text/csv;times=rfc3339", "Europe/Berlin") == "2026-12-31T23:59:00.123Z");
}

}  // namespace crema::http::csv_format_test
