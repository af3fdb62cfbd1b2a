// CSV files as people save them, converted to commands. tests/contract/test_import_csv.py has the command line and a real node.
#include "app/import/csv_conversion.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <nlohmann/json.hpp>

#include <crema/money.hpp>
#include <crema/system_builder.hpp>
#include "core/encoding/flat_table.hpp"
#include "core/encoding/json.hpp"
#include "core/encoding/spreadsheet_text.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rng.hpp"

namespace crema::csv::conversion_test {

using Catch::Contains;
using nlohmann::json;

struct item {
  std::int64_t qty = 0;
  money price;
  std::vector<std::string> tags;
  static field_list fields() {
    return {field<&item::qty>("qty").mandatory().at_least(1), field<&item::price>("price"), field<&item::tags>("tags").items(0, 3)};
  }
};
struct place {
  std::string city;
  static field_list fields() { return {field<&place::city>("city")}; }
};
struct details {
  std::string name;
  std::int64_t units = 0;
  std::optional<decimal> rate;
  std::optional<money> total;
  std::optional<calendar_date> day;
  std::optional<timestamp> at;
  std::optional<bool> is_paid;
  std::optional<place> address;
  std::vector<item> lines;
  static field_list fields() {
    return {field<&details::name>("customerName").mandatory().length(1, 40),
            field<&details::units>("units"),
            field<&details::rate>("rate"),
            field<&details::total>("total"),
            field<&details::day>("day"),
            field<&details::at>("at"),
            field<&details::is_paid>("paid"),
            field<&details::address>("address"),
            field<&details::lines>("lines").items(0, 3)};
  }
};
struct order : state<"order", details> {};
struct import_order : command<"import_order", details> {};
struct create_order : command<"create_order", details> {};
struct imported : event<"Imported", details> {};
result<outcome> decide(const order&, const import_order& c, const given&) { return record_event<imported>(c); }
result<outcome> decide(const order&, const create_order& c, const given&) { return record_event<imported>(c); }

namespace {

const system_declaration& declared() {
  static const auto system = [] {
    system_builder s("trade");
    s.context<order>("order", "order", "orders")
        .handles<import_order, create_order>()
        .records<imported>()
        .on_create<create_order>()
        .for_import_only<import_order>();
    return std::move(s).build();
  }();
  return system;
}

struct files {
  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(directory.path / name, std::ios::binary) << text;
    return directory.path / name;
  }
  files& with_items(const std::string& list, const std::string& text) {
    given.item_files.emplace_back(list, write(list + ".csv", text));
    return *this;
  }
  // The commands by their line numbers.
  std::map<std::uint64_t, json> lines_of(const std::string& text) {
    auto converted = convert(declared(), write("orders.csv", text), given, [](const auto&...) {});
    notes = converted.notes;
    std::map<std::uint64_t, json> all;
    std::uint64_t number = 1;
    converted.lines.seekg(0);
    for (std::string line; std::getline(converted.lines, line); ++number)
      if (!line.empty()) all[number] = json_or_throw(line);
    return all;
  }
  json fields_of(const std::string& text) {
    auto all = json::array();
    for (const auto& [number, line] : lines_of(text)) all.push_back(line.at("fields"));
    return all;
  }
  // The value of the first of these cells in a column.
  json first_of(const std::string& column, const std::vector<std::string>& cells) {
    auto text = "customerName;" + column + "\n";
    for (const auto& cell : cells) text += "Ann;" + enclosed(cell, '"') + "\n";
    return fields_of(text).at(0).at(column);
  }

  tests::temporary_directory directory;
  options given{.command = "import_order", .currency = "EUR", .time_zone = "UTC"};
  std::vector<std::string> notes;
};

json euros(std::int64_t cents) { return {{"amount", cents}, {"currency", "EUR"}}; }

using cases = std::vector<std::tuple<std::string, std::vector<std::string>, json>>;

}  // namespace

TEST_CASE("csv import: a file gives the same commands however it was saved") {
  const auto clean = files().fields_of("customerName,units,total,day,paid\nZoë,1234,1234.50,1997-03-14,true\n\"a,b;\"\"c\"\"\",0,,,\n");
  REQUIRE(clean == json{{{"customerName", "Zoë"}, {"units", 1234}, {"total", euros(123450)}, {"day", "1997-03-14"}, {"paid", true}},
                        {{"customerName", "a,b;\"c\""}, {"units", 0}, {"total", nullptr}, {"day", nullptr}, {"paid", nullptr}}});
  const std::string second = "\"a,b;\"\"c\"\"\"";
  const auto saved = GENERATE_COPY(Catch::Generators::values<std::string>({
      "\xEF\xBB\xBF\"Customer Name\";UNITS;Total;Day;Paid\r\nZoë;1.234;1.234,50 €;14.03.1997;WAHR\r\n" + second + ";0;NULL;;\r\n;;;;\r\n",
      "sep=;\nOrders of 1997\n\ncustomer_name;units;total;day;paid;\n\nZoë;1 234;1234,5;14. März 1997 00:00;ja;\n" + second + ";0;;;;",
      "Units\t\t\r\rpaid\tday\ttotal\tunits\tcustomername\rY\t1997. 3. 14. 오전 12:00:00\t1,234.50\t1,234\tZoë\r\\N\t\t\t0\t" + second,
      "customerName , units, total, day, paid\nZoë , 1234, \"1234.5000\", 3/14/1997, 1\n" + second + " , 0, , , \n",
  }));
  CHECK(files().fields_of(saved) == clean);
}

