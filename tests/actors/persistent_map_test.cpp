#include "actors/reference/persistent_map.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <vector>

#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"

namespace crema::testing::persistent_map_test {

using actors::map_edit;
using actors::persistent_map;

// Counts its copies.
struct counted_value {
  static inline int copies = 0;
  counted_value() = default;
  counted_value(const counted_value&) { ++copies; }
  counted_value& operator=(const counted_value&) = default;
};

TEST_CASE("persistent map: given random changes, then each earlier copy still has its own entries, in order") {
  using numbers = persistent_map<std::uint64_t, int>;
  const auto [first, last] = seeds(5);
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    rng random(seed);
    std::vector<std::pair<numbers, std::map<std::uint64_t, int>>> copies(1);
    for (int round = 0; round < 200; ++round) {
      auto [map, model] = copies.back();
      const map_edit edit;
      for (auto left = random.below(20); left > 0; --left) {
        if (const auto key = random.below(300); random.one_in(round < 100 ? 4 : 2)) {
          map.erase(edit, key);
          model.erase(key);
        } else {
          map.put(edit, key, model[key] = static_cast<int>(random.below(1'000'000)));
        }
      }
      copies.emplace_back(map, model);
    }
    for (const auto& [map, model] : copies) {
      std::vector<int> expected, by_position, by_key;
      for (const auto& [key, stored] : model) expected.push_back(stored);
      for (std::size_t at = 0; at < map.size(); ++at) by_position.push_back(numbers::value_at(map.contents(), at));
      for (std::uint64_t key = 0; key < 300; ++key)
        if (const auto* const found = map.find(key)) by_key.push_back(*found);
      REQUIRE(by_position == expected);
      REQUIRE(by_key == expected);
    }
  }
}

TEST_CASE("persistent map: given 100,000 ascending keys, then a change copies no other value") {
  persistent_map<int, counted_value> map;
  const map_edit filling;
  for (int key = 0; key < 100'000; ++key) map.put(filling, key, {});
  for (const int key : {0, 50'000, 99'999, 100'000}) {
    auto next = map;
    counted_value::copies = 0;
    next.put(map_edit(), key, {});
    CHECK(counted_value::copies == 1);  // the new value; the copies of a node share its values
  }
}

}  // namespace crema::testing::persistent_map_test
