// Records, lists and money as fields: bytes, JSON, finders, sums, and what a declaration may not do. tests/nested has a whole program.
#include "core/values/nested.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"
#include "core/reads/declared_sums.hpp"
#include "tests/nested/baskets.hpp"

namespace crema::nested_test {

using namespace baskets;
using Catch::Contains;

namespace {

basket full() {
  basket b;
  b.lines = {{"tea", 2, {1250, "EUR"}, 1}, {"", 0, {}, 2}};
  b.seats = {8, 0, 8};
  b.contacts = {{"010", "1111"}};
  b.delivery = baskets::address{"Busan", {}, timestamp{0}, 0.5_dec, false};
  b.grid = {{1, std::nullopt, 0}, {}};
  return b;
}

std::string json_of(const value& v) {
  std::string text = "{";
  append_json_fields(text, v.type(), v.data());
  return text + "}";
}

bool equal(const value& a, const value& b) {
  return std::ranges::all_of(a.type().fields, [&](const auto& f) { return f.get(a.data()) == f.get(b.data()); });
}

const std::string tea = R"({"name":"tea","price":{"amount":1,"currency":"EUR"}})";

result<value> read(const std::string& members) {
  const auto sent = read_record(type_of<open_basket>(), type_of<open_basket>(), parse_json("{" + members + "}")->root, {});
  if (!sent) return sent.why();
  return sent->first;
}

struct unbounded {
  std::vector<std::vector<int>> rows;
  static field_list fields() { return {field<&unbounded::rows>("rows").items(0, 2)}; }
};
struct tree {
  std::vector<tree> children;
  static field_list fields() { return {field<&tree::children>("children").items(0, 2)}; }
};
struct table : state<"table", unbounded> {};
struct shelf : state<"shelf", lines, seats, total> {};
struct shelf_filled : event<"ShelfFilled", lines, total> {};
struct shelf_emptied : event<"ShelfEmptied", seats> {};
struct shelf_set_up : event<"ShelfSetUp", seats> {};

void evolve(shelf& s, const shelf_filled& e) {
  s.lines.push_back(e.lines.front());
  s.total += e.total;
}
void evolve(shelf& s, const shelf_emptied& e) { std::erase(s.seats, e.seats.front()); }
void evolve(shelf& s, const shelf_set_up& e) {
  if (s.seats.empty()) s.seats = e.seats;
}

template <record State = shelf, class Declare>
void build(Declare declare) {
  system_builder s("s");
  auto context = s.context<State>("shelf", "shelf", "shelves");
  declare(context);
  std::move(s).build();
}

}  // namespace

TEST_CASE("nested: zeros, nulls and empty lists at any depth survive a round trip") {
  for (const auto& v : {value::of(full()), value::of(basket{})}) {
    std::string bytes;
    encode_fields(v.type(), v.data(), bytes);
    const auto back = decode_fields(v.type(), 1, bytes);
    CHECK(json_of(back) == json_of(v));
    CHECK(equal(back, v));
  }
}

TEST_CASE("nested: given a damaged byte anywhere, then decoding throws decode_error or gives a record") {
  const auto v = value::of(full());
  std::string bytes;
  encode_fields(v.type(), v.data(), bytes);
  std::size_t rejected = 0;
  for (std::size_t at = 0; at < bytes.size(); ++at)
    for (const int flipped : {0x01, 0x02, 0x04, 0x40, 0x80, 0xFF}) {
      auto damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ flipped);
      try {
        json_of(decode_fields(v.type(), 1, damaged));
      } catch (const decode_error&) { ++rejected; }
    }
  CHECK(rejected > bytes.size());
}

TEST_CASE("nested: an answer has no hidden parts, and stored JSON has them") {
  const auto v = value::of(full());
  CHECK(
      json_of(v) ==
      R"({"lines":[{"name":"tea","qty":2,"price":{"amount":1250,"currency":"EUR"}},{"name":"","qty":0,"price":{"amount":0,"currency":"XXX"}}],)"
      R"("seats":[8,0,8],"contacts":[{"phone":"010","card":"1111"}],)"
      R"("delivery":{"city":"Busan","day":null,"at":"1970-01-01T00:00:00.000Z","weight":0.5,"rings":false},)"
      R"("grid":[[1,null,0],[]],"total":{"amount":0,"currency":"XXX"},"status":"Open"})");
  basket back;
  for (const auto& f : v.type().fields)
    if (f.has_parts()) set_from_stored_json(f, &back, to_stored_json(std::get<nested>(f.get(v.data()))));
  CHECK(back.lines.at(1).position == 2);
  CHECK(equal(value::of(back), v));
}