TEST_CASE("csv import: a cell is read as its writer meant it") {
  const auto [column, cells, meant] = GENERATE(Catch::Generators::from_range(cases{
      {"units", {"-12"}, -12},
      {"units", {"12,00"}, 12},
      {"units", {"1,234", "1,234,567"}, 1234},
      {"units", {"(1'234)"}, -1234},
      {"rate", {"1,234", "0,5"}, 1.234},
      {"rate", {"1.234", "0,5"}, 1234.0},
      {"rate", {"0.123"}, 0.123},
      {"rate", {"15 %"}, 0.15},
      {"rate", {"5E-2"}, 0.05},
      {"rate", {",5"}, 0.5},
      {"total", {"18"}, euros(1800)},
      {"total", {"12,- €"}, euros(1200)},
      {"total", {" -   €"}, euros(0)},
      {"total", {"EUR -0.07"}, euros(-7)},
      {"total", {"32.379999999999995"}, euros(3238)},
      {"day", {"03/04/1997", "13/04/1997"}, "1997-04-03"},
      {"day", {"03/04/1997", "04/13/1997"}, "1997-03-04"},
      {"day", {"03/03/1997"}, "1997-03-03"},
      {"day", {"03.04.1997"}, "1997-04-03"},
      {"day", {"19970403"}, "1997-04-03"},
      {"day", {"1997년 4월 3일 목요일"}, "1997-04-03"},
      {"day", {"Thursday, April 3rd, 1997"}, "1997-04-03"},
      {"day", {"03-APR-1997"}, "1997-04-03"},
      {"day", {"1997-04-03 00:00:00.000"}, "1997-04-03"},
      {"at", {"20190301"}, "2019-03-01T00:00:00.000Z"},
      {"at", {"3/14/1997 12:05 AM"}, "1997-03-14T00:05:00.000Z"},
      {"at", {"1997-03-14 오후 1:05:09"}, "1997-03-14T13:05:09.000Z"},
      {"at", {"1997-03-14 13:05:09.123456+09"}, "1997-03-14T13:05:09.123+09:00"},
      {"at", {"1997-03-14T13:05:09Z"}, "1997-03-14T13:05:09.000Z"},
      {"paid", {"거짓"}, false},
  }));
  CAPTURE(cells);
  CHECK(files().first_of(column, cells) == meant);
}

TEST_CASE("csv import: an ambiguous or invalid cell is reported with its line, its column and the remedy") {
  const auto [column, cells, reason] = GENERATE(Catch::Generators::from_range(cases{
      {"rate", {"1,234"}, "--decimal-mark"},
      {"rate", {"1.234", "1.5", "1,5"}, "--decimal-mark"},
      {"units", {"1.000"}, "--decimal-mark"},
      {"units", {"1,5"}, "is not a whole number"},
      {"units", {"1,23,4"}, "is not a number"},
      {"units", {"1.2E+11"}, "has an exponent"},
      {"units", {"99999999999999999999"}, "is too large"},
      {"units", {"NULL"}, "--default units=VALUE"},
      {"total", {"18.0050"}, "more decimal places than EUR"},
      {"total", {"$18"}, "is not in EUR"},
      {"day", {"03/04/1997"}, "--date-order"},
      {"day", {"04.13.1997"}, "--date-order"},
      {"day", {"14.03.97"}, "--first-year"},
      {"day", {"1997-02-29"}, "is not a date that exists"},
      {"day", {"35503"}, "is not a date"},
      {"day", {"1997-03-14 08:00"}, "would be lost"},
      {"paid", {"maybe"}, "neither true nor false"},
  }));
  CAPTURE(cells);
  CHECK_THROWS_WITH(files().first_of(column, cells), Contains("orders.csv:2: column '" + column + "': ") && Contains(reason));
}

