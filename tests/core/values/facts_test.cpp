// Records composed of fields: building one record from others, and the standard helpers for decide and evolve.
#include <crema/record.hpp>

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include <crema/testing/given_when_then.hpp>
#include "tests/behaviors/records.hpp"

namespace crema::facts_test {

namespace {

using namespace crema::testing;

struct table {
  std::int64_t table = 0;
  static field_list fields() { return {field<&table::table>("table").at_least(1)}; }
};
struct guest {
  std::string name{};
  std::optional<std::int64_t> age{};
  static field_list fields() { return {field<&guest::name>("name"), field<&guest::age>("age")}; }
};
struct note {
  std::string note{};
  static field_list fields() { return {field<&note::note>("note")}; }
};
struct reserved {
  bool reserved = false;
  static field_list fields() { return {field<&reserved::reserved>("reserved").hide()}; }
};
enum class seat_status { free, taken };
constexpr auto texts(seat_status) { return one_of("Free", "Taken"); }

using seat_facts = facts<table, guest, status<seat_status>>;
struct seated : event<"Seated", seat_facts, reserved> {};
struct moved : event<"Moved", table> {};
struct cleaned : event<"Cleaned", note> {};
struct seat : state<"seat", seat_facts, reserved> {};
struct page : row<"page", hidden<note>, seat_facts> {};
struct bench : state<"bench", seat_facts> {};
[[maybe_unused]] void evolve(bench&, const seat_facts&) {}
[[maybe_unused]] void evolve(bench&, const moved&) {}

const seated ann{4, "Ann", 33, seat_status::taken, false};

std::vector<std::string> names(const field_list& list) {
  std::vector<std::string> all;
  for (const auto& f : list) all.push_back(std::string(f.name) + (f.hidden ? " (hidden)" : ""));
  return all;
}

}  // namespace

TEST_CASE("facts: given parts of one field, of several and of facts, then a record lists their fields in their order") {
  CHECK(type_of<seated>().name == "Seated");
  CHECK(names(seated::fields()) == std::vector<std::string>{"table", "name", "age", "status", "reserved (hidden)"});
  CHECK(names(page::fields()) == std::vector<std::string>{"note (hidden)", "table", "name", "age", "status"});
  CHECK(named<"none">::fields().empty());
}

TEST_CASE("facts: given a record of parts, when a field is read or set, then it is that part's member") {
  page p{"by the window", 4, "Ann", 33, seat_status::free};
  const auto fields = page::fields();
  CHECK(fields[0].get(&p) == scalar(std::string_view("by the window")));
  CHECK(fields[2].get(&p) == scalar(std::string_view("Ann")));
  fields[3].set(&p, {});
  fields[4].set(&p, std::int64_t{1});
  CHECK_FALSE(p.age.has_value());
  CHECK(p.status == seat_status::taken);
  CHECK(literal_of(p.status) == "Taken");
}

TEST_CASE("compose: given several sources with the same field, then the last one wins") {
  const auto e = compose<seated>(ann, table{7}, guest{.name = "Ben"}, table{8});
  CHECK(same(e, seated{8, "Ben", {}, seat_status::taken, false}));
  CHECK(same(compose<page>(ann, note{"late"}), page{"late", 4, "Ann", 33, seat_status::taken}));
}

TEST_CASE("compose: given or_default, then a field that no source has keeps its default") {
  struct card : row<"card", table, or_default<facts<guest, note>>> {};
  CHECK(names(card::fields()) == std::vector<std::string>{"table", "name", "age", "note"});
  CHECK(same(compose<card>(table{7}), card{7, "", {}, ""}));
  auto c = compose<card>(ann);
  CHECK(same(c, card{4, "Ann", 33, ""}));
  evolve(c, cleaned{"late"});
  CHECK(same(c, card{4, "Ann", 33, "late"}));
}

TEST_CASE("evolve: an event's fields are copied to the state, and the other fields are unchanged") {
  seat s;
  evolve(s, ann);
  CHECK(same_facts(s, ann));
  evolve(s, moved{7});
  CHECK(same(s, seat{7, "Ann", 33, seat_status::taken, false}));
  const auto folds = [](auto& state, auto event) {
    return requires { evolve(state, event); };
  };
  CHECK(folds(s, moved{}));
  CHECK_FALSE(folds(s, cleaned{}));  // needs an explicit evolve
}

TEST_CASE("evolve: an overload for the shared part of several events is not accepted for any of them") {
  CHECK(evolves_by_a_part<bench, seated>);
  CHECK_FALSE(evolves_by_a_part<seat, seated>);
  CHECK_FALSE(evolves_by_a_part<bench, moved>);
}

TEST_CASE("record_once: given an aggregate, when it comes to a status, then that is recorded the first time only") {
  const auto s = compose<seat>(ann);
  given g;
  decision(record_once<seated>(s, g, status{seat_status::free})).then_nothing();  // there is no such aggregate
  g.exists = true;
  decision(record_once<seated>(s, g, status{seat_status::taken})).then_nothing();
  const auto e = only<seated>(record_once<seated>(s, g, status{seat_status::free}, guest{}));
  CHECK(same(e, seated{4, "", {}, seat_status::free, false}));
}

}  // namespace crema::facts_test