TEST_CASE("nested: given a mistake in a request, then the rejection names its path and the fix") {
  const auto one = R"("lines":[)" + tea + "],";
  const std::vector<std::array<std::string, 3>> cases{
      {R"("lines":[])", "lines", "between 1 and 3 items; it has 0"},
      {R"("lines":{})", "lines", "be an array"},
      {R"("lines":[null])", "lines[0]", "be an object"},
      {R"("lines":[)" + tea + "," + tea + R"(,{"qty":-1}])", "lines[2].qty", "Field 'lines[2].qty' must be at least 0."},
      {R"("lines":[{"nmae":"a"}])", "lines[0].nmae", "did you mean 'name'?"},
      {R"("lines":[{"position":1}])", "lines[0].position", "There is no field"},
      {R"("lines":[{"qty":1,"quantity":1}])", "lines[0].qty", "sent once"},
      {R"("lines":[{"name":"a"}])", "lines[0].price", "is required"},
      {R"("lines":[{"price":12}])", "lines[0].price", "minor units"},
      {R"("lines":[{"price":{"amount":1}}])", "lines[0].price.currency", "is required"},
      {R"("lines":[{"price":{"amount":-1}}])", "lines[0].price.amount", "at least 0"},
      {R"("lines":[{"price":{"amount":1.5}}])", "lines[0].price.amount", "whole number of minor units"},
      {R"("lines":[{"price":{"currency":"XXX"}}])", "lines[0].price.currency", "ISO 4217"},
      {one + R"("seats":[1,2,3,4])", "seats", "at most 3 items; it has 4"},
      {one + R"("seats":[1,null])", "seats[1]", "an integer"},
      {one + R"("grid":[[],[1,2,3,4]])", "grid[1]", "at most 3 items"},
      {one + R"("grid":[[],[null,10]])", "grid[1][1]", "at most 9"},
      {one + R"("contacts":[{"phone":"1","card":"1"}])", "contacts[0].card", "four digits"}};
  for (const auto& [members, path, says] : cases) {
    const auto r = read(members);
    INFO(members);
    REQUIRE_FALSE(r.ok());
    CHECK(r.why().field == path);
    CHECK_THAT(r.why().detail, Contains(says));
  }
  const auto good = read(one + R"("seats":[1,"2",3],"contacts":[{"phone":"1","card":"40001111"}],"delivery":{})");
  const auto& c = *good->as<open_basket>();
  CHECK(c.seats == std::vector<std::int64_t>{1, 2, 3});
  CHECK(c.contacts.at(0).card == "1111");
  CHECK((c.lines.at(0).qty == 1 && c.delivery->rings && !c.grid));
}

TEST_CASE("nested: given a row that is sent back as it was read, then only a visible part that differs is a change") {
  auto present = full();
  const auto sent =
      read_record(type_of<add_seat>(), type_of<basket>(), parse_json(json_of(value::of(present)).replace(0, 1, R"({"seat":1,)"))->root, {});
  REQUIRE(sent.ok());
  CHECK(changed_since(sent->second, &present) == nullptr);
  present.lines[1].price.amount = 1;
  CHECK(changed_since(sent->second, &present) == type_of<basket>().find("lines"));
}

TEST_CASE("nested: texts get their canonical spelling at any depth") {
  text_formats formats;
  formats.parsers[&phone_numbers::format] = [](std::string_view text) -> result<std::string> {
    if (text == "x") return rejection::invalid({}, "be a number");
    return std::string(text.substr(0, 3));
  };
  auto b = full();
  b.contacts = {{"010"}, {"020 "}};
  CHECK(formats.canonical(value::of(b))->as<basket>()->contacts.at(1).phone == "020");
  b.contacts[1].phone = "x";
  CHECK(formats.canonical(value::of(b)).why().field == "contacts[1].phone");
}

TEST_CASE("nested: a list may not grow beyond its bound, and one that is beyond it may shrink") {
  const auto with_seats = [](std::size_t count) { return value::of(compose<basket>(basket{}, seats{std::vector<std::int64_t>(count)})); };
  CHECK_FALSE(exceeds_bounds(with_seats(2), with_seats(3)));
  CHECK(exceeds_bounds(with_seats(3), with_seats(4)).value().field == "seats");
  CHECK_FALSE(exceeds_bounds(with_seats(6), with_seats(5)));
  CHECK(exceeds_bounds(with_seats(5), with_seats(6)));
}

TEST_CASE("nested: a finder finds a row by each distinct item") {
  using arguments = std::vector<std::vector<scalar>>;
  const auto finders = declaration().contexts[0].resource->finders;
  const auto b = value::of(full());
  const std::string_view city = "Busan", euro = "EUR";
  CHECK(finders[0].arguments_of(b) == arguments{{std::int64_t{0}}, {std::int64_t{8}}});
  CHECK(finders[2].arguments_of(b) == arguments{{city, euro}, {city, no_currency}});
  CHECK(finders[2].arguments_of(b.with(*b.type().find("delivery"), {})).empty());
  CHECK(finders[2].path(b.type(), 1) == "lines.price.currency");
}

