// Books are updated per event. A mismatch is identified by its number, or at least by its group.
#include "core/queries/book_sums.hpp"

#include <catch2/catch.hpp>
#include <utility>

#include <crema/system_builder.hpp>
#include "core/encoding/codec.hpp"
#include "testkit/rng.hpp"

namespace crema::book_sums_test {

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
  s.book("cargo", "What is loaded is landed.")
      .sums(&tons::tons)
      .left("loaded", adds<loaded>, subtracts<thrown_off>)
      .right("landed", adds<landed>);
  s.book("ships", "Each ship that is loaded lands.").left("loaded", adds<loaded>).right("landed", adds<landed>);
  return std::move(s).build();
}

}  // namespace harbour

using namespace harbour;

namespace {

constexpr std::size_t cargo = 0, ships = 1;
constexpr timestamp monday{1000}, tuesday{2000};

template <class Event>
void count(book_sums& s, std::uint64_t number, std::int64_t amount, timestamp at = monday) {
  s.count(value::of(Event{amount}), number, at);
}

}  // namespace

TEST_CASE("books: given a number whose sides differ, then it is open, and balances once they are equal") {
  const auto system = harbour::harbour();
  book_sums s(system, 10);
  count<loaded>(s, 7, 100);
  auto seen = s.of(cargo, tuesday, 20);
  CHECK(std::pair(seen.left, seen.right) == std::pair<std::int64_t, std::int64_t>(100, 0));
  REQUIRE(seen.oldest.size() == 1);
  CHECK(seen.oldest[0].number == 7);
  CHECK(seen.oldest[0].left == 100);
  CHECK(seen.oldest[0].right == 0);
  CHECK(seen.broken == 1);
  CHECK(s.of(cargo, monday).broken == 0);

  count<landed>(s, 7, 60);
  CHECK_FALSE(s.of(cargo).balanced());
  CHECK(s.of(ships).balanced());
  count<thrown_off>(s, 7, 40);
  seen = s.of(cargo);
  CHECK(seen.balanced());
  CHECK(std::pair(seen.left, seen.right) == std::pair<std::int64_t, std::int64_t>(60, 60));
}

TEST_CASE("books: given equal sums of different numbers, then both numbers are open") {
  const auto system = harbour::harbour();
  book_sums s(system, 10);
  count<loaded>(s, 1, 100);
  count<landed>(s, 2, 100);
  const auto seen = s.of(cargo, {}, 1);
  CHECK(seen.left == seen.right);
  CHECK(seen.open == 2);
  REQUIRE(seen.oldest.size() == 1);  // no more than were asked for
  CHECK(seen.oldest[0].number == 1);
}

TEST_CASE("books: a missing zero amount unbalances a book that counts, but not a book that sums") {
  const auto system = harbour::harbour();
  book_sums s(system, 10);
  count<loaded>(s, 1, 0);
  CHECK(s.of(cargo).balanced());
  CHECK(s.of(ships).open == 1);
}

TEST_CASE("books: given a number that balanced, when its left side is taken away, then the right side is ahead") {
  const auto system = harbour::harbour();
  book_sums s(system, 10);
  count<loaded>(s, 1, 100);
  count<landed>(s, 1, 100);
  count<thrown_off>(s, 1, 100, tuesday);
  const auto seen = s.of(cargo, {}, 20);
  REQUIRE(seen.oldest.size() == 1);
  CHECK(seen.oldest[0].left == 0);
  CHECK(seen.oldest[0].right == 100);
  CHECK(seen.oldest[0].since == tuesday);
}

