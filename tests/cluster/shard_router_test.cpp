#include "cluster/router/shard_router.hpp"

#include <catch2/catch.hpp>
#include <random>
#include <string>
#include <vector>

#include "cluster/facade/node_requests.hpp"
#include "cluster/router/merged_status.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/reference_part.hpp"
#include "storage/write_set.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/support/hand_clock.hpp"

namespace crema::cluster::shard_router_test {

namespace {

constexpr std::uint64_t rows_max = 8;

struct three {
  fake::facade shards[3];
  shard_router whole{{{&shards[0], &shards[1], &shards[2]}, rows_max, 1}};

  three() {  // 1 to 9, each in the shard for its id
    for (std::uint64_t id = 1; id <= 9; ++id)
      shards[id % 3].rows[id] = {id, 1, value::of(fake::cup{id < 5 ? "ann" : "bob", static_cast<std::int64_t>(10 - id), {}})};
  }
  void tell(std::size_t shard, std::uint64_t sequence) {
    shards[shard].log.push_back({sequence, 0, sequence * 3 + shard, {}, {}, value::of(fake::cup_placed{"ann"})});
  }
  std::vector<std::uint64_t> told(event_query query = {}) const {
    std::vector<std::uint64_t> offsets;
    for (const auto& e : whole.events(query).events) offsets.push_back(e.offset);
    return offsets;
  }
};

std::vector<std::uint64_t> ids(const page& p) {
  std::vector<std::uint64_t> all;
  for (const auto& r : p.rows) all.push_back(r.id);
  return all;
}

using numbers = std::vector<std::uint64_t>;

struct failing_shard : fake::facade {
  failing_shard() {
    on_events = [this](const event_query&) { REQUIRE(has_leader); };
  }
  other_nodes* others() const noexcept override { return &requests; }

  bool has_leader = true;
  hand_clock time;
  actors::request_layer layer{{"n1", 1, time}};
  mutable node_requests requests{{layer, 0, [this] { return std::string(has_leader ? "n2" : ""); }}};
};

struct three_that_fail {
  failing_shard shards[3];
  shard_router whole{{{&shards[0], &shards[1], &shards[2]}, rows_max, 1}};

  /// Returns the event's offset.
  std::uint64_t record(std::size_t shard, std::uint64_t sequence) {
    shards[shard].log.push_back({sequence, 0, 1, {}, {}, value::of(fake::cup_placed{"ann"})});
    return sequence * 3 + shard;
  }
  numbers read(event_query& query) const {
    const auto page = whole.events(query);
    query.continue_after(page);
    numbers offsets;
    for (const auto& e : page.events) offsets.push_back(e.offset);
    return offsets;
  }
};

}  // namespace

TEST_CASE("shard router: a page has rows of all shards, in one order, and their total") {
  const three t;
  const auto second = t.whole.list({}, {3, 3, {}});
  CHECK(ids(*second) == numbers{4, 5, 6});
  CHECK(second->total == 9);
  CHECK(ids(*t.whole.list({}, {0, 4, {{{}, true}}})) == numbers{9, 8, 7, 6});
  CHECK(t.whole.get({}, 7)->id == 7);
}

TEST_CASE("shard router: it requests the pages of all shards before it waits for one") {
  struct remote : fake::facade {
    pending_page request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                              const page_request& request) const override {
      *calls += "request ";
      return [this, read = fake::facade::request_page(from, finder, arguments, request)] {
        *calls += "wait ";
        return read();
      };
    }
    std::string* calls = nullptr;
  } shards[2];
  std::string calls;
  for (auto& s : shards) s.calls = &calls;
  CHECK(shard_router({{&shards[0], &shards[1]}, rows_max, 1}).list({}, {}));
  CHECK(calls == "request request wait wait ");
}

