// Invariants are updated per event. A mismatch is identified by its id, or at least by its group.
#include "core/reports/invariant_sums.hpp"

#include <catch2/catch.hpp>
#include <utility>

#include <crema/system_builder.hpp>
#include "core/encoding/codec.hpp"
#include "testkit/rng.hpp"

namespace crema::invariant_sums_test {

namespace harbour {

struct tons {
  std::int64_t tons = 0;
  static field_list fields() { return {field<&tons::tons>("tons")}; }
};
struct loaded : event<"loaded", tons> {};
struct thrown_off : event<"thrown_off", tons> {};
struct landed : event<"landed", tons> {};
struct ship : state<"ship", tons> {};
struct quay : state<"quay", tons> {};

system_declaration harbour() {
  system_builder s("harbour");
  s.context<ship>("ship", "ship", "ships").records<loaded, thrown_off>();
  s.context<quay>("quay", "quay", "quays").records<landed>();
  s.invariant("cargo", "What is loaded is landed.")
      .sums(&tons::tons)
      .left("loaded", adds<loaded>, subtracts<thrown_off>)
      .right("landed", adds<landed>);
  s.invariant("ships", "Each ship that is loaded lands.").left("loaded", adds<loaded>).right("landed", adds<landed>);
  return std::move(s).build();
}

}  // namespace harbour

using namespace harbour;

namespace {

constexpr std::size_t cargo = 0, ships = 1;
constexpr timestamp monday{1000}, tuesday{2000};

template <class Event>
void count(invariant_sums& s, std::uint64_t id, std::int64_t amount, timestamp at = monday) {
  s.count(value::of(Event{amount}), id, at);
}

}  // namespace

TEST_CASE("invariants: given an id whose sides differ, then it is open, and balances once they are equal") {
  const auto system = harbour::harbour();
  invariant_sums s(system, 10);
  count<loaded>(s, 7, 100);
  auto seen = s.of(cargo, tuesday, 20);
  CHECK(std::pair(seen.left, seen.right) == std::pair<std::int64_t, std::int64_t>(100, 0));
  REQUIRE(seen.oldest.size() == 1);
  CHECK(seen.oldest[0].id == 7);
  CHECK(seen.oldest[0].left == 100);
  CHECK(seen.oldest[0].right == 0);
  CHECK(seen.violated == 1);
  CHECK(s.of(cargo, monday).violated == 0);

  count<landed>(s, 7, 60);
  CHECK_FALSE(s.of(cargo).satisfied());
  CHECK(s.of(ships).satisfied());
  count<thrown_off>(s, 7, 40);
  seen = s.of(cargo);
  CHECK(seen.satisfied());
  CHECK(std::pair(seen.left, seen.right) == std::pair<std::int64_t, std::int64_t>(60, 60));
}

TEST_CASE("invariants: given equal sums of different ids, then both ids are open") {
  const auto system = harbour::harbour();
  invariant_sums s(system, 10);
  count<loaded>(s, 1, 100);
  count<landed>(s, 2, 100);
  const auto seen = s.of(cargo, {}, 1);
  CHECK(seen.left == seen.right);
  CHECK(seen.open == 2);
  REQUIRE(seen.oldest.size() == 1);  // no more than were asked for
  CHECK(seen.oldest[0].id == 1);
}

TEST_CASE("invariants: a missing zero amount violates an invariant that counts, but not an invariant that sums") {
  const auto system = harbour::harbour();
  invariant_sums s(system, 10);
  count<loaded>(s, 1, 0);
  CHECK(s.of(cargo).satisfied());
  CHECK(s.of(ships).open == 1);
}

TEST_CASE("invariants: given an id whose sides were equal, when its left side is taken away, then the right side is ahead") {
  const auto system = harbour::harbour();
  invariant_sums s(system, 10);
  count<loaded>(s, 1, 100);
  count<landed>(s, 1, 100);
  count<thrown_off>(s, 1, 100, tuesday);
  const auto seen = s.of(cargo, {}, 20);
  REQUIRE(seen.oldest.size() == 1);
  CHECK(seen.oldest[0].left == 0);
  CHECK(seen.oldest[0].right == 100);
  CHECK(seen.oldest[0].since == tuesday);
}

TEST_CASE("invariants: given more open ids than are kept, then the others are counted in groups, and nothing is hidden") {
  const auto system = harbour::harbour();
  invariant_sums s(system, 3);
  for (std::uint64_t n = 1; n <= 5000; ++n) count<loaded>(s, n, 10);
  auto seen = s.of(cargo, tuesday, 20);
  CHECK(seen.open == 3);
  CHECK(seen.groups == 5);
  CHECK(seen.groups_violated == 5);
  // One lacks its cargo, and another has a surplus of the same amount.
  for (std::uint64_t n = 1; n <= 5000; ++n)
    if (n != 4000) count<landed>(s, n, n == 4001 ? 20 : 10);
  seen = s.of(cargo);
  CHECK(seen.left == seen.right);
  CHECK(seen.open == 0);
  CHECK(seen.groups == 1);
  count<landed>(s, 4000, 10);
  count<loaded>(s, 4001, 10);
  CHECK(s.of(cargo).satisfied());
  count<loaded>(s, 4000, 10);
  CHECK(s.of(cargo).open == 1);  // identified by its id again
}

TEST_CASE("invariants: stored sums can be reloaded at any point, and counting continues unchanged") {
  const auto system = harbour::harbour();
  crema::testing::rng random(1);
  for (int run = 0; run < 200; ++run) {
    const std::size_t open_max = random.below(8);
    invariant_sums whole(system, open_max), generous(system, 100000);
    auto resumed = std::make_unique<invariant_sums>(system, open_max);
    std::map<std::uint64_t, std::int64_t> ahead;
    for (int i = 0; i < 60; ++i) {
      const auto id = 1 + 500 * random.below(9);
      const auto amount = static_cast<std::int64_t>(random.below(3));
      const bool left = random.one_in(2);
      ahead[id] += left ? amount : -amount;
      const auto event = left ? value::of(loaded{amount}) : value::of(landed{amount});
      for (auto* s : {&whole, &generous, resumed.get()}) s->count(event, id, {i});
      if (random.one_in(5)) {
        const auto bytes = resumed->encode();
        resumed = std::make_unique<invariant_sums>(system, open_max);
        REQUIRE(resumed->decode(bytes));
      }
    }
    const auto differ = static_cast<std::size_t>(std::count_if(ahead.begin(), ahead.end(), [](const auto& n) { return n.second != 0; }));
    CHECK(generous.of(cargo).open == differ);
    for (const auto invariant : {cargo, ships}) {
      CHECK(whole.of(invariant).satisfied() == generous.of(invariant).satisfied());
      CHECK(whole.fingerprint(invariant) == generous.fingerprint(invariant));
      CHECK(whole.fingerprint(invariant) == resumed->fingerprint(invariant));
      CHECK(whole.of(invariant).open == resumed->of(invariant).open);
      CHECK(whole.of(invariant).groups == resumed->of(invariant).groups);
    }
  }
}

TEST_CASE("invariants: stored sums are ignored if they are incomplete or belong to other invariants") {
  const auto system = harbour::harbour();
  auto renamed = system;
  renamed.invariants[cargo].name = "freight";
  invariant_sums s(system, 10);
  count<loaded>(s, 1, 100);
  const auto bytes = s.encode();
  invariant_sums other(renamed, 10);
  CHECK_FALSE(other.decode(bytes));
  CHECK(other.of(cargo).satisfied());
  for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
    invariant_sums torn(system, 10);
    CHECK_THROWS_AS(torn.decode(std::string_view(bytes).substr(0, cut)), decode_error);
    CHECK(torn.of(cargo).satisfied());
  }
}

TEST_CASE("invariants: given an accepted difference, then only that one and zero balance, and a new one has its own age") {
  const auto system = harbour::harbour();
  invariant_sums sums(system, 0);
  sums.accept({cargo, 7, 5});
  sums.accept({ships, 7, 1});
  sums.count(value::of(compose<loaded>(tons{5})), 7, monday);
  CHECK(sums.satisfied());
  CHECK(sums.of(cargo).written_off_amount == 5);
  sums.count(value::of(compose<thrown_off>(tons{2})), 7, tuesday);
  CHECK_FALSE(sums.satisfied());
  CHECK(sums.of(cargo, {}, 1).oldest.at(0).since == tuesday);
  sums.count(value::of(compose<landed>(tons{3})), 7, tuesday);
  CHECK(sums.satisfied());
  CHECK(sums.of(cargo).written_off == 0);
}

}  // namespace crema::invariant_sums_test
