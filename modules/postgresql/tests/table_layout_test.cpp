#include "modules/postgresql/table_layout.hpp"

#include <catch2/catch.hpp>
#include <string>

#include <crema/decider.hpp>
#include <crema/system_builder.hpp>

namespace crema::postgresql::table_layout_test {

namespace {

struct awkward {
  std::string title, xmin, same_name, other;
  static field_list fields() {
    return {field<&awkward::title>("title").length(0, 1000), field<&awkward::xmin>("xmin"),
            field<&awkward::same_name>("aVeryLongNameOfAFieldThatPostgresqlWouldCutBeforeItsEndOne"),
            field<&awkward::other>("aVeryLongNameOfAFieldThatPostgresqlWouldCutBeforeItsEndTwo")};
  }
};
struct card : row<"card", awkward> {};

system_declaration with_view(const std::string& name, const std::string& collection) {
  system_declaration system;
  system.name = name;
  auto& view = system.views.emplace_back();
  view.resource = {collection, "card", &type_of<card>()};
  view.resource.finders.emplace_back().fields = {0};
  return system;
}

}  // namespace

TEST_CASE("postgresql: a name that is too long, reserved or taken gets another one") {
  const auto system = with_view("bookShop", "events");
  const auto layouts = layouts_of(system, {});
  const auto& table = layouts.at(0).tables.at(0);
  CHECK(table.name == "events_2");
  CHECK(table.columns.at(2).name == "xmin_2");
  CHECK(table.columns.at(3).name.size() == 59);
  CHECK(table.columns.at(4).name == table.columns.at(3).name + "_2");
  CHECK_THAT(layouts.at(0).definition(sql_name(system.name)), Catch::Contains(R"(INDEX ON "book_shop"."events_2" USING hash ("title"))"));
  CHECK_THROWS_WITH(layouts_of(with_view(GENERATE(std::string("pgShop"), std::string(44, 'a')), "cards"), {}),
                    Catch::Contains("the system's name cannot name a schema"));
}

TEST_CASE("postgresql: a character that the database cannot store is replaced") {
  CHECK(storable_json(R"(["\u0000","\\u0000"])") == R"(["\ufffd","\\u0000"])");
  CHECK(parameter_text(type_of<card>().fields.front(), std::string_view("a\0b", 3)) == "a\uFFFDb");
}

}  // namespace crema::postgresql::table_layout_test