TEST_CASE("shard router: oldest and newest mean time, whatever the ids are") {
  three t;
  std::int64_t ms = 0;
  for (const std::uint64_t id : numbers{3, 6, 9, 1, 2, 4, 7, 5, 8}) t.shards[id % 3].rows[id].created = {++ms};
  CHECK(ids(*t.whole.list({}, {0, 5, {}})) == numbers{3, 6, 9, 1, 2});
  CHECK(ids(*t.whole.list({}, {0, 4, {{{}, true, true}}})) == numbers{8, 5, 7, 4});
  CHECK(ids(*t.whole.list({}, {0, 4, {{{}, false}}})) == numbers{1, 2, 3, 4});
  const auto& finder = t.whole.system().contexts[0].resource->finders[0];
  CHECK(ids(*t.whole.find({}, finder, {scalar(std::string_view("ann"))}, {0, 4, {}})) == numbers{3, 1, 2, 4});
}

TEST_CASE("shard router: given a shard whose times are not in the order of its ids, then each row is on one page") {
  three t;
  std::int64_t ms = 0;
  for (const std::uint64_t id : numbers{9, 1, 6, 5, 7, 2, 3, 8, 4}) t.shards[id % 3].rows[id].created = {++ms};
  numbers one_by_one;
  for (std::uint64_t offset = 0; offset < rows_max; ++offset) one_by_one.push_back(ids(*t.whole.list({}, {offset, 1, {}})).at(0));
  CHECK(one_by_one == ids(*t.whole.list({}, {0, rows_max, {}})));
}

TEST_CASE("shard router: a page may lie beyond what is read at a time, and beyond the last row there is an empty page") {
  const three t;
  CHECK(ids(*t.whole.list({}, {4, 4, {}})) == numbers{5, 6, 7, 8});
  CHECK(ids(*t.whole.list({}, {5, 4, {}})) == numbers{6, 7, 8, 9});
  const auto beyond = t.whole.list({}, {9, 4, {}});
  REQUIRE(beyond);
  CHECK(beyond->rows.empty());
  CHECK(beyond->total == 9);
}

TEST_CASE("shard router: who follows one aggregate is not sent back by a shard that knows less than he") {
  three t;
  t.tell(1, 5);
  event_query query;
  query.context = 0;
  query.id = 16;
  query.from = 100;
  CHECK(t.whole.events(query).next == 100);
}

TEST_CASE("shard router: an aggregate's stream ends with its own shard, and a later page never passes what its trail does not know") {
  three t;
  t.tell(1, 5);
  event_query query{.context = 0, .id = 1};
  CHECK(t.whole.stream_end(query).from == 6 * 3 + 1);
  query.trail = std::make_shared<event_cursor>();
  CHECK(t.whole.events(query).next == 1);
}

TEST_CASE("shard router: a shard without a majority is named or left out, and is waited for only once") {
  struct leaderless : fake::facade {
    other_nodes* others() const noexcept override { return &requests; }
    void await_linearizable(std::function<void(std::optional<rejection>)> go) override {
      ++awaited;
      go(rejection::overloaded("No majority."));
    }
    hand_clock time;
    actors::request_layer layer{{"n1", 1, time}};
    mutable node_requests requests{{layer, 0, [] { return std::string(); }}};
  } down;
  three t;
  const std::size_t shard = GENERATE(0U, 2U);
  down.rows = t.shards[shard].rows;
  std::vector<shard_facade*> facades{&t.shards[0], &t.shards[1], &t.shards[2]};
  facades[shard] = &down;
  shard_router whole{{facades, rows_max, 1}};
  std::string rejection_text;
  whole.await_linearizable([&](const std::optional<rejection>& why) { rejection_text = why.value().detail; });
  CHECK(rejection_text == "Shard " + std::to_string(shard) + " is unavailable. No majority.");
  page_request wanted{0, 8, {}};
  whole.await_available_shards({}, [&](const result<shard_mask>& missing) { wanted.without_shards = *missing; });
  CHECK(ids(*whole.list({}, wanted)) == (shard == 0 ? numbers{1, 2, 4, 5, 7, 8} : numbers{1, 3, 4, 6, 7, 9}));
  CHECK(down.awaited == 1);
}