TEST_CASE("csv import: options settle what the file leaves open") {
  files f;
  f.given.decimal_mark = ',';
  f.given.order_of_dates = date_order::dmy;
  f.given.first_year = 1950;
  f.given.time_zone = "Europe/Berlin";
  f.given.defaults = {{"units", "7"}};
  CHECK(f.first_of("rate", {"1,234"}) == 1.234);
  CHECK_THROWS_WITH(f.first_of("rate", {"1.5"}), Contains("with the given --decimal-mark"));
  CHECK(f.first_of("day", {"03/04/49"}) == "2049-04-03");
  CHECK(f.first_of("day", {"03/04/50"}) == "1950-04-03");
  CHECK(f.first_of("units", {""}) == 7);
  CHECK(f.first_of("at", {"2021-07-01 12:00"}) == "2021-07-01T10:00:00.000Z");
  CHECK_THAT(f.notes.back(), Contains("time zone Europe/Berlin"));
  CHECK_THROWS_WITH(f.first_of("at", {"2021-03-28 02:30"}), Contains("does not exist in Europe/Berlin"));
  CHECK_THROWS_WITH(f.first_of("at", {"2021-10-31 02:30"}), Contains("occurs twice"));
  f.given.currency.clear();
  CHECK_THROWS_WITH(f.first_of("total", {"$18"}), Contains("--currency"));
  CHECK(f.first_of("total", {"₩1.000"}) == json{{"amount", 1000}, {"currency", "KRW"}});
  CHECK(f.fields_of("customerName;total;currency\nAnn;1,250;kwd\n")[0]["total"] == json{{"amount", 1250}, {"currency", "KWD"}});
}

TEST_CASE("csv import: another encoding is read only if it is named") {
  files f;
  const std::string korean = "customerName\nAnn\n\xB1\xE8\n";
  CHECK_THROWS_WITH(f.fields_of(korean), Contains("orders.csv:3: The text is not valid UTF-8") && Contains("--encoding"));
  f.given.encoding = "cp949";
  CHECK(f.fields_of(korean)[1]["customerName"] == "김");
  f.given.encoding = "none such";
  CHECK_THROWS_WITH(f.fields_of(korean), Contains("this encoding is unknown"));
}

TEST_CASE("csv import: columns are matched by name or by option, and the others are listed") {
  files f;
  CHECK_THROWS_WITH(f.fields_of("Kunde,units\nAnn,1\n"), Contains("'customerName' is mandatory") && Contains("unused: 'Kunde'"));
  CHECK_THROWS_WITH(f.fields_of("a,b\n1,2\n"), Contains("has no header"));
  CHECK_THROWS_WITH(f.fields_of("customerName,customer name\nAnn,Bob\n"), Contains("also matches"));
  f.given.columns = {{"customerName", "kunde"}};
  const auto lines = f.lines_of("Title\nKunde,ID,City,fax\n\"Ann\nLee\",7,Bonn,1\nBob,8,,2\n");
  CHECK(lines.at(3) ==
        json{{"command", "import_order"}, {"id", 7}, {"fields", {{"customerName", "Ann\nLee"}, {"address", {{"city", "Bonn"}}}}}});
  CHECK(lines.at(5).at("fields").at("address").is_null());
  CHECK_THAT(f.notes.at(0), Contains("the header is in line 2"));
  CHECK_THAT(f.notes.at(1), Contains("not used: 'fax'."));
  CHECK_THAT(f.notes.at(2), Contains("no column") && Contains("'units'"));
  f.given.columns = {{"custommerName", "kunde"}};
  CHECK_THROWS_WITH(f.fields_of("Kunde\nAnn\n"), Contains("has no field 'custommerName'"));
}

TEST_CASE("csv import: a damaged row is an error, and never swallows or shifts data") {
  const auto [rows, reason] = GENERATE(Catch::Generators::table<std::string, std::string>({
      {"Ann,1,x,y\n", "orders.csv:2: The row has 4 cells"},
      {"Lee, Ann,1,\n", "orders.csv:2: The row has 4 cells"},
      {"Ann,1,x\nBob,2", "orders.csv:3: The row has 2 cells"},
      {"Ann,1,x\nBob", "orders.csv:3: The row has 1 cell, but"},
      {"Ann,1,\"x\nBob,2,y\n", "orders.csv:2: column 3: The cell begins with a quote"},
      {"Ann,1,\"x\nBob,2,\"y\"\n", "orders.csv:2: column 3: The cell begins with a quote"},
      {"Ann,1,\"" + std::string(reader::row_bytes_max + 1, 'x'), "orders.csv:2: The row has more than 16 MiB"},
      {std::string(41, 'n') + ",1,x\n", "orders.csv:2: column 'customerName': Field 'customerName' must have"},
  }));
  CHECK_THROWS_WITH(files().fields_of("customerName,units,note\n" + rows), Contains(reason));
}

