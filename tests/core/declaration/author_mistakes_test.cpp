// What an author leaves out of a list, or passes by value, is rejected before the first request.
#include <crema/system_builder.hpp>

#include <catch2/catch.hpp>

#include "core/values/used_types.hpp"

namespace crema::author_mistakes {

using Catch::Contains;

struct balance {
  std::int64_t balance = 0;
  static field_list fields() { return {field<&balance::balance>("balance")}; }
};
// The missing member lies in what would be padding, and one member is listed twice.
struct limits {
  std::optional<std::string> note;
  bool is_closed = false, is_frozen = false;
  static field_list fields() {
    return {field<&limits::note>("note"), field<&limits::is_closed>("closed"), field<&limits::is_closed>("frozen")};
  }
};
struct history {
  std::vector<limits> history;
  static field_list fields() { return {field<&history::history>("history").items(0, 9)}; }
};
struct with_part : state<"with_part", balance, limits> {};
struct with_hidden_part : state<"with_hidden_part", hidden<limits>> {};
struct with_list : state<"with_list", history> {};
struct with_own_member : state<"with_own_member", balance, removed_fields<"note">> {
  std::int64_t withdrawn = 0;
};

struct with_forgotten_base : balance {
  std::int64_t cash = 0;
  static field_list fields() { return {field<&with_forgotten_base::cash>("cash")}; }
};
struct with_such_a_part : state<"account", with_forgotten_base> {};

// The members of these structs cannot be counted.
template <class Omitted>
struct constructed {
  constructed() {}
  std::int64_t price = 0;
  Omitted discount{};
  static field_list fields() { return {field<&constructed::price>("price")}; }
};
struct whole_and_constructed {
  whole_and_constructed() {}
  std::string name;
  std::int64_t price = 0;
  static field_list fields() { return {field<&whole_and_constructed::name>("name"), field<&whole_and_constructed::price>("price")}; }
};
struct second_base {
  std::int64_t fee = 0;
};
struct with_second_base : balance, second_base {
  static field_list fields() { return balance::fields(); }
};

TEST_CASE("mistakes: a member that fields() leaves out is rejected also if the members cannot be counted") {
  CHECK_THROWS_WITH((type_of<state<"quote", constructed<std::int64_t>>>()), Contains("constructed<long>' may omit a member"));
  CHECK_THROWS_WITH((type_of<state<"quote", constructed<bool>>>()), Contains("constructed<bool>' may omit a member"));
  CHECK_THROWS_WITH((type_of<state<"quote", with_second_base>>()), Contains("with_second_base' lists no member of its base class"));
  CHECK(type_of<state<"quote", whole_and_constructed>>().fields.size() == 2);
}

TEST_CASE("mistakes: a member that fields() leaves out is rejected at any depth") {
  CHECK_THROWS_WITH(type_of<with_such_a_part>(), Contains("with_forgotten_base' lists no member of its base class"));
  const auto names_limits = Contains("fields() of 'crema::author_mistakes::limits' lists 2 of its 3 members; add a field<…>");
  CHECK_THROWS_WITH(type_of<with_part>(), names_limits);
  CHECK_THROWS_WITH(type_of<with_hidden_part>(), names_limits);
  CHECK_THROWS_WITH(type_of<with_list>(), names_limits);
  CHECK_THROWS_WITH(type_of<with_own_member>(), Contains("with_own_member' lists 0 of its 1 members"));
}

struct purse : state<"purse", balance> {};
struct filled : event<"Filled", balance> {};
struct emptied : event<"Emptied"> {};
void evolve(purse p, const filled& e) { p.balance += e.balance; }
void evolve(const purse&, const emptied&) {}

TEST_CASE("mistakes: an evolve that cannot change the state is rejected") {
  system_builder s("purses");
  s.context<purse>("purse", "purse", "purses").records<filled, emptied>();
  CHECK_THROWS_WITH(std::move(s).build(),
                    Contains("the context 'purse' has an evolve of 'Filled' that cannot change the state; take the state as a non-const") &&
                        Contains("an evolve of 'Emptied'"));
}

namespace bank {
struct account : state<"account", balance> {};
struct pay : command<"pay", balance> {};
struct check : command<"check", balance> {};
struct paid : event<"Paid", balance> {};
struct charged : event<"Charged", balance> {};

result<outcome> decide(const account&, const check&, const given&) { return nothing(); }
result<outcome> decide(const account&, const pay& c, const given& g) {
  if (g.replies.empty()) return ask<check>(c);
  return record_event<paid>(c).also(compose<charged>(c));
}

system_declaration declare(bool lists_event, bool lists_ask) {
  system_builder s("bank");
  auto accounts = s.context<account>("account", "account", "accounts").handles<pay, check>().records<paid>();
  if (lists_event) accounts.records<charged>();
  if (lists_ask) accounts.asks<check>();
  return std::move(s).build();
}
}  // namespace bank

TEST_CASE("mistakes: an event or an ask that no context of the program lists is rejected") {
  using systems = std::vector<system_declaration>;
  CHECK_THROWS_WITH(
      check_used_types(systems{bank::declare(false, true)}),
      "a rule records 'crema::author_mistakes::bank::charged', which no context lists; add it to records<…> of the rule's context");
  CHECK_THROWS_WITH(check_used_types(systems{bank::declare(true, false)}),
                    "a rule asks 'crema::author_mistakes::bank::check', which no context lists; add it to asks<…> of the rule's context");
  CHECK_NOTHROW(check_used_types(systems{bank::declare(true, true)}));  // this program also has the rules of other tests
  CHECK_NOTHROW(check_used_types(systems{bank::declare(true, false), bank::declare(false, true)}));
}

}  // namespace crema::author_mistakes
