// Redistribution of data into a different number of shards, and back.
#include <algorithm>
#include <catch2/catch.hpp>

#include "core/encoding/codec.hpp"
#include "recovery/restore/restore.hpp"
#include "storage/layout/shard_map.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::redistribution_test {

using namespace recovery;
using namespace small;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

std::vector<std::unique_ptr<store>> some_stores(std::size_t n) {
  std::vector<std::unique_ptr<store>> all(n);
  for (auto& s : all) s = make_memory_store();
  return all;
}

// Twelve cups. Each even cup tells the next, and half of these messages were delivered. Also a keyed tally and a timer.
std::vector<std::unique_ptr<store>> with_cups() {
  auto disk = some_stores(1);
  hand h(*disk.front());
  for (std::uint64_t id = 1; id <= 12; ++id) {
    auto r = hand::step(cups, id, {made("010", static_cast<std::int64_t>(id))});
    if (id % 2 == 0) r.messages.push_back(message_to(id + 1, 1));
    if (id == 5) r.messages.push_back(message_to(5, 1, 99000));
    if (id == 7) r.idempotency = key_of(7);
    const auto sent = h.write(std::move(r));
    if (id % 4 != 0) continue;
    auto heard = hand::step(cups, id + 1, {made("020", 3)});
    heard.consumed.push_back(sent->messages.front().ref);
    heard.causation = sent->sequence;
    heard.correlation = sent->subject;
    h.write(std::move(heard));
  }
  h.add(tallies, 3, {value::of(tallied{"may", 1})}, "may");
  h.add(tallies, 3, {value::of(tallied{"may", 2})}, "may");
  h.flush();
  h.project();
  return disk;
}

std::vector<std::unique_ptr<store>> moved(const std::vector<std::unique_ptr<store>>& from, std::size_t shards) {
  auto to = some_stores(shards);
  restore(data_source(from), data_target(to), the_system(), the_timeline, {}, quiet);
  for (const auto& s : to) CHECK(verify(*s, the_system(), quiet).faults == std::vector<std::string>{});
  return to;
}

// "cup/3 CupMade", in their order.
std::vector<std::string> events_of(const std::vector<std::unique_ptr<store>>& shards) {
  std::vector<std::string> all;
  const auto types = the_system().catalog();
  merged_log log{data_source(shards)};
  while (const auto next = log.next()) {
    const auto r = decode_body(next->raw.sequence, next->raw.partition, next->raw.body, types);
    for (const auto& e : r.events)
      all.push_back(the_system().contexts[r.subject.context].name + "/" + std::to_string(r.subject.id) + " v" + std::to_string(r.version) +
                    " " + std::string(e.type().name));
  }
  return all;
}

// The receivers of pending messages, each with its own shard and its outbox queue's shard.
std::vector<std::string> waiting_in(const std::vector<std::unique_ptr<store>>& shards) {
  std::vector<std::string> all;
  const auto types = the_system().catalog();
  for (std::size_t s = 0; s < shards.size(); ++s) {
    const auto now = shards[s]->read();
    for (const auto at = now->open(table::outbox); at->next();) {
      const auto ref = parse_outbox_key(at->key(), the_types());
      wire::reader in(at->value());
      if (in.byte() != 0) continue;
      const auto to = destination_shard(ref.where).value_or(static_cast<shard_id>(s));
      all.push_back("cup/" + std::to_string(decode_message(in, types).to.id) + " in " + std::to_string(to));
    }
  }
  std::sort(all.begin(), all.end());
  return all;
}

}  // namespace