TEST_CASE("shard router: the reference data of a missing shard are read from the newest copy") {
  three t;
  auto& system = t.shards[0].declared;
  system.contexts[0].is_reference_data = true;
  const auto& cups = *system.contexts[0].resource;
  const std::unique_ptr<storage::store> states[]{storage::make_memory_store(), storage::make_memory_store(), storage::make_memory_store()};
  const auto put = [&](shard_id shard, storage::table table, const std::string& key, const std::string& bytes) {
    const auto tx = states[shard]->write();
    tx->put(table, key, bytes);
    tx->commit();
  };
  const auto add_and_copy = [&](std::uint64_t id, shard_id to) {
    put(0, storage::table::state, storage::row_key(cups.id, id), storage::encode_row({}, t.shards[0].rows[id].row));
    wire::writer copy;
    storage::reference_part::write(copy, 0, {0, {id, 0}, storage::read_reference_rows(*states[0]->read(), system, system.catalog())});
    storage::visit_changes(copy.view(), [&](const storage::change& c) { put(to, c.where, std::string(c.key), std::string(*c.value)); });
  };
  const shard_id behind = GENERATE(1U, 2U);
  add_and_copy(3, behind);
  add_and_copy(6, 3 - behind);  // and no copy has 9
  const storage::shard_map shard_map([&](shard_id s) -> const storage::store& { return *states[s]; }, 3, system);
  const shard_router whole{{{&t.shards[0], &t.shards[1], &t.shards[2]}, rows_max, 1, &shard_map}};

  page_request wanted{.offset = 2, .limit = 6, .sort = {}, .without_shards = 1};
  CHECK(ids(*whole.list({}, wanted)) == numbers{3, 4, 5, 6, 7, 8});
  CHECK(whole.list({}, wanted)->total == 8);
  CHECK(ids(*whole.find({}, cups.finders[0], {scalar(std::string_view("ann"))}, wanted)) == numbers{3, 4});
  wanted.filters = {{1, comparison::less, owned_scalar(std::int64_t{7})}};
  CHECK(ids(*whole.list({}, wanted)) == numbers{6, 7, 8});
  wanted.without_shards = 7;
  CHECK_THROWS_AS(whole.list({}, wanted), query_rejected);
}

TEST_CASE("shard router: a finder searches all shards") {
  const three t;
  const auto& finder = t.whole.system().contexts[0].resource->finders[0];
  const auto found = t.whole.find({}, finder, {scalar(std::string_view("ann"))}, {1, 2, {}});
  CHECK(ids(*found) == numbers{2, 3});
  CHECK(found->total == 4);
}

TEST_CASE("shard router: events have one growing number, and none is told before those that may still come before it") {
  three t;
  t.tell(0, 1);
  t.tell(1, 1);
  t.tell(2, 1);
  t.tell(0, 2);
  t.tell(0, 3);
  CHECK(t.told() == numbers{3, 4, 5, 6});  // 9 waits: shard 1 may yet have 7
  const auto page = t.whole.events({});
  CHECK(page.next == 7);
  CHECK((page.at_end && page.waits));
  CHECK(t.whole.stream_end({}) == event_position{7});
  CHECK(t.whole.next_offset() == 12);
  t.tell(2, 3);
  t.tell(1, 3);
  CHECK(t.told({.from = 7}) == numbers{9, 10, 11});
  CHECK_FALSE(t.whole.events({.from = 7}).waits);
  CHECK(t.told({.from = 0, .limit = 2}) == numbers{3, 4});
  CHECK(t.told({.from = 5, .limit = 2}) == numbers{5, 6});
}

TEST_CASE("shard router: given a shard that is more than a page ahead, then a reader waits for the others instead of polling") {
  three t;
  for (std::uint64_t sequence = 1; sequence <= 9; ++sequence) t.tell(0, sequence);
  const auto page = t.whole.events({.from = t.whole.stream_end({}).from, .limit = 2});
  CHECK(page.events.empty());
  CHECK(page.at_end);
  CHECK(page.waits);
}

TEST_CASE("shard router: a reader that catches up reads each event of a shard once, however small its pages are") {
  three t;
  for (std::uint64_t offset = 3; offset < 93; ++offset) t.tell(offset % 3, offset / 3);
  numbers reads_from;
  t.shards[0].on_events = [&](const event_query& q) { reads_from.push_back(q.from); };
  event_query query{.limit = 10};
  std::uint64_t expected = 3;
  for (event_page page; !page.at_end; query.from = page.next, query.trail = page.trail)
    for (page = t.whole.events(query); const auto& e : page.events) CHECK(e.offset == expected++);
  CHECK(expected == 93);
  CHECK(reads_from == numbers{0, 11, 21, 31});
}