TEST_CASE("nested: money is summed by currency, and a sum beyond 64 bits is rejected") {
  const auto sum = declaration().views[1].resource.finders.back();
  const auto row = [](std::int64_t amount, const char* currency) {
    return stored_row{1, 1, value::of(compose<taking>(counted{}, total{{amount, currency}}))};
  };
  const auto sums = sums_of({row(1, "KRW"), row(20, "EUR"), row(300, "KRW")}, sum);
  REQUIRE(sums->size() == 2);
  CHECK(json_of(sums->at(0).row) == R"({"till":1,"count":1,"total":{"amount":20,"currency":"EUR"}})");
  CHECK(json_of(sums->at(1).row) == R"({"till":1,"count":2,"total":{"amount":301,"currency":"KRW"}})");
  CHECK_FALSE(sums_of({row(1, "KRW"), row(std::numeric_limits<std::int64_t>::max(), "KRW")}, sum).ok());
  auto many = row(1, "KRW");
  many.row = many.row.with(*many.row.type().find("count"), many.row.type().find("count")->member_max);
  CHECK_FALSE(sums_of({row(1, "KRW"), many}, sum).ok());
}

struct paid_and_refunded {
  money paid, refunded;
  static field_list fields() { return {field<&paid_and_refunded::paid>("paid"), field<&paid_and_refunded::refunded>("refunded")}; }
};
struct balance : row<"balance", paid_and_refunded> {};

TEST_CASE("nested: given money that is zero in no currency, then its row is summed with the others of its currency") {
  const auto of = [](money paid, money refunded) {
    return stored_row{1, 1, value::of(compose<balance>(paid_and_refunded{paid, refunded}))};
  };
  const auto sums = sums_of({of({5, "EUR"}, {}), of({7, "EUR"}, {2, "EUR"})}, {});
  REQUIRE(sums->size() == 1);
  CHECK(json_of(sums->at(0).row) == R"({"paid":{"amount":12,"currency":"EUR"},"refunded":{"amount":2,"currency":"EUR"}})");
}

struct birthdays {
  std::vector<calendar_date> birthdays;
  static field_list fields() { return {field<&birthdays::birthdays>("birthdays").items(1, 9).is_personal()}; }
};
struct family : state<"family", birthdays> {};

TEST_CASE("nested: given a list that needs an item, when it is left out, then the request is rejected") {
  CHECK(read_record(type_of<family>(), nlohmann::json::object()).why().field == "birthdays");
}

TEST_CASE("nested: a declaration that cannot work is rejected with the fix") {
  CHECK_NOTHROW(build([](auto& c) { c.template records<shelf_filled, shelf_emptied, shelf_set_up>(); }));
  CHECK_THROWS_WITH(build<table>([](auto&) {}), Contains("add .items(fewest, most)"));
  CHECK_THROWS_WITH(build<family>([](auto&) {}), Contains("could not be erased"));
  CHECK_THROWS_WITH(tree::fields(), Contains("contains itself"));
  CHECK_THAT(field<&seat::seat>("seat").items(0, 1).log.mistakes().at(0), Contains("once for each list"));
  CHECK_THAT(field<&lines::lines>("lines").at_least(1).log.mistakes().at(0), Contains("one of its fields"));
  CHECK_THROWS_WITH(build([](auto& c) { c.finder("f", &shelf::lines); }), Contains("inside(…)"));
  CHECK_THROWS_WITH(build([](auto& c) { c.finder("f", &shelf::seats, inside(&shelf::lines, &line::name)); }),
                    Contains("a finder for each"));
  CHECK_THROWS_WITH(build([](auto& c) { c.finder_up_to("f", &shelf::seats); }), Contains("only finder()"));
  CHECK_THROWS_WITH(build([](auto& c) { c.index(inside(&shelf::lines, &line::name)); }),
                    Contains("'lines.name', which is hidden, a record or a list"));
  CHECK_NOTHROW(build([](auto& c) { c.sum_all("s"); }));
  CHECK_THROWS_WITH(build([](auto& c) { c.sum_all("s", &shelf::seats); }), Contains("cannot group by 'seats'"));
  CHECK_THROWS_WITH(build([](auto& c) { c.permits_own("guest", &shelf::seats, {"read"}); }), Contains("name a plain field"));
}

TEST_CASE("nested: an answered row is read back without limits, and that of another version is rejected") {
  const auto text = json_of(value::of(full()));
  const auto row = read_response_row(type_of<basket>(), parse_json(text)->root);
  REQUIRE(row);
  CHECK(json_of(*row) == text);
  const auto rejected_field = [&](const std::string& part, const std::string& instead) {
    const auto other =
        read_response_row(type_of<basket>(), parse_json(std::string(text).replace(text.find(part), part.size(), instead))->root);
    return other ? std::string() : other.why().field;
  };
  CHECK(rejected_field("seats", "chairs") == "chairs");
  CHECK(rejected_field(R"(,"card":"1111")", "") == "contacts[0].card");
  CHECK(rejected_field("false", "null") == "delivery.rings");
  CHECK(rejected_field("Open", "Closed") == "status");
}

}  // namespace crema::nested_test