TEST_CASE("csv import: only data become commands, and no data are ignored") {
  const std::string header = "Order ID,customerName,city\n";
  const auto lines = files().lines_of(header + "--,---,----\n7,Ann,Bonn\n" + header + "3,Bob,Ulm\n");
  CHECK((lines.size() == 2 && lines.at(3)["id"] == 7 && lines.at(5)["id"] == 3));
  CHECK_THROWS_WITH(files().lines_of("7,Ann,Bonn\n" + header), Contains("orders.csv:1: This row looks like data"));
  CHECK_THROWS_WITH(files().first_of("day", {"13/04/1997", "04/13/1997"}), Contains("orders.csv:3: ") && Contains("another order"));
  files korean;
  korean.given.currency = "KRW";
  CHECK(korean.fields_of("customerName,total\nAnn,\"\\12,000\"\n")[0]["total"]["amount"] == 12000);
}

TEST_CASE("csv import: items are joined to their rows in any order, and none is lost or doubled") {
  const std::string orders = "id,customerName\n1,Ann\n2,Bob\n3,Cy\n";
  const auto all = files().with_items("lines", "id;order_id;qty;price\n1;2;1;0,5\n2;1,00;2;1\n3;2;3;2\n").fields_of(orders);
  CHECK(all[0]["lines"] == json::array({{{"qty", 2}, {"price", euros(100)}}}));
  CHECK(all[1]["lines"] == json{{{"qty", 1}, {"price", euros(50)}}, {{"qty", 3}, {"price", euros(200)}}});
  CHECK(all[2]["lines"] == json::array());
  const auto with = [&](const std::string& items, const std::string& more = "") {
    files().with_items("lines", items).fields_of(orders + more);
  };
  CHECK_THROWS_WITH(with("id,qty\n1,1\n"), Contains("--key id=COLUMN"));
  CHECK_THROWS_WITH(with("orderId,qty\n1,1\n9,1\n"), Contains("lines.csv:3: column 'orderId': '9' belongs to no row"));
  CHECK_THROWS_WITH(with("orderId,qty\n1,1\n2,1\n1,0\n"), Contains("lines.csv:4: column 'qty': Field 'lines[1].qty' must be at least 1"));
  CHECK_THROWS_WITH(with("orderId,qty\n1,1\n1,1\n1,1\n1,1\n"), Contains("more items for this row than the 3"));
  CHECK_THROWS_WITH(with("orderId,qty\n1,1\n", "1,Di\n"), Contains("orders.csv:5: column 'id': Line 2 has the same key"));
}

TEST_CASE("csv import: the files of an export are read back, also a list within a list") {
  const std::string orders = "id,customerName,total.amount,total.currency,lines.count\n7,'=1+1;'-2,1.250,KWD,2\n8,\"=\"\"NULL\"\"\",,,0\n";
  CHECK_THROWS_WITH(files().fields_of(orders), Contains("Add --items lines=FILE"));
  const auto all = files()
                       .with_items("lines", "id,customerName,lines.index,lines.qty,lines.tags.count\n7,x,1,5,1\n7,x,0,4,0\n")
                       .with_items("lines.tags", "id,lines.index,lines.qty,lines.tags.index,lines.tags.value\n7,1,5,0,\"=\"\"007\"\"\"\n")
                       .fields_of(orders);
  CHECK(all[0] == json{{"customerName", "=1+1;-2"},
                       {"total", {{"amount", 1250}, {"currency", "KWD"}}},
                       {"lines", {{{"qty", 4}, {"tags", json::array()}}, {{"qty", 5}, {"tags", {"007"}}}}}});
  CHECK(all[1]["customerName"] == "NULL");
  CHECK(files().fields_of("Customer Name\n'=1\n")[0]["customerName"] == "'=1");  // no export has this header
}

TEST_CASE("csv import: any text survives an export, a file and an import") {
  testing::rng random(180);
  std::string file = "id,customerName\n";
  auto texts = json::array();
  for (int id = 1; id <= 20'000; ++id) {
    const std::vector<std::string> pieces{"'", "\"", "=", "+", "-", "@", ",", ";", "\t", "\r", "\n", " ", "0", "a", "é", "NULL"};
    std::string text;
    for (auto left = 1 + random.below(6); left > 0; --left) text += pieces[random.below(pieces.size())];
    std::string cell;
    text_appender pieces_of_cell(cell);
    append_spreadsheet_text(pieces_of_cell, text, random.one_in(2));
    file += std::to_string(id) + "," + enclosed(pieces_of_cell.flush(), '"') + "\r\n";
    texts.push_back({{"customerName", text}});
  }
  const auto read = files().fields_of(file);
  REQUIRE(read.size() == texts.size());
  for (std::size_t i = 0; i < read.size(); ++i)
    if (read[i] != texts[i]) FAIL(dump_json(read[i]) + " in place of " + dump_json(texts[i]));
}

}  // namespace crema::csv::conversion_test
