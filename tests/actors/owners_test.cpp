// A command reaches only the aggregate of its key, and with owner claims only one that its sender owns before and after.
#include <crema/system_builder.hpp>

#include "tests/actors/backlogs.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::testing::owners_test {

struct lease {
  std::string door, tenant;
  static field_list fields() { return {field<&lease::door>("door"), field<&lease::tenant>("tenant")}; }
};
struct vacated {
  bool vacated = false;
  static field_list fields() { return {field<&vacated::vacated>("vacated")}; }
};
struct locker : state<"locker", lease, vacated> {};
struct leased : event<"Leased", lease, vacated> {};
struct rent : command<"rent", lease> {};
struct assign : command<"assign", lease, vacated> {};
struct inspect : command<"inspect", lease> {};
struct sublet : command<"sublet", lease> {};
struct without_key : command<"without_key", lease> {};
struct office : state<"office"> {};
struct approve : command<"approve"> {};

bool archived(const locker& s) { return s.vacated; }

result<outcome> decide(const locker&, const rent& c, const given& g) {
  trip("rent", c.tenant);
  return g.exists ? nothing() : record_event<leased>(c, vacated{});
}
result<outcome> decide(const locker&, const assign& c, const given&) { return record_event<leased>(c); }
result<outcome> decide(const locker&, const inspect&, const given&) { return nothing(); }
result<outcome> decide(const locker&, const sublet& c, const given&) { return ask(approve{}).recording_if_rejected<leased>(c, vacated{}); }
result<outcome> decide(const locker&, const without_key& c, const given&) { return record_event<leased>(c, vacated{}); }
result<outcome> decide(const office&, const approve&, const given&) { return rejection::conflict("No."); }

system_declaration declare_lockers(bool is_keyed) {
  system_builder s("lockers");
  auto c = s.context<locker>("locker", "locker", "lockers")
               .handles<rent, assign, inspect, sublet, without_key>()
               .records<leased>()
               .asks<approve>();
  if (is_keyed) c.keyed_by<rent, assign, inspect>(&lease::door);
  s.context<office>("office", "office", "offices").handles<approve>();
  return std::move(s).build();
}

// Ann rents locker 1, at door A.
struct lockers : stepped_node {
  explicit lockers(bool is_keyed) : stepped_node(declare_lockers(is_keyed)) {
    run_until_idle();
    REQUIRE(as("ann", {}, rent{"A", "ann"}) == "ann");
  }

  // Returns the tenant in the response, or the kind of the rejection.
  template <record Command>
  std::string as(const std::string& user, std::optional<std::uint64_t> id, Command c, std::optional<idempotency_key> key = {}) {
    const auto p = send({.id = id, .command = value::of(std::move(c)), .idempotency = key, .owners = {{stored_id_of("tenant"), user}}});
    advance(std::chrono::seconds(5));
    REQUIRE(p->done());
    return p->ok() ? p->answer->resource.row.template as<locker>()->tenant : std::string(name_of(p->answer->rejected->kind));
  }
  std::string tenant() { return row<locker>("locker", 1).value().tenant; }
};

TEST_CASE("owners: given a key that finds another user's aggregate, then a create neither shows nor changes it") {
  lockers n(true);
  CHECK(n.as("bob", {}, rent{"A", "bob"}) == "forbidden");
  CHECK(n.as("bob", {}, assign{"A", "bob"}) == "forbidden");
  CHECK(n.as("ann", {}, rent{"A", "ann"}) == "ann");
}

TEST_CASE("owners: given an archived aggregate, then another user can take its key only if its owner was cleared") {
  lockers n(true);
  REQUIRE(n.as("ann", {}, assign{"A", "ann", true}) == "ann");
  CHECK(n.as("bob", {}, rent{"A", "bob"}) == "forbidden");
  REQUIRE(n.as("ann", {}, rent{"A", "ann"}) == "ann");
  REQUIRE(n.as("ann", {}, assign{"A", "", true}).empty());
  CHECK(n.as("bob", {}, inspect{"A", "bob"}) == "forbidden");
  CHECK(n.as("bob", {}, rent{"A", "bob"}) == "bob");
}

TEST_CASE("owners: a user cannot give an aggregate away, but can remove it") {
  lockers n(false);
  CHECK(n.as("ann", 1, assign{"A", "bob"}) == "forbidden");
  CHECK(n.as("ann", 1, assign{"A", ""}) == "forbidden");
  CHECK(n.as("ann", {}, assign{"B", "bob"}) == "forbidden");
  CHECK(n.as("ann", 1, sublet{"A", "bob"}) == "conflict");
  CHECK(n.tenant() == "ann");
  CHECK(n.as("ann", 1, assign{"", "", true}).empty());
}

TEST_CASE("owners: given a request that was authorized before the owner changed, then it finds nothing") {
  lockers n(false);
  n.send("locker", 1, assign{"A", "bob"});
  CHECK(n.as("ann", 1, assign{"A", "ann"}) == "not found");
  CHECK(n.tenant() == "bob");
}

TEST_CASE("owners: given a dead letter, when it is replayed after another user took its key, then it is rejected") {
  lockers n(true);
  {
    const fault always("rent:bob");
    REQUIRE(n.as("bob", {}, rent{"B", "bob"}, idempotency_key{{1}, 1}) == "internal");
  }
  REQUIRE(n.as("ann", {}, rent{"B", "ann"}) == "ann");
  std::optional<std::string> why;
  const auto id = n.node().show(operations::list_dead_letters{}).at(0).at("id").get<std::uint64_t>();
  testing::resolve_dead_letter(n.node(), id, true, [&](auto w) { why = std::move(w); });
  n.run_until_idle();
  CHECK_THAT(why.value(), Catch::Contains("is not yours"));
}

TEST_CASE("keys: a command with an empty key, or without one, is rejected") {
  lockers n(true);
  CHECK(n.as("bob", {}, rent{"", "bob"}) == "invalid");
  CHECK(n.as("bob", {}, without_key{"B", "bob"}) == "invalid");
  CHECK(n.rows_in(storage::table::state) == 1);
}

}  // namespace crema::testing::owners_test
