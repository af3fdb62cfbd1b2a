// The entries that a loss leaves: how they are grouped, and what a restore does with them.
#include "storage/tables/open_items.hpp"

#include <catch2/catch.hpp>

#include "recovery/restore/restore.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::open_items_test {

using namespace recovery;
using namespace small;

namespace {

using stores = std::vector<std::unique_ptr<store>>;

void put_entries(store& s, const std::vector<meta_entry>& entries) {
  const auto tx = s.write();
  for (const auto& [key, bytes] : entries)
    if (bytes.empty())
      tx->erase(table::meta, key);
    else
      tx->put(table::meta, key, bytes);
  tx->commit();
}

// Record n is of cup n, at second n.
std::unique_ptr<store> three_cups() {
  auto s = make_memory_store();
  hand h(*s);
  for (std::uint64_t id = 1; id <= 3; ++id) h.write(hand::step(cups, id, {made("01" + std::to_string(id), 1)}));
  return s;
}

std::vector<meta_entry> entries_of_cup(std::uint64_t id, std::uint64_t sequence = 1, loss what = {}) {
  auto r = hand::step(cups, id, {});
  r.sequence = sequence;
  r.at = {1000};
  r.subject.key = "01012345678";
  return open_item_entries(r, {1, 2}, what, the_system());
}

std::string cup_name(std::uint64_t id) { return the_system().contexts[cups].name + "/" + std::to_string(id); }

std::vector<loss_item> open_in(const store& s) { return read_open_items(*s.read()).items; }

stores restored_into(const data_source& from, std::size_t shards, const restore_target& target = {}) {
  stores to(shards);
  for (auto& s : to) s = make_memory_store();
  restore(from, data_target(to), the_system(), 7, target, [](const std::string&, std::uint64_t) {});
  return to;
}

}  // namespace

TEST_CASE("open items: the records of one conversation are one item, an arrival may belong to several, and none has a key") {
  const auto s = three_cups();
  journal_record arrival;
  arrival.at = {2000};
  arrival.arrived_from = 0;
  for (const std::uint64_t id : {1U, 10U}) {
    auto& m = arrival.messages.emplace_back();
    m.correlation = {cups, id, "01012345678"};
    m.to = {cups, id + 100, "01012345678"};
    m.payload = value::of(notification{"01012345678", "Your cup"});
  }
  put_entries(*s, entries_of_cup(1));
  put_entries(*s, open_item_entries(arrival, {2, 3}, {0, lost_part::sender}, the_system()));
  const auto open = open_in(*s);
  REQUIRE(open.size() == 2);
  CHECK(open[0].id == cup_name(1));
  CHECK(open[0].at.ms == 1000);
  CHECK(open[0].aggregates == std::set{cup_name(1), cup_name(101)});
  CHECK(open[1].aggregates == std::set{cup_name(110)});
  for (const auto& [key, bytes] : losses_until(*s->read(), {9000})) CHECK_THAT(key + bytes, !Catch::Contains("01012345678"));

  put_entries(*s, close_open_item(*s->read(), cup_name(1), {false, {5000}}));
  REQUIRE(open_in(*s).size() == 1);
  CHECK(open_in(*s)[0].id == cup_name(10));
}

TEST_CASE("open items: a list ends after 1,000, and says so") {
  const auto s = three_cups();
  for (std::uint64_t id = 1; id <= 1000; ++id) put_entries(*s, entries_of_cup(id));
  put_entries(*s, entries_of_cup(999, 2));
  CHECK(read_open_items(*s->read()).is_complete);
  put_entries(*s, entries_of_cup(1001));
  CHECK_FALSE(read_open_items(*s->read()).is_complete);
  CHECK(open_in(*s).size() == 1000);
}

TEST_CASE("open items: a restore keeps them once, and opens again what was settled after its target") {
  const auto s = three_cups();
  const std::size_t shards = GENERATE(1U, 2U);
  for (const std::uint64_t id : {1U, 2U}) put_entries(*s, entries_of_cup(id));
  put_entries(*s, close_open_item(*s->read(), cup_name(1), {true, {2500}, "kim", "lost"}));
  const auto whole = restored_into(*s, shards);
  CHECK(open_in(*whole[0]).size() == 1);
  CHECK(read_settled_items(*whole[0]->read()).at(0).settlement.value().reason == "lost");
  CHECK(has_open_items(*whole.back()->read()) == (shards == 1));
  const auto earlier = restored_into(*s, shards, {2, {}});
  CHECK(open_in(*earlier[0]).size() == 2);
  CHECK(read_settled_items(*earlier[0]->read()).empty());
}

TEST_CASE("open items: a restore that keeps an inconsistent record stores its entry where the other is lost, and where it fences") {
  const auto shards = restored_into(*three_cups(), 2);
  data_source source(shards);
  source.cut = choose_cut(source, the_system());
  const auto part = GENERATE(lost_part::cause, lost_part::step);
  source.cut.inconsistencies.push_back({1, "a cup", 1, entries_of_cup(2, 1, {1, part})});
  const auto to = restored_into(source, 2);
  CHECK(open_in(*to[0]).size() == (part == lost_part::step ? 1U : 0U));
  CHECK(open_in(*to[1]).at(0).lost_by == "shard 1");
}

}  // namespace crema::open_items_test