TEST_CASE("shard router: a reader that is ahead of a shard misses none of its later events") {
  three t;
  t.tell(0, 9);
  CHECK(t.whole.events({.from = 27}).next < 27 + 3);
  CHECK(t.told({.from = 27}).empty());
}

TEST_CASE("shard router: given a shard without a leader, then a partial stream names it, goes on, and has its events when it returns") {
  three_that_fail t;
  for (std::size_t shard = 0; shard < 3; ++shard) t.record(shard, 1);
  t.record(0, 4);
  t.record(2, 4);
  t.shards[1].has_leader = false;
  shard_mask missing;
  t.whole.await_available_shards({.is_stream = true}, [&](const result<shard_mask>& found) { missing = *found; });
  CHECK(missing == 0b010);
  CHECK(t.shards[1].awaited == 0);
  CHECK_FALSE(t.shards[1].requests.is_unavailable());  // a list still waits for the failover

  event_query query{.may_be_partial = true};
  query.begin_at(t.whole.stream_end(query));
  t.record(0, 5);
  t.record(2, 5);
  CHECK(t.whole.events(query).missing == 0b010);
  CHECK(t.read(query) == numbers{15, 17});
  CHECK(query.position() == event_position{18, {{1, 7}}});

  t.shards[1].has_leader = true;
  t.record(1, 2);
  t.record(1, 6);
  t.record(0, 6);
  CHECK(t.whole.events(query).missing.none());
  CHECK(t.read(query) == numbers{7, 18, 19});
  CHECK(query.position() == event_position{20});
}

TEST_CASE("shard router: a partial stream has each event once and in its shard's order, whenever shards fail and readers resume") {
  for (unsigned seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    three_that_fail t;
    std::array<numbers, 3> recorded, received;
    const auto record = [&](std::size_t shard, std::uint64_t sequence) { recorded[shard].push_back(t.record(shard, sequence)); };
    const auto change_a_shard = [&] {
      const auto shard = random() % 3;
      if (random() % 4 == 0)
        t.shards[shard].has_leader = !t.shards[shard].has_leader;
      else if (t.shards[shard].has_leader)
        record(shard, t.shards[shard].next_offset() + random() % 3);
    };
    for (int i = 0; i < 10; ++i) change_a_shard();
    event_query query{.limit = 1 + seed % 4, .scan_limit = 1 + seed % 7, .may_be_partial = true};
    if (seed % 2 == 0) {
      query.begin_at(t.whole.stream_end(query));
      recorded = {};
    }
    auto after_last_event = query.position();
    // The connection may break after any event. Returns whether the reader has all that it can get.
    const auto read = [&](bool may_break) {
      const auto page = t.whole.events(query);
      query.continue_after(page);
      for (const auto& e : page.events) {
        received[e.offset % 3].push_back(e.offset);
        after_last_event.advance(e.offset + 1, page.missing);
        if (!may_break || random() % 4 != 0) continue;
        query.begin_at(after_last_event);
        query.trail.reset();
        return false;
      }
      return page.at_end;
    };
    const auto check_running_shards = [&] {
      const auto watermark = t.whole.next_offset() / 3;
      for (std::size_t shard = 0; shard < 3; ++shard)
        if (t.shards[shard].has_leader) record(shard, watermark);
      while (!read(false)) {}
      for (std::size_t shard = 0; shard < 3; ++shard)
        if (t.shards[shard].has_leader) REQUIRE(received[shard] == recorded[shard]);
    };
    for (int i = 0; i < 150; ++i) random() % 3 == 0 ? (void)read(true) : change_a_shard();
    check_running_shards();
    for (auto& shard : t.shards) shard.has_leader = true;
    check_running_shards();
    CHECK(after_last_event.lagging.empty());
  }
}