TEST_CASE("redistribution: given a damaged record in one of several shards, then the restore up to the advised offset succeeds") {
  const auto shards = moved(with_cups(), 3);
  const auto tx = shards[1]->write();
  auto first_block = tx->open(table::journal);
  REQUIRE(first_block->seek({}));
  std::string key(first_block->key()), bytes(first_block->value());
  first_block.reset();
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  tx->put(table::journal, key, bytes);
  tx->commit();
  std::uint64_t offset = 0;
  merged_log log{data_source(shards)};
  while (const auto next = log.next())
    if (!next->raw.intact()) offset = log.offset_of(*next);

  const auto restore_up_to = [&](const restore_target& end) {
    auto to = some_stores(3);
    restore(data_source(shards), data_target(to), the_system(), the_timeline, end, quiet);
  };
  CHECK_THROWS_WITH(restore_up_to({}), Catch::Contains("restore up to it with --to " + std::to_string(offset - 1) + ","));
  CHECK_NOTHROW(restore_up_to({offset - 1, {}}));
}

TEST_CASE("redistribution: moving data from one shard to three and back preserves the events and their order") {
  const auto one = with_cups();
  const auto before = events_of(one);
  REQUIRE(before.size() == 17);
  const auto three = moved(one, 3), five = moved(three, 5), again = moved(five, 1);
  CHECK(events_of(three) == before);
  CHECK(events_of(five) == before);
  CHECK(events_of(again) == before);
  for (const auto* const all : {&three, &five, &again}) {
    std::uint64_t rows = 0, keys = 0, timers = 0;
    for (const auto& s : *all) {
      rows += s->read()->count(table::state);
      keys += s->read()->count(table::idempotency);
      timers += s->read()->count(table::timers);
    }
    CHECK(rows == 14);  // thirteen cups and a tally
    CHECK(keys == 1);
    CHECK(timers == 1);
  }
}

TEST_CASE("redistribution: an aggregate whose id is a hash is placed by that hash") {
  constexpr std::uint64_t hash = (std::uint64_t{1} << 47U) + 2;
  auto one = some_stores(1);
  hand h(*one.front());
  h.add(cups, hash, {made("010", 1)});
  h.flush();
  h.project();
  const auto three = moved(one, 3);
  const shard_map all([&](shard_id s) -> const store& { return *three[s]; }, 3, the_system());
  CHECK(all.of(cups, hash) == hash % 3);
  CHECK(three[hash % 3]->read()->get(table::state, row_key(of_context(cups), hash)).has_value());
}

TEST_CASE("redistribution: rows have their creation times once they have been in several shards, also back in one") {
  const auto cup_3 = [](const std::vector<std::unique_ptr<store>>& in, table t, collection_id of) {
    return decode_row_header(in.front()->read()->get(t, row_key(of, 3)).value()).created.ms;
  };
  const auto one = moved(with_cups(), 1);
  CHECK(cup_3(one, table::state, of_context(cups)) == 0);
  const auto again = moved(moved(moved(one, 3), 1), 1);
  CHECK(cup_3(again, table::state, of_context(cups)) > 0);
  CHECK(cup_3(again, table::views, of_view(shelves)) == cup_3(again, table::state, of_context(cups)));
}

TEST_CASE("redistribution: pending messages are forwarded to their receivers' new shards") {
  const auto one = with_cups();
  CHECK(waiting_in(one) == std::vector<std::string>{"cup/11 in 0", "cup/3 in 0", "cup/7 in 0"});
  const auto three = moved(one, 3);
  CHECK(waiting_in(three) == std::vector<std::string>{"cup/11 in 2", "cup/3 in 0", "cup/7 in 1"});
  CHECK(waiting_in(moved(three, 1)) == std::vector<std::string>{"cup/11 in 0", "cup/3 in 0", "cup/7 in 0"});
}

TEST_CASE("redistribution: ids from before are found where they are, and new ones say where they live") {
  const auto three = moved(with_cups(), 3);
  const shard_map all([&](shard_id s) -> const store& { return *three[s]; }, 3, the_system());
  for (std::uint64_t id = 1; id <= 13; ++id) {
    const auto row = three[all.of(cups, id)]->read()->get(table::state, row_key(of_context(cups), id));
    CHECK(row.has_value());
  }
  CHECK(three[all.of(tallies, 3)]->read()->get(table::state, row_key(of_context(tallies), 3)).has_value());  // by its key
  CHECK(all.is_old(cups, 13));
  CHECK_FALSE(all.is_old(cups, 14));
  CHECK(all.of(cups, 14) == 2);
  for (const auto& s : three) CHECK(read_number(*s->read(), table::meta, counter_key(id_of(cups))) == 13U);  // no id is reallocated
}

