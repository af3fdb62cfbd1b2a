// A node without a replica reads the leader's data as if they were local.
#include "cluster/facade/shard_reader.hpp"

#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <deque>
#include <future>

#include "cluster/facade/long_reads.hpp"
#include "cluster/facade/pin_table.hpp"
#include "cluster/facade/shard_pin.hpp"
#include "cluster/node/system_environment.hpp"
#include "core/base/process/wake_batch.hpp"
#include "core/encoding/codec.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/queries/queries.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rng.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/storage/small_system.hpp"
#include "tests/support/hand_clock.hpp"

namespace crema::cluster::shard_reader_test {

using storage::table;

namespace {

constexpr std::chrono::milliseconds time_limit{4500};  // not the default

struct watched_store final : storage::wrapping_store {
  watched_store() : wrapping_store(storage::make_memory_store()) {}
  std::unique_ptr<storage::snapshot> read() const override {
    on_read();
    return below_->read();
  }
  std::function<void()> on_read = [] {};
};

/// "leader" and "other" have replicas, "asker" has none. Messages arrive at once, or are held, or lost.
struct three_readers {
  struct node {
    std::unique_ptr<storage::store> state = std::make_unique<watched_store>();
    std::atomic<bool> has_replica{true};
    std::function<void()> before_reading = [] {};
    std::optional<actors::request_layer> layer;
    std::unique_ptr<shard_reader> reader;
  };

  explicit three_readers(system_declaration declared = fake::make_system()) : system(std::move(declared)) {
    nodes["asker"].has_replica = false;
    for (const std::string name : {"asker", "leader", "other"}) start(name);
  }
  void start(const std::string& name) {
    auto& n = nodes[name];
    const auto await = [&n](const auto& go) {
      n.before_reading();
      go(std::nullopt);
    };
    const auto send = [this, name](const std::string& to, const actors::request_envelope& e) {
      if (holds)
        under_way.emplace_back([=, this] { route(to).receive(name, e); });
      else if (!loses)
        route(to).receive(name, e);
      return true;
    };
    n.reader.reset();
    n.layer.emplace(actors::request_layer::parts{name, 1, time, ++starts}).route(0).connect({send, &n.has_replica});
    route(name).set_leader({++term, "leader"});
    actors::runtime_settings runtime{.sort_rows_max = 10};
    runtime.place = {0, 2};
    const local_replica replica{system, *n.state, [&n] { return n.has_replica.load(); }, await};
    n.reader = std::make_unique<shard_reader>(
        shard_reader::parts{replica, time, make_system_environment(), 1, *n.layer, runtime, directory.path / name, time_limit});
  }
  ~three_readers() {
    for (auto& [name, n] : nodes) n.reader->stop();
  }

  actors::shard_route& route(const std::string& of) { return nodes.at(of).layer->route(0); }
  void elect(const std::string& leader) { route("asker").set_leader({++term, leader}); }
  shard_reader& asker() { return *nodes["asker"].reader; }
  void put(const std::string& at, table t, const std::string& key, const std::string& value) {
    const auto tx = nodes[at].state->write();
    tx->put(t, key, value);
    tx->commit();
  }
  void put_cup(const std::string& at, std::uint64_t id, std::int64_t size) {
    put(at, table::state, storage::row_key({false, stored_id_of("cup")}, id),
        storage::encode_row({1, 1}, value::of(fake::cup{"ann", size, {}})));
  }
  /// Fetches a cup. The string receives the result when it arrives.
  std::shared_ptr<std::string> fetch(std::uint64_t id) {
    const auto told = std::make_shared<std::string>("waits");
    asker().fetch({}, id, [told](const result<std::optional<stored_row>>& row, shard_mask pending) {
      CHECK(*told == "waits");
      *told = !row ? std::string(name_of(row.why().kind)) : *row ? "cup " + std::to_string((*row)->id) : "none";
      if (pending.any()) *told += ", pending";
    });
    return told;
  }
  void deliver() {
    for (const auto& bring : std::exchange(under_way, {})) bring();
  }
  void pass(std::int64_t ms) {
    time.ms += ms;
    route("asker").tick();
  }

