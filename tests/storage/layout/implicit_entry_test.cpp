#include "storage/layout/implicit_entry.hpp"

#include <catch2/catch.hpp>
#include <random>

#include "storage/queries/queries.hpp"
#include "storage/write_set.hpp"
#include "tests/storage/small_system.hpp"

namespace small::implicit_entry_test {

TEST_CASE("implicit entry: a row whose value is its id has no stored entry, and is found in its place among the others") {
  const auto& resource = the_system().views[lines].resource;
  const auto disk = make_memory_store();
  std::map<std::uint64_t, value> all;
  std::mt19937 random(3);
  for (int round = 0; round < 300; ++round) {
    const std::uint64_t changed = 1 + random() % 5;
    const auto after = random() % 6 == 0 ? value() : value::of(line{static_cast<std::int64_t>(random() % 6) - 1, 0});
    commit_item item;
    put_row(item, resource.id, changed, 1, after);
    derive_index(item, resource, changed, std::exchange(all[changed], after), after);
    journal_writer(*disk, the_system()).write({&item, 1});

    const auto now = disk->read();
    std::uint64_t stored = 0;
    for (std::int64_t wanted = -1; wanted <= 5; ++wanted) {
      std::vector<std::uint64_t> expected;
      for (const auto& [id, r] : all) {
        if (!r || r.as<line>()->cup_id != wanted) continue;
        expected.push_back(id);
        stored += std::cmp_equal(id, wanted) ? 0U : 1U;
        REQUIRE(index_keys(resource, id, r).empty() == std::cmp_equal(id, wanted));
      }
      for (const bool descending : {false, true}) {
        std::vector<std::uint64_t> found;
        page_request next{.limit = 1, .sort = {{{}, descending}}};
        for (bool more = true; more;) {
          const auto one = find_rows(*now, resource, resource.finders.front(), {wanted}, next, 100);
          REQUIRE(one->total == expected.size());
          for (const auto& r : one->rows) found.insert(descending ? found.begin() : found.end(), r.id);
          next.after = one->end;
          more = one->has_more;
        }
        REQUIRE(found == expected);
      }
    }
    REQUIRE(now->count(table::index) == stored);
  }
}

TEST_CASE("implicit entry: a projection finds it as the last row, unless a later one has the value too") {
  const bool restarts = GENERATE(false, true);
  const auto disk = make_memory_store();
  hand writer(*disk);
  for (const std::uint64_t cup_id : {2U, 2U, 2U, 2U, 1U}) {
    writer.write(hand::step(cups, cup_id, {made("010", 1)}));
    if (restarts) writer.project();
  }
  writer.project();
  std::vector<std::int64_t> totals;
  const auto all = list_rows(*disk->read(), the_system().views[lines].resource, {}, 0);
  for (const auto& r : all->rows) totals.push_back(r.row.as<line>()->total);
  CHECK(totals == std::vector<std::int64_t>{1, 2, 3, 4, 1});
}

}  // namespace small::implicit_entry_test