TEST_CASE("redistribution: a loaded shard map locates old ids without reading a shard") {
  const auto three = moved(with_cups(), 3);
  const shard_map reading([&](shard_id s) -> const store& { return *three[s]; }, 3, the_system());
  shard_map loaded_map([](shard_id) -> const store& { throw std::logic_error("it is on another node"); }, 3, the_system());
  loaded_map.load_list(shard_map::list_old(*three[GENERATE(0U, 1U, 2U)]->read(), the_system()));
  for (const auto context : {cups, tallies})
    for (std::uint64_t id = 1; id <= 20; ++id) {
      CHECK(loaded_map.is_old(context, id) == reading.is_old(context, id));
      CHECK(loaded_map.of(context, id) == reading.of(context, id));
    }
}

TEST_CASE("redistribution: given old ids without their list, then they are rejected until they are restored again") {
  const auto three = moved(with_cups(), 3);
  const auto listed = shard_map::list_old(*three[0]->read(), the_system());
  {
    const auto tx = three[0]->write();
    tx->erase(table::meta, "home/all");
    tx->commit();
  }
  CHECK_THROWS_WITH(shard_map::list_old(*three[0]->read(), the_system()), Catch::Contains("restore"));
  CHECK(shard_map::list_old(*moved(three, 3)[0]->read(), the_system()) == listed);
}

TEST_CASE("redistribution: given aggregates that have a timer and no events, then each timer is where its aggregate is looked for") {
  auto one = some_stores(1);
  hand h(*one.front());
  const auto first = h.write(hand::step(cups, 1, {made("010", 1)}));
  for (const address& a : {address{cups, 2, {}}, address{tallies, 0, "may"}, address{tallies, 0, "june"}, address{tallies, 0, "july"}}) {
    auto r = hand::step(a.context, a.id, {}, a.key);
    r.correlation = first->subject;
    auto& timer = r.messages.emplace_back(message_to(a.id, 1, 99000));
    timer.to = timer.from = a;
    timer.ref.where = {a.context, r.partition};
    h.write(std::move(r));
  }
  h.flush();
  const auto three = moved(one, 3);
  const shard_map all([&](shard_id s) -> const store& { return *three[s]; }, 3, the_system());
  std::size_t timers = 0;
  for (merged_log log{data_source(three)}; const auto next = log.next();)
    for (const auto& m : decode_body(next->raw.sequence, next->raw.partition, next->raw.body, the_system().catalog()).messages) {
      CHECK(next->shard == (m.to.key.empty() ? all.of(cups, m.to.id) : shard_of(placement_hash(m.to.key), 3)));
      ++timers;
    }
  CHECK(timers == 4);
}

TEST_CASE("redistribution: given some of the shards, then a restore is rejected") {
  auto three = moved(with_cups(), 3);
  three.pop_back();
  CHECK_THROWS_WITH(moved(three, 1), Catch::Contains("shard-2 is missing"));
}

TEST_CASE("redistribution: given a restore to before data were divided, then no old id is allocated again") {
  const auto three = moved(with_cups(), 3);
  const auto early = some_stores(3);
  restore(data_source(three), data_target(early), the_system(), the_timeline, {9, {}}, quiet);
  for (const auto& s : early) CHECK(read_number(*s->read(), table::meta, counter_key(id_of(cups))) == 13U);
}

TEST_CASE("redistribution: given shards at different positions, then records beyond their common position are omitted") {
  auto three = moved(with_cups(), 3);
  const auto whole = events_of(three).size();
  const auto tx = three[1]->write();
  tx->put(table::meta, next_sequence_key(), number_key(next_sequence(*three[0]->read()) - 4));
  tx->commit();
  CHECK(events_of(three).size() == whole - 4);
}

}  // namespace crema::redistribution_test
