#include "storage/tables/projection.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <vector>

#include "storage/maintenance/maintenance.hpp"
#include "storage/queries/queries.hpp"
#include "storage/write_set.hpp"
#include "tests/storage/small_system.hpp"
#include "tests/support/observed_store.hpp"

namespace crema::projection_test {

using namespace small;

namespace {

// A journal and the desk's views. The test applies records and triggers writes.
struct bench {
  explicit bench(std::unique_ptr<store> s = make_memory_store()) : disk(std::move(s)) {}

  std::unique_ptr<store> disk;
  hand h{*disk};
  std::unique_ptr<projection> views = std::make_unique<projection>(views_of(the_system(), desk), *disk);

  std::shared_ptr<const journal_record> apply(journal_record r) {
    auto written = h.write(std::move(r));
    views->apply(written);
    return written;
  }
  bool write() {
    auto item = views->take();
    if (item) h.log().write({&*item, 1});
    return item.has_value();
  }
  void restart() { views = std::make_unique<projection>(views_of(the_system(), desk), *disk); }

  std::vector<std::int64_t> totals() const {
    std::vector<std::int64_t> all;
    const auto rows = list_rows(*disk->read(), the_system().views[lines].resource, {}, 0);
    for (const auto& r : rows->rows) all.push_back(r.row.as<line>()->total);
    return all;
  }
};

using numbers = std::vector<std::int64_t>;

// Fields of all view rows, their index entries and counts: everything but the rows' versions.
std::vector<std::string> views_on(const store& s) {
  std::vector<std::string> all;
  for (const auto& [k, v] : contents(s)) {
    if (k.first == table::index && owner_of(k.second).kind == 'v') all.push_back(k.second);
    if (k.first == table::meta && k.second.find("view") != std::string::npos) all.push_back(k.second + v);
    if (k.first == table::views) {
      const auto& type = *the_system().views[collection_of_row(k.second) == of_view(lines).id ? lines : shelves].resource.row;
      all.push_back(k.second + encode_row({0, 0}, decode_row(type, 0, v).row));
    }
  }
  return all;
}

}  // namespace

TEST_CASE("projection: given an intent, then its events are shown only if its transaction commits, also after a restart") {
  const bool commits = GENERATE(false, true);
  bench b;
  const auto pending = b.apply(intent_of(1, {made("010", 5)}));
  CHECK_FALSE(b.write());
  if (GENERATE(false, true)) b.restart();
  b.apply(ending(*pending, commits ? std::optional(record_ref{1, 1}) : std::nullopt));
  b.apply(hand::step(cups, 3, {made("020", 3)}));
  b.write();
  CHECK(b.totals() == (commits ? numbers{5, 3} : numbers{3}));
}

TEST_CASE("projection: the last row is found on disk, among the changes not yet written, and after one was erased") {
  bench b;
  b.apply(hand::step(cups, 1, {made("010", 1)}));
  b.write();
  b.apply(hand::step(cups, 1, {filled(10)}));   // the last is on disk
  b.apply(hand::step(cups, 1, {filled(100)}));  // the last is not
  b.apply(hand::step(cups, 2, {made("010", 7)}));
  b.write();
  CHECK(b.totals() == numbers{1, 11, 111, 7});
  b.apply(hand::step(cups, 1, {filled(1000)}));
  b.write();
  CHECK(b.totals() == numbers{1, 11, 111, 7, 1111});
}

TEST_CASE("projection: given many rows for one customer, then their index on disk is looked through once") {
  std::size_t looks = 0;
  bench b{std::make_unique<testing::observed_store>(make_memory_store(), testing::count_cursors(table::index, looks))};
  numbers wanted;
  for (std::int64_t round = 1; round <= 3; ++round) {
    for (std::int64_t i = 1; i <= 6; ++i) {
      b.apply(hand::step(cups, 1, {i == 1 && round == 1 ? made("010", 1) : filled(1)}));
      wanted.push_back(static_cast<std::int64_t>(wanted.size()) + 1);
    }
    CHECK(b.write());
    CHECK(looks == 1);
  }
  CHECK(b.totals() == wanted);
}

TEST_CASE("projection: given rows that change, move and go at random, then the last row is always the one that a map has") {
  std::mt19937 random(1);
  std::map<std::uint64_t, line> model;
  std::int64_t step = 0;
  auto system = make_system();
  system.views[lines].projections.front().apply = [&](row_store& store, const void*, const event_meta&) {
    rows<line> all(store);
    const auto any_cup = [&] { return static_cast<std::int64_t>(random() % 3); };
    if (const auto id = 1 + random() % 8; random() % 3 == 0) {
      all.erase(id);
      model.erase(id);
    } else {
      all.put(id, model[id] = {any_cup(), ++step});
    }
    const auto asked = any_cup();
    const auto wanted = std::find_if(model.rbegin(), model.rend(), [&](const auto& r) { return r.second.cup_id == asked; });
    REQUIRE(all.last("findByCupId", {asked}).value_or(line{}).total == (wanted == model.rend() ? 0 : wanted->second.total));
  };
  bench b;
  b.views = std::make_unique<projection>(views_of(system, desk), *b.disk);
  for (std::uint64_t id = 1; id <= 500; ++id) {
    b.apply(hand::step(cups, id, {made("010", 1)}));
    if (random() % 4 == 0) b.write();
  }
  CHECK(step > 200);
}

TEST_CASE("projection: given a row whose finder values are unchanged, then its index entry is not rewritten") {
  bench b;
  b.apply(hand::step(cups, 1, {made("010", 1)}));
  b.write();
  using puts_and_erasures = std::vector<std::ptrdiff_t>;
  const auto changes_of_shelf = [&](const std::string& phone) {
    b.apply(hand::step(cups, 1, {made(phone, 1)}));
    auto item = b.views->take();
    puts_and_erasures counts{0, 0};
    visit_changes(item->changes.view(), [&](const change& c) {
      if (c.where == table::index && owner_of(c.key).collection == of_view(shelves).id) ++counts[c.value ? 0 : 1];
    });
    b.h.log().write({&*item, 1});
    return counts;
  };
  CHECK(changes_of_shelf("010") == puts_and_erasures{0, 0});
  CHECK(changes_of_shelf("020") == puts_and_erasures{1, 1});
}

TEST_CASE("projection: given a row put and erased before it is written, then nothing of it stays") {
  bench b;
  b.apply(hand::step(cups, 1, {made("010", 1), broken()}));
  b.write();
  CHECK(read_number(*b.disk->read(), table::meta, row_count_key(of_view(shelves))).value_or(0) == 0);
  CHECK_FALSE(b.disk->read()->get(table::views, row_key(of_view(shelves), 1)));
}

TEST_CASE("projection: records that were already applied change nothing") {
  bench b;
  const auto r = b.apply(hand::step(cups, 1, {made("010", 5)}));
  b.write();
  b.restart();
  b.views->apply(r);
  CHECK_FALSE(b.write());
  CHECK(b.totals() == numbers{5});
}

TEST_CASE("projection: given records without anything to show, then nothing is written") {
  bench b;
  b.apply(hand::step(tallies, 7, {value::of(tallied{"may", 1})}, "may"));
  CHECK_FALSE(b.write());
}

TEST_CASE("projection: rebuilt views equal incrementally updated views, for any step size") {
  bench b;
  std::shared_ptr<const journal_record> pending;
  for (std::uint64_t n = 1; n <= 60; ++n) {
    const auto id = n % 9 + 1;
    if (n % 10 == 3)
      pending = b.apply(intent_of(id, {made("01" + std::to_string(n % 3), 1)}));
    else if (n % 10 == 6)
      b.apply(ending(*pending, record_ref{1, n}));
    else
      b.apply(hand::step(cups, id, {n % 7 == 0 ? broken() : n % 3 == 0 ? made("02", 2) : filled(1)}));
    if (n % 4 == 0) b.write();
    if (n % 13 == 0) {
      b.write();
      b.restart();
    }
  }
  b.write();
  const auto kept = views_on(*b.disk);
  REQUIRE(kept.size() > 20);
  rebuild_views(*b.disk, the_system(), [](const std::string&, std::uint64_t) {});
  CHECK(views_on(*b.disk) == kept);
}

}  // namespace crema::projection_test