  system_declaration system;
  const tests::temporary_directory directory;
  hand_clock time;
  std::uint64_t term = 0, starts = 0;
  bool loses = false, holds = false;
  std::vector<std::function<void()>> under_way;  // each delivers one held message
  std::map<std::string, node> nodes;
};

}  // namespace

TEST_CASE("shard reader: a row comes from the leader, or from the local replica") {
  three_readers t;
  t.put_cup("leader", 1, 5);
  t.put_cup("asker", 2, 5);
  CHECK(*t.fetch(1) == "cup 1");
  CHECK(*t.fetch(2) == "none");
  t.nodes["asker"].has_replica = true;
  CHECK(*t.fetch(1) == "none");
  CHECK(*t.fetch(2) == "cup 2");
}

TEST_CASE("shard reader: a row says whether it has an intent, and the open records come from the leader") {
  three_readers t;
  const auto put_open = [&](storage::journal_record r) {
    wire::writer entry;
    storage::encode_open_entry(r, entry);
    t.put("leader", table::outbox, storage::open_key(r, t.system.catalog()), std::string(entry.view()));
  };
  const auto sequences = [&](const storage::open_query& wanted, const std::optional<storage::transaction_id>& transaction) {
    std::vector<std::uint64_t> all;
    t.asker().fetch_open_entries(wanted, true, [&](const auto& found) {
      for (const auto& entry : *found)
        if (entry.transaction == transaction) all.push_back(entry.sequence);
    });
    return all;
  };
  const storage::transaction_id transaction{1, 300, 7};
  storage::journal_record r;
  for (const std::uint64_t id : {1U, 3U}) {
    r.sequence = 10 + id;
    r.subject.id = id;
    r.intent = storage::intent{id == 1 ? std::optional(transaction) : std::nullopt, {}, {}, {}, {}, {}};
    put_open(r);
  }
  r.intent.reset();
  r.commit_decision = transaction;
  for (r.sequence = 20; r.sequence <= 21; ++r.sequence) put_open(r);
  t.put_cup("leader", 1, 5);
  t.put_cup("leader", 2, 5);

  CHECK(*t.fetch(1) == "cup 1, pending");
  CHECK(*t.fetch(2) == "cup 2");
  CHECK(*t.fetch(3) == "none, pending");
  using list = std::vector<std::uint64_t>;
  CHECK(sequences({stored_id_of("cup"), 1}, transaction) == list{11});
  CHECK(sequences({stored_id_of("cup")}, std::nullopt) == list{13});
  CHECK(sequences({.commit_decisions_from = 21}, transaction) == list{21});
}

TEST_CASE("shard reader: row requests wait for the previous response, and are then sent as a batch") {
  three_readers t;
  t.put_cup("leader", 3, 5);
  t.holds = true;
  const auto first = t.fetch(1), second = t.fetch(2), third = t.fetch(3);
  CHECK(t.under_way.size() == 1);
  t.deliver();
  t.deliver();
  CHECK(*first == "none");
  CHECK(t.under_way.size() == 2);
  t.deliver();
  t.deliver();
  CHECK(*second == "none");
  CHECK(*third == "cup 3");
}

TEST_CASE("shard reader: a thread that keeps its wake-ups lets go of them before it waits for an answer") {
  three_readers t;
  t.put("leader", table::meta, "a", "1");
  t.holds = true;
  const process::wake_batch round;
  process::wake_batch::wake(&t, [&t] {
    t.holds = false;
    t.deliver();
  });
  CHECK(t.asker().read()->get(table::meta, "a") == "1");
}

TEST_CASE("shard reader: a request succeeds until just before its time limit, and fails at the limit") {
  three_readers t;
  t.put_cup("leader", 1, 5);
  t.elect("");
  const auto earlier = t.fetch(1);
  t.pass(1);
  const auto later = t.fetch(1);
  t.pass(time_limit.count() - 2);
  CHECK(*earlier == "waits");
  t.pass(1);
  t.elect("leader");
  CHECK(*earlier == "overloaded");
  CHECK(*later == "cup 1");
}

TEST_CASE("shard reader: a request in flight fails as soon as the microservice is down") {
  three_readers t;
  t.loses = true;
  const auto asked = t.fetch(1);
  t.pass(1);
  CHECK(*asked == "waits");
  t.route("asker").set_availability(actors::availability::down);
  t.pass(1);
  CHECK(*asked == "overloaded");
}

TEST_CASE("shard reader: a node whose replica is removed during a request does not report the row as missing") {
  three_readers t;
  t.put_cup("other", 1, 5);
  t.nodes["leader"].before_reading = [&] { t.nodes["leader"].has_replica = false; };
  const auto told = t.fetch(1);
  CHECK(*told == "waits");
  t.elect("other");
  t.pass(1);
  CHECK(*told == "cup 1");
}

TEST_CASE("shard reader: a remote cursor behaves like a local cursor for any steps") {
  three_readers t;
  testing::rng random(7);
  const auto any_key = [&] { return "k" + std::to_string(100 + random.below(300)); };
  for (int i = 0; i < 100; ++i) t.put("leader", table::journal, any_key(), std::string(random.below(3000), 'v'));
  const auto here = t.nodes["leader"].state->read(), there = t.asker().read();
  CHECK(there->count(table::journal) == here->count(table::journal));
  for (int walk = 0; walk < 60; ++walk) {
    const auto expected = here->open(table::journal), found = there->open(table::journal);
    const auto key = walk % 10 == 1 ? "z" : walk % 10 == 2 ? "a" : any_key();
    CHECK(there->get(table::journal, key) == here->get(table::journal, key));
    if (walk > 0) REQUIRE(found->seek(key) == expected->seek(key));
    const auto back_one_in = 1 + random.below(40);
    for (int step = 0; step < 110; ++step) {
      const bool back = random.one_in(back_one_in);
      const bool stands = back ? expected->prev() : expected->next();
      REQUIRE((back ? found->prev() : found->next()) == stands);
      if (stands) REQUIRE((found->key() == expected->key() && found->value() == expected->value()));
    }
  }
}

TEST_CASE("shard reader: a page is sorted, cut short or rejected on the remote node") {
  three_readers t;
  for (std::uint64_t id = 1; id <= 10; ++id) t.put_cup("leader", id, static_cast<std::int64_t>(id % 4));
  t.put("leader", table::meta, storage::row_count_key({false, stored_id_of("cup")}), storage::number_key(10));
  const page_query largest_first{{}, {1, 3, {{1, true}}}};
  const auto found = t.asker().read_page(largest_first);
  REQUIRE(found);
  CHECK(found->total == 10);
  std::vector<std::uint64_t> ids;
  for (const auto& row : found->rows) ids.push_back(row.id);
  CHECK(ids == std::vector<std::uint64_t>{3, 10, 6});
  CHECK(found->has_more);
  const row_filter few{1, comparison::less, owned_scalar(std::int64_t{2})};
  CHECK(t.asker().read_page({{}, {.sort = {{1, true}}, .after = found->end}})->rows.at(0).id == 2);
  CHECK(t.asker().read_page({{}, {.sort = {}, .filters = {few}}})->total == 5);
  t.put("leader", table::meta, storage::row_count_key({false, stored_id_of("cup")}), storage::number_key(11));
  t.put_cup("leader", 11, 0);
  CHECK(t.asker().read_page(largest_first)->needed_full_sort);
  CHECK(t.asker().read_page({{}, {11, 3, {{1, true}}}}).why().field == "page");
  const row_filter none{1, comparison::equal, owned_scalar(std::int64_t{9})};
  CHECK(t.asker().read_page({{}, {.sort = {}, .filters = {none}, .may_be_short = true}})->stopped_at.value().id == 11);
}

TEST_CASE("shard reader: a query that is resent while it runs is not run again") {
  std::atomic<int> reads{0};
  std::promise<void> second;
  three_readers t;
  dynamic_cast<watched_store&>(*t.nodes["leader"].state).on_read = [&] {
    if (++reads > 1) return;
    t.pass(1000);
    (void)t.asker().read_page({});  // the other thread takes this after the repeat
    second.set_value();
  };
  CHECK(t.asker().read_page({}).ok());
  second.get_future().wait();
  CHECK(reads == 2);
}

TEST_CASE("shard reader: an aggregate's history takes one round trip for many records") {
  three_readers t(small::the_system());
  constexpr std::size_t records = 640;
  small::hand h(*t.nodes["leader"].state);
  for (std::size_t n = 0; n < records; ++n) h.add(small::cups, 1, {n == 0 ? small::made("010", 1) : small::filled(1)});
  h.flush();
  std::atomic<std::size_t> round_trips{0};
  t.nodes["leader"].before_reading = [&] { ++round_trips; };
  event_query all;
  all.context = small::cups;
  all.id = 1;
  all.limit = records;
  CHECK(storage::read_events(*t.asker().read(), t.system.catalog(), all, t.asker().history()).events.size() == records);
  CHECK(round_trips < records / 20);
}

TEST_CASE("shard reader: a pinned snapshot does not change, and lasts as long as its lease is renewed") {
  three_readers t;
  t.put_cup("leader", 1, 5);
  const shard_pin pin(t.asker());
  pin.open({}, [](const result<storage::cut_start>& start) { CHECK(start.ok()); });
  t.put_cup("leader", 2, 5);
  const auto pass_lease = [&](bool renews) {
    for (int part = 0; part < 4; ++part) {
      t.pass(pin_table::lease_ms / 4);
      if (renews) t.asker().tick();
      t.nodes["leader"].reader->tick();
    }
  };
  pass_lease(true);
  CHECK(pin.get({}, 1));
  CHECK_FALSE(pin.get({}, 2));
  CHECK(t.asker().get({}, 2));
  pass_lease(false);
  CHECK_THROWS_WITH(pin.get({}, 1), Catch::Contains("has lost its snapshot"));
}

TEST_CASE("shard reader: the number of pinned snapshots is limited, and a released one does not count") {
  three_readers t;
  std::deque<shard_pin> pins;
  const auto add = [&] {
    bool is_open = false;
    pins.emplace_back(t.asker()).open({}, [&](const result<storage::cut_start>& start) { is_open = start.ok(); });
    return is_open;
  };
  for (std::size_t n = 0; n < pin_table::pins_max; ++n) REQUIRE(add());
  CHECK_FALSE(add());
  pins.pop_front();
  CHECK(add());
}

TEST_CASE("shard reader: a scan goes on while its reader asks for it, and is abandoned afterwards") {
  hand_clock time;
  long_reads scans(time, 1);
  std::optional<shard_answer> last;
  const auto keep = [&](shard_answer a) { last = std::move(a); };
  const auto pass = [&](std::int64_t ms) {
    last.reset();
    time.ms += ms;
    scans.tick();
  };
  const auto number = scans.begin(keep);
  for (int asked = 0; asked < 10; ++asked) {
    pass(long_reads::answer_within_ms);
    REQUIRE(last.value().running == number);
    if (asked < 9) scans.resume(number, keep);
  }
  pass(long_reads::abandoned_after_ms - 1);
  CHECK_FALSE(scans.is_abandoned(number));
  SECTION("a result waits for the next request") {
    scans.finish(number, std::string("rows"));
    scans.resume(number, keep);
    CHECK(*last.value().is == "rows");
  }
  SECTION("nobody asks") {
    pass(1);
    CHECK(scans.is_abandoned(number));
    scans.resume(number, keep);
    CHECK_FALSE(last.value().is.ok());
  }
}

TEST_CASE("shard reader: a view is rejected if the remote node is building it or declares it differently") {
  three_readers t;
  const collection_ref view{true, 0};
  const auto rejections = [&] {
    int rejected = 0;
    const auto count = [&](const auto& answer) { rejected += !answer && answer.why().kind == rejection_kind::building; };
    t.asker().fetch(view, 1, [&](const auto& row, shard_mask) { count(row); });
    count(t.asker().read_page({view, {}}));
    count(t.asker().read_page({view, {}, &t.system.views[0].resource.finders[0], {std::string_view("ann")}}));
    return rejected;
  };
  const storage::derived_catalog declared(t.system);
  const auto note = [&](storage::build_phase phase) {
    for (const auto& [what, e] : declared.entries()) t.put("leader", table::meta, what.key(), e.complete.entering(phase).encode());
  };
  note(storage::build_phase::filling);
  CHECK(rejections() == 3);
  CHECK_THROWS_AS(t.asker().get(view, 1), query_rejected);
  note(storage::build_phase::complete);
  CHECK(rejections() == 0);

  t.system.views[0].version = 2;
  t.asker().stop();
  t.start("asker");
  CHECK(rejections() == 3);
}

TEST_CASE("shard reader: a row travels with its creation time") {
  std::string bytes;
  put_stored_row(bytes, {7, 1, value::of(fake::cup{}), {1614227304716}});
  wire::reader in(bytes);
  CHECK(read_stored_row(in, type_of<fake::cup>()).created.ms == 1614227304716);
}

TEST_CASE("shard reader: a query survives a round trip, and one with unknown names is rejected") {
  const auto system = fake::make_system();
  const auto& finder = system.contexts[0].resource->finders[0];
  for (const auto& argument : {scalar(), scalar(std::int64_t{-3}), scalar(decimal(-1, 5)), scalar(true), scalar(std::string_view("ann"))}) {
    std::string bytes;
    put_page_query(bytes, {{}, {1, 2, {{0, true}, {{}, false}, {{}, true, true}}, {{3}}, 4}, &finder, {argument}}, system);
    wire::reader in(bytes);
    const auto read = read_page_query(in, system);
    CHECK((read.finder == &finder && read.arguments == std::vector{argument}));
    CHECK((read.request.offset == 1 && read.request.limit == 2 && read.request.after.at(0).id == 3 && read.request.scan_limit == 4));
    CHECK(read.request.sort == std::vector<sort_key>{{0, true}, {{}, false}, {{}, true, true}});
  }
  auto newer = system;
  newer.views[0].name = newer.contexts[0].resource->finders[0].name = "new";
  newer.identify();
  auto fields = system.contexts[0].state->fields;
  std::move(fields[0]).stored_as("new");
  const record_type row(*system.contexts[0].state, fields);
  newer.contexts[0].resource->row = &row;
  const page_query by_finder{{}, {}, newer.contexts[0].resource->finders.data(), {std::string_view("ann")}};
  for (const page_query& wrong : {by_finder, page_query{{true, 0}, {}}, page_query{{}, {0, 1, {{0, false}}}}}) {
    std::string bytes;
    put_page_query(bytes, wrong, newer);
    wire::reader in(bytes);
    CHECK_THROWS_AS(read_page_query(in, system), decode_error);
  }
}

}  // namespace crema::cluster::shard_reader_test
