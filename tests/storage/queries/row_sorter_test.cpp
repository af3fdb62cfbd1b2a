#include "storage/queries/row_sorter.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <limits>

#include <crema/decider.hpp>
#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"

namespace crema::storage::row_sorter_test {

struct sample_facts {
  std::optional<std::int64_t> number{};
  std::optional<std::string> text{};
  decimal price{};
  bool flag = false;
  static field_list fields() {
    return {field<&sample_facts::number>("number"), field<&sample_facts::text>("text"), field<&sample_facts::price>("price"),
            field<&sample_facts::flag>("flag")};
  }
};
struct sample : state<"sample", sample_facts> {};

sample_facts random_facts(testing::rng& random) {
  using limits = std::numeric_limits<std::int64_t>;
  constexpr std::array<std::int64_t, 6> numbers{limits::min(), -1, 0, 1, 256, limits::max()};
  const std::array<std::string, 5> pieces{std::string(1, '\0'), "\x01", "a", "\xFF", "12345678"};
  sample_facts facts{.price = decimal(random.between(-1, 1), static_cast<std::uint32_t>(random.below(3))), .flag = random.one_in(2)};
  if (!random.one_in(5)) facts.number = numbers.at(random.below(numbers.size()));
  if (random.one_in(5)) return facts;
  std::string text;
  for (auto left = random.below(4); left > 0; --left) text += pieces.at(random.below(pieces.size()));
  facts.text = text;
  return facts;
}

std::vector<std::uint64_t> ids_in(const row_sorter& sorted) {
  std::vector<std::uint64_t> ids;
  for (const auto& e : sorted.entries()) ids.push_back(e.id);
  return ids;
}

TEST_CASE("row sorter: given any rows and any order, then it keeps the first rows of that order") {
  const auto [first, last] = testing::seeds(300);
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    testing::rng random(seed);
    std::vector<sort_key> keys;
    for (auto left = random.below(4); left > 0; --left) keys.push_back({random.below(4), random.one_in(2)});
    if (random.one_in(3)) keys.push_back({{}, random.one_in(2), random.one_in(2)});
    const row_order order(keys);
    const auto wanted = random.below(120);
    row_sorter sorted(order, 1, wanted);
    std::vector<stored_row> rows;
    for (auto id = random.below(200); id > 0; --id) {
      rows.push_back({id * 101, 1, value::of(compose<sample>(random_facts(random))), {random.between(0, 5)}});
      REQUIRE(sorted.add(rows.back(), std::to_string(id * 101)));
    }
    REQUIRE(sorted.finish());
    std::sort(rows.begin(), rows.end(), std::cref(order));
    std::vector<std::uint64_t> expected;
    for (std::size_t i = 0; i < std::min<std::size_t>(wanted, rows.size()); ++i) expected.push_back(rows[i].id);
    REQUIRE(ids_in(sorted) == expected);
    REQUIRE(sorted.has_more() == (rows.size() > wanted));
    REQUIRE(std::ranges::all_of(sorted.entries(), [&](const auto& e) { return sorted.stored_of(e) == std::to_string(e.id); }));
  }
}

TEST_CASE("row sorter: given sort keys that exceed its memory, then it keeps fewer rows, unless these are needed") {
  static constexpr std::size_t text_bytes = 1U << 20U, fitting = row_sorter::bytes_max / text_bytes - 1, count = 100;
  const auto needed = GENERATE(std::size_t{1}, fitting, fitting + 1);
  row_sorter sorted(row_order({{1, false}}), needed, count);
  const auto long_row = value::of(compose<sample>(sample_facts{.text = std::string(text_bytes, 'a')}));
  const std::string stored(text_bytes, 'b');
  bool fits = true;
  for (std::uint64_t id = count; id > 0 && fits; --id) fits = sorted.add({id, 1, long_row}, stored);
  REQUIRE((fits && sorted.finish()) == (needed <= fitting));
  if (needed > fitting) return;
  const auto ids = ids_in(sorted);
  CHECK((sorted.has_more() && ids.size() >= needed && ids.size() <= fitting));
  CHECK((std::ranges::is_sorted(ids) && ids.front() == 1 && ids.back() == ids.size()));
  CHECK(sorted.stored_of(sorted.entries().front()).empty());  // it came last, when the room for copies was used up
}

}  // namespace crema::storage::row_sorter_test