TEST_CASE("shard router: a command goes to its id's shard, and without a placement the same key always selects the same shard") {
  three t;
  const auto ask = [&](std::optional<std::uint64_t> id, std::uint8_t key) {
    command_request r;
    r.id = id;
    r.command = id ? value::of(fake::cancel_cup{}) : value::of(fake::place_cup{"ann", 1});
    r.idempotency.emplace().key[0] = key;
    t.whole.ask(std::move(r), [](const command_response&) {});
  };
  ask(8, 0);
  CHECK(t.shards[2].asked.size() == 1);
  ask({}, 7);
  ask({}, 7);
  CHECK(t.shards[1].asked.size() == 2);
}

TEST_CASE("shard router: while it does not know where old ids live, it reads no shard that is elsewhere to find out") {
  three t;
  const storage::shard_map shard_map([](shard_id) -> const storage::store& { throw std::logic_error("a shard was read"); }, 3,
                                     t.shards[0].system());
  shard_router whole{{{&t.shards[0], &t.shards[1], &t.shards[2]}, rows_max, 1, &shard_map}};
  t.shards[1].is_remote = true;
  std::optional<rejection> rejected;
  whole.await_linearizable_of({collection_ref{}, 3}, [&](const std::optional<rejection>& why) { rejected = why; });
  CHECK(rejected.has_value());
  CHECK_FALSE(whole.ready());
}

TEST_CASE("shard router: data that only leaders have are served by each shard's own facade") {
  const three t;
  CHECK(t.whole.shards().size() == 3);
}

TEST_CASE("shard router: the cluster status shows which shards a node leads, and the problems of each shard") {
  const auto seen = [](const std::string& leader, int behind, const std::vector<std::string>& problems) {
    const auto node = [&](const std::string& name) {
      return nlohmann::json{{"node", name}, {"role", name == leader ? "leader" : "follower"}, {"behind", name == "n1" ? behind : 0}};
    };
    return nlohmann::json{
        {"status", leader.empty() ? "DOWN" : "UP"}, {"leader", leader}, {"problems", problems}, {"nodes", {node("n1"), node("n2")}}};
  };
  const auto merged = [](const std::vector<nlohmann::json>& shards) {
    return reports::write(merge_cluster_status(reports::read<std::vector<reports::cluster_shard>>(shards)));
  };
  const auto well = merged({seen("n1", 0, {"old"}), seen("n2", 40, {"old", "slow"}), seen("n2", 3, {})});
  CHECK(well.at("status") == "UP");
  CHECK(well.at("problems") == nlohmann::json{"old", "slow"});
  CHECK(well.at("nodes").at(0) == nlohmann::json{{"node", "n1"},
                                                 {"address", ""},
                                                 {"drained", false},
                                                 {"role", "leader"},
                                                 {"behind", 40},
                                                 {"leads", {0}},
                                                 {"replicas", {0, 1, 2}}});
  CHECK(well.at("nodes").at(1) == nlohmann::json{{"node", "n2"},
                                                 {"address", ""},
                                                 {"drained", false},
                                                 {"role", "leader"},
                                                 {"behind", 0},
                                                 {"leads", {1, 2}},
                                                 {"replicas", {0, 1, 2}}});
  CHECK(well.at("shards").size() == 3);

  const auto worse = merged({seen("n1", 0, {"old"}), seen("", 0, {"nobody leads"})});
  CHECK(worse.at("problems") == nlohmann::json{"nobody leads", "old"});
  CHECK(worse.at("status") == "DOWN");
  CHECK(worse.at("leader") == "");
  CHECK(worse.at("nodes").at(1).at("role") == "follower");

  auto unknown = seen("", 0, {"nobody leads"});
  unknown["nodes"].clear();
  CHECK(merged({unknown, seen("n2", 0, {})}).at("nodes").at(1).at("leads") == nlohmann::json{1});
}

TEST_CASE("shard router: it is ready while any shard is") {
  three t;
  t.shards[0].is_ready = t.shards[1].is_ready = false;
  CHECK(t.whole.ready());
  t.shards[2].is_ready = false;
  CHECK_FALSE(t.whole.ready());
}

}  // namespace crema::cluster::shard_router_test
