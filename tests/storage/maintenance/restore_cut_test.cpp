// Where a restore ends if the journals of the shards end at different moments.
#include "storage/maintenance/restore_cut.hpp"

#include <catch2/catch.hpp>

#include "storage/kv/memory/memory_store.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::restore_cut_test {

using namespace small;

namespace {

// Record n of each shard is of cup n, at second n.
struct three_shards {
  void add(shard_id shard, std::uint64_t up_to, const std::map<std::uint64_t, record_ref>& causes = {}) {
    hand h(*stores.at(shard));
    for (std::uint64_t id = 1; id <= up_to; ++id) {
      auto r = hand::step(cups, id, {made("010", 1)});
      if (causes.contains(id)) r.causes = {causes.at(id)};
      h.add(std::move(r));
    }
    h.flush();
  }
  restore_cut cut() const { return choose_cut(std::vector<const store*>{stores[0].get(), stores[1].get(), stores[2].get()}, the_system()); }

  std::array<std::unique_ptr<store>, 3> stores{make_memory_store(), make_memory_store(), make_memory_store()};
};

using ends = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE("restore cut: only what depends on a lost record is left out, also through another shard") {
  three_shards t;
  t.add(0, 2);
  t.add(1, 8, {{3, {0, 2}}, {5, {0, 3}}});
  t.add(2, 9, {{5, {1, 4}}, {7, {1, 5}}});
  CHECK(t.cut().ends == ends{3, 5, 7});
  CHECK(t.cut().inconsistencies.empty());
}

TEST_CASE("restore cut: if that would cost more than ten seconds, all is kept and the dependent record is listed") {
  three_shards t;
  const auto last = GENERATE(15U, 16U);
  t.add(0, 2);
  t.add(1, last, {{5, {0, 3}}});
  t.add(2, 30);
  const auto cut = t.cut();
  CHECK(cut.ends == ends{3, last == 15 ? 5U : 17U, 31});
  REQUIRE(cut.inconsistencies.size() == last - 15);
  if (last == 15) return;
  CHECK_THAT(cut.inconsistencies.front().text, Catch::Contains("/5 at 1970-01-01T00:00:05") && Catch::Contains("shard 0 has lost"));
  CHECK(cut.last_ids.at(cups) == 5);
  CHECK(cut.inconsistencies.front().open_items.size() == 1);
}

TEST_CASE("restore cut: a shard that went on without its backup rolls the others back") {
  three_shards t;
  t.add(0, 2);
  t.add(1, 30, {{5, {0, 3}}, {16, {0, 15}}});
  t.add(2, 30);
  CHECK(t.cut().ends == ends{3, 5, 31});
}

}  // namespace crema::restore_cut_test
