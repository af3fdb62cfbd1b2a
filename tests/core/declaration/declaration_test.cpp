// A declaration is validated before startup. Each mistake produces an error message, and a valid system produces none.
#include <crema/system_builder.hpp>

#include <catch2/catch.hpp>
#include <stdexcept>

#include "tests/core/declaration/unseen_evolve.hpp"

namespace crema::declaration_test {

using Catch::Contains;

// decide and evolve are found by argument-dependent lookup, so they are in the namespace of the types.
namespace tea_house {

struct size {
  std::int64_t size = 0;
  static field_list fields() { return {field<&size::size>("size")}; }
};
struct price {
  std::int64_t price = 0;
  static field_list fields() { return {field<&price::price>("price")}; }
};
struct sum {
  std::int64_t sum = 0;
  static field_list fields() { return {field<&sum::sum>("sum")}; }
};

struct with_own_id {
  std::uint64_t number = 0;
  static field_list fields() { return {field<&with_own_id::number>("id")}; }
};

struct poured : event<"poured", size> {};
struct cup : state<"cup", size, price> {};
struct pour : command<"pour", size> {};
struct bill : state<"bill", sum> {};
struct charge : command<"charge", sum> {};
struct charged : event<"charged", sum> {};
struct spilled : event<"spilled"> {};  // no context records it
struct ticket : state<"ticket", with_own_id> {};
struct false_bill : state<"bill"> {};  // takes the name of another type

enum class heat : std::uint8_t { cold, hot };
constexpr auto texts(heat) { return one_of("Cold", "Hot"); }
struct kettle : state<"kettle", status<heat>> {};

struct leaves {
  std::int64_t leaves = 0;
  static field_list fields() { return {field<&leaves::leaves>("leaves").mandatory()}; }
};
struct blend : command<"blend", size, price, leaves> {};

result<outcome> decide(const cup&, const blend& c, const given&) { return record_event<poured>(c); }
result<outcome> decide(const cup&, const pour& c, const given&) { return record_event<poured>(c); }
result<outcome> decide(const bill&, const charge&, const given&) { return nothing(); }
result<outcome> decide(const false_bill&, const charge&, const given&) { return nothing(); }
void evolve(cup& s, const poured& e) { s.size = e.size; }
void evolve(bill& s, const charged& e) { s.sum = e.sum; }

/// A valid system.
void add_cup(system_builder& b) {
  b.context<cup>("cup", "cup", "cups").handles<pour>().records<poured>().on_create<pour>().finder("findBySize", &cup::size);
}
void add_bill(system_builder& b) { b.context<bill>("bill", "bill", "bills").handles<charge>(); }

struct pages : row_store {
  reference_row last(std::string_view, const std::vector<scalar>&) override { return {}; }
  value get(std::uint64_t id) override { return kept.contains(id) ? kept[id] : value{}; }
  void put(std::uint64_t id, value row) override { kept[id] = std::move(row); }
  void erase(std::uint64_t id) override { kept.erase(id); }
  std::uint64_t next_id() override { return kept.size() + 1; }
  std::map<std::uint64_t, value> kept;
};

}  // namespace tea_house

using namespace tea_house;

TEST_CASE("declaration: a valid system is built, with receivers, finders and types resolved") {
  system_builder b("teahouse");
  add_cup(b);
  add_bill(b);
  b.whenever<poured>().tell<charge>([](const poured& e) { return charge{e.size * 2}; });
  const auto system = std::move(b).build();

  REQUIRE(system.contexts.size() == 2);
  CHECK(system.contexts[1].index == 1);
  CHECK(system.contexts[1].bulkhead == "bill");
  CHECK(system.find_context("bill") == &system.contexts[1]);
  CHECK(system.find_context("nowhere") == nullptr);
  CHECK(system.receiver_of(type_of<charge>()) == &system.contexts[1]);
  CHECK(system.policies.at(0).receiver == 1);
  CHECK(system.contexts[0].resource->finders.at(0).fields == std::vector<std::size_t>{0});
  CHECK(system.catalog().by_stored_name.at("poured") == &type_of<poured>());
  CHECK(system.all_types().size() + 8 == system.catalog().by_stored_name.size());  // built-in types

  const poured e{21};
  const auto told = system.policies[0].commands_for(&e, {}).at(0).command;
  CHECK(told.as<charge>()->sum == 42);
}

TEST_CASE("declaration: the type-erased decide and evolve call the declared functions") {
  system_builder b("teahouse");
  add_cup(b);
  const auto system = std::move(b).build();
  const auto& context = system.contexts[0];
  cup state;
  const pour command{3};
  const auto decided = context.handler_of(type_of<pour>())->decide(&state, &command, {});
  REQUIRE(decided.ok());
  context.evolver_of(type_of<poured>())->evolve(&state, decided->events.at(0).data());
  CHECK(state.size == 3);
  CHECK(context.handler_of(type_of<charge>()) == nullptr);
  CHECK(context.evolver_of(type_of<charge>()) == nullptr);
}

TEST_CASE("declaration: a policy may send no command, and may name its receiver") {
  system_builder b("teahouse");
  add_cup(b);
  add_bill(b);
  b.whenever<poured>()
      .tell<charge>([](const poured& e, const event_meta& m) { return e.size > 0 ? std::optional(charge{m.id}) : std::nullopt; })
      .at([](const poured& e) { return e.size + 100; });
  const auto system = std::move(b).build();
  const auto& p = system.policies.at(0);
  const poured none{0}, some{1};
  CHECK(p.commands_for(&none, {}).empty());
  CHECK(p.commands_for(&some, {9, 0, {}}).at(0).command.as<charge>()->sum == 9);
  CHECK(p.commands_for(&some, {}).at(0).to == 101);
}

TEST_CASE("declaration: a policy makes its command of the event and of its sender's id, and may be for some events only") {
  system_builder b("teahouse");
  add_cup(b);
  add_bill(b);
  b.whenever<poured>().when(&poured::size).tell<charge>(id_as<sum>).at(&poured::size);
  b.whenever<poured>().unless(&poured::size).notify("bill", [](const poured&) { return notification{"the host", "An empty cup"}; });
  const auto system = std::move(b).build();
  const poured none{0}, some{3};
  const auto& p = system.policies.at(0);
  CHECK(p.commands_for(&none, {9, 0, {}}).empty());
  CHECK(p.commands_for(&some, {9, 0, {}}).at(0).command.as<charge>()->sum == 9);
  CHECK(p.commands_for(&some, {}).at(0).to == 3);
  CHECK(system.notifications.at(0).make(&none, {}).has_value());
  CHECK_FALSE(system.notifications.at(0).make(&some, {}).has_value());
}

TEST_CASE("declaration: an action needs a name that is free, and a command of its own") {
  const auto built_with = [](const std::vector<std::string>& names) {
    system_builder b("teahouse");
    auto cups = b.context<cup>("cup", "cup", "cups").handles<pour>().records<poured>().on_status<pour>("Full");
    for (const auto& name : names) cups.on_action<pour>(name);
    return std::move(b).build();
  };
  CHECK_NOTHROW(built_with({"top-up2"}));
  for (const auto* name : {"", "2go", "top/up", "top\"up"}) CHECK_THROWS_WITH(built_with({name}), Contains("letters, digits and hyphens"));
  for (const auto* name : {"events", "self", "cup", "read", "Full"}) CHECK_THROWS_WITH(built_with({name}), Contains("rename it"));
  CHECK_THROWS_WITH(built_with({"fill", "refill"}), Contains("a command of its own"));
}

TEST_CASE("declaration: a collection has one command that creates") {
  system_builder b("teahouse");
  b.context<cup>("cup", "cup", "cups").handles<pour, blend>().records<poured>().on_create<pour>().on_create<blend>();
  CHECK_THROWS_WITH(std::move(b).build(), Contains("'cups' has on_create twice"));
}

TEST_CASE("declaration: a view applies events to its rows") {
  system_builder b("teahouse");
  add_cup(b);
  b.context("window");
  b.view<bill>("window", "page", "pages").per_aggregate().on<poured>([](rows<bill>& all, const poured& e, const event_meta& m) {
    if (!all.get(m.id)) all.put(m.id, bill{});
    all.update(m.id, [&](bill& row) { row.sum += e.size; });
  });
  const auto system = std::move(b).build();
  const auto& view = system.views.at(0);
  CHECK(view.context == 1);
  CHECK(view.projection_of(type_of<charge>()) == nullptr);

  pages store;
  const poured e{5};
  view.projection_of(type_of<poured>())->apply(store, &e, {7, 1, {}});
  view.projection_of(type_of<poured>())->apply(store, &e, {7, 2, {}});
  CHECK(store.kept.at(7).as<bill>()->sum == 10);
}

TEST_CASE("declaration: a finder among statuses that its field does not have") {
  system_builder b("teahouse");
  b.context<kettle>("kettle", "kettle", "kettles").finder_among("findByStatus", &kettle::status, {"Cold", "Lukewarm"});
  CHECK_THROWS_WITH(std::move(b).build(), Contains("names a literal that its field does not have"));
}

TEST_CASE("declaration: two contexts of one name") {
  system_builder b("teahouse");
  add_cup(b);
  b.context("cup");
  CHECK_THROWS_WITH(std::move(b).build(), Contains("two contexts are called 'cup'"));
}

TEST_CASE("declaration: two collections of one name") {
  system_builder b("teahouse");
  add_cup(b);
  b.context<bill>("bill", "bill", "cups").handles<charge>();
  CHECK_THROWS_WITH(std::move(b).build(), Contains("two collections are called 'cups'"));
}

TEST_CASE("declaration: a view's collection name must be unique too") {
  system_builder b("teahouse");
  add_cup(b);
  b.view<bill>("cup", "page", "cups");
  CHECK_THROWS_WITH(std::move(b).build(), Contains("two collections are called 'cups'"));
}

TEST_CASE("declaration: a member with the same name as its row's id") {
  system_builder b("teahouse");
  add_cup(b);
  b.view<ticket>("cup", "ticket", "tickets");
  CHECK_THROWS_WITH(std::move(b).build(), Contains("a member of 'tickets' is called 'id'"));
}

TEST_CASE("declaration: two types of one name") {
  system_builder b("teahouse");
  add_bill(b);
  b.context<false_bill>("forged", "forged", "forgeries");
  CHECK_THROWS_WITH(std::move(b).build(), Contains("two types are called 'bill'"));
}

TEST_CASE("declaration: a command that two contexts handle") {
  system_builder b("teahouse");
  add_bill(b);
  b.context<cup>("cup", "cup", "cups").handles<pour>();
  b.context<false_bill>("forged", "forged", "forgeries").handles<charge>();
  CHECK_THROWS_WITH(std::move(b).build(), Contains("'charge' is declared twice"));
}

TEST_CASE("declaration: a verb for a command that the context does not handle") {
  system_builder b("teahouse");
  b.context<cup>("cup", "cup", "cups").on_create<pour>();
  CHECK_THROWS_WITH(std::move(b).build(), Contains("'cup' offers 'pour' but does not handle it"));
}

TEST_CASE("declaration: an evolve that only another file has is not replaced by the default") {
  using unseen_evolve::added;
  system_builder unseen("store"), by_default("store");
  unseen.context<unseen_evolve::shelf>("shelf", "shelf", "shelves").records<added>();
  CHECK_THROWS_WITH(std::move(unseen).build(), Contains("would not use the evolve of 'Added'"));
  by_default.context<unseen_evolve::shelf>("shelf", "shelf", "shelves").records<unseen_evolve::counted>();
  by_default.context<unseen_evolve::crate>("crate", "crate", "crates").records<added>();
  CHECK_NOTHROW(std::move(by_default).build());
}

TEST_CASE("declaration: a policy that sends a command without a handler") {
  system_builder b("teahouse");
  add_cup(b);
  b.whenever<poured>().tell<charge>([](const poured& e) { return charge{e.size}; });
  CHECK_THROWS_WITH(std::move(b).build(), Contains("no context handles 'charge', which a policy sends on 'poured'"));
}

TEST_CASE("declaration: an invariant has the additions and subtractions of both sides, keyed by the ids of its left side") {
  system_builder b("teahouse");
  add_cup(b);
  b.context<bill>("bill", "bill", "bills").handles<charge>().records<charged>();
  b.invariant("bills", "Each cup is charged.")
      .sums(&size::size)
      .left("cups", adds<poured>)
      .right("bills", matched_by(&sum::sum), subtracts<charged>(&sum::sum));
  const auto system = std::move(b).build();
  const auto& invariant = system.invariants.at(0);
  CHECK(invariant.context == 0);
  REQUIRE(invariant.entries.size() == 2);
  const poured cup{3};
  const charged bill{7};
  CHECK(invariant.entries[0].amount(&cup) == 3);
  CHECK_FALSE(invariant.entries[0].id);
  CHECK(invariant.entries[1].amount(&bill) == -7);
  CHECK(invariant.entries[1].id(&bill) == 7);
}

TEST_CASE("declaration: an invariant that cannot hold is rejected") {
  const auto built_with = [](auto write) {
    system_builder b("teahouse");
    add_cup(b);
    b.context<bill>("bill", "bill", "bills").handles<charge>().records<charged>();
    write(b);
    (void)std::move(b).build();
  };
  CHECK_THROWS_WITH(built_with([](auto& b) { b.invariant("spills", "").left("cups", adds<poured>).right("spills", adds<spilled>); }),
                    Contains("no context records 'spilled', which the invariant 'spills' counts"));
  CHECK_THROWS_WITH(built_with([](auto& b) {
                      b.invariant("cups", "").left("cups", adds<poured>).right("bills", adds<charged>);
                      b.invariant("cups", "").left("cups", adds<poured>).right("bills", adds<charged>);
                    }),
                    Contains("two invariants are called 'cups'"));
  CHECK_THROWS_WITH(
      built_with([](auto& b) { b.invariant("cups", "").left("cups", adds<poured>, subtracts<poured>).right("bills", adds<charged>); }),
      Contains("the invariant 'cups' counts 'poured' twice on one side"));
  CHECK_THROWS_WITH(built_with([](auto& b) { b.invariant("cups", "").left("cups", adds<poured>); }),
                    Contains("the invariant 'cups' needs events on its left and on its right side"));
  CHECK_THROWS_WITH(built_with([](auto& b) { b.invariant("cups", "").right("cups", adds<poured>); }),
                    Contains("the invariant 'cups' needs events on its left and on its right side"));
  CHECK_THROWS_WITH(built_with([](auto& b) { b.invariant("cups", "").left("all", adds<poured, charged>).right("bills", adds<charged>); }),
                    Contains("the left side of the invariant 'cups' has events of several contexts, whose ids cannot be matched; use the "
                             "events of one context"));
}

struct quoted {
  std::int64_t inches = 0;
  static field_list fields() { return {field<&quoted::inches>("12\"")}; }
};
struct ruler : state<"ruler", quoted> {};

TEST_CASE("declaration: a member whose name JSON would have to escape") {
  system_builder b("teahouse");
  add_cup(b);
  b.view<ruler>("cup", "ruler", "rulers");
  CHECK_THROWS_WITH(std::move(b).build(), Contains("a member of 'ruler' has a quote"));
}

struct branch : state<"branch", tea_house::size> {};
struct office : state<"office", tea_house::size> {};

TEST_CASE("declaration: the time zone comes from one field of reference data") {
  system_builder b("zones");
  b.context<branch>("branch", "branch", "branches").sets_time_zone(&branch::size);
  b.context<office>("office", "office", "offices").sets_time_zone(&office::size);
  CHECK_THROWS_WITH(std::move(b).build(), Contains("add is_reference_data()") && Contains("text_format::time_zone") &&
                                              Contains("another context set the time zone"));
}

}  // namespace crema::declaration_test