TEST_CASE("books: given more open numbers than are kept, then the others are counted in groups, and nothing is hidden") {
  const auto system = harbour::harbour();
  book_sums s(system, 3);
  for (std::uint64_t n = 1; n <= 5000; ++n) count<loaded>(s, n, 10);
  auto seen = s.of(cargo, tuesday, 20);
  CHECK(seen.open == 3);
  CHECK(seen.groups == 5);
  CHECK(seen.groups_broken == 5);
  // One lacks its cargo, and another has a surplus of the same amount.
  for (std::uint64_t n = 1; n <= 5000; ++n)
    if (n != 4000) count<landed>(s, n, n == 4001 ? 20 : 10);
  seen = s.of(cargo);
  CHECK(seen.left == seen.right);
  CHECK(seen.open == 0);
  CHECK(seen.groups == 1);
  count<landed>(s, 4000, 10);
  count<loaded>(s, 4001, 10);
  CHECK(s.of(cargo).balanced());
  count<loaded>(s, 4000, 10);
  CHECK(s.of(cargo).open == 1);  // identified by its number again
}

TEST_CASE("books: stored sums can be reloaded at any point, and counting continues unchanged") {
  const auto system = harbour::harbour();
  crema::testing::rng random(1);
  for (int run = 0; run < 200; ++run) {
    const std::size_t open_max = random.below(8);
    book_sums whole(system, open_max), generous(system, 100000);
    auto resumed = std::make_unique<book_sums>(system, open_max);
    std::map<std::uint64_t, std::int64_t> ahead;
    for (int i = 0; i < 60; ++i) {
      const auto number = 1 + 500 * random.below(9);
      const auto amount = static_cast<std::int64_t>(random.below(3));
      const bool left = random.one_in(2);
      ahead[number] += left ? amount : -amount;
      const auto event = left ? value::of(loaded{amount}) : value::of(landed{amount});
      for (auto* s : {&whole, &generous, resumed.get()}) s->count(event, number, {i});
      if (random.one_in(5)) {
        const auto bytes = resumed->encode();
        resumed = std::make_unique<book_sums>(system, open_max);
        REQUIRE(resumed->decode(bytes));
      }
    }
    const auto differ = static_cast<std::size_t>(std::count_if(ahead.begin(), ahead.end(), [](const auto& n) { return n.second != 0; }));
    CHECK(generous.of(cargo).open == differ);
    for (const auto book : {cargo, ships}) {
      CHECK(whole.of(book).balanced() == generous.of(book).balanced());
      CHECK(whole.fingerprint(book) == generous.fingerprint(book));
      CHECK(whole.fingerprint(book) == resumed->fingerprint(book));
      CHECK(whole.of(book).open == resumed->of(book).open);
      CHECK(whole.of(book).groups == resumed->of(book).groups);
    }
  }
}

TEST_CASE("books: stored sums are ignored if they are incomplete or belong to other books") {
  const auto system = harbour::harbour();
  auto renamed = system;
  renamed.books[cargo].name = "freight";
  book_sums s(system, 10);
  count<loaded>(s, 1, 100);
  const auto bytes = s.encode();
  book_sums other(renamed, 10);
  CHECK_FALSE(other.decode(bytes));
  CHECK(other.of(cargo).balanced());
  for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
    book_sums torn(system, 10);
    CHECK_THROWS_AS(torn.decode(std::string_view(bytes).substr(0, cut)), decode_error);
    CHECK(torn.of(cargo).balanced());
  }
}

TEST_CASE("books: given an accepted difference, then only that one and zero balance, and a new one has its own age") {
  const auto system = harbour::harbour();
  book_sums sums(system, 0);
  sums.accept({cargo, 7, 5});
  sums.accept({ships, 7, 1});
  sums.count(value::of(compose<loaded>(tons{5})), 7, monday);
  CHECK(sums.balanced());
  CHECK(sums.of(cargo).written_off_amount == 5);
  sums.count(value::of(compose<thrown_off>(tons{2})), 7, tuesday);
  CHECK_FALSE(sums.balanced());
  CHECK(sums.of(cargo, {}, 1).oldest.at(0).since == tuesday);
  sums.count(value::of(compose<landed>(tons{3})), 7, tuesday);
  CHECK(sums.balanced());
  CHECK(sums.of(cargo).written_off == 0);
}

}  // namespace crema::book_sums_test
