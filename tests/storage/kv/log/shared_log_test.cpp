// The log that shards share: one sync for all, a bounded size, and no synced entry lost in any crash.
#include "storage/kv/log/shared_log.hpp"

#include <catch2/catch.hpp>
#include <cerrno>
#include <deque>
#include <fstream>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/log/segment.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/node_store.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/rng.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::storage::shared_log_test {

namespace fs = std::filesystem;
using texts = std::vector<std::string>;

constexpr std::uint64_t segment_bytes = 2048;

/// Its loop steps when the test says so.
struct node : testing::scratch_disk {
  struct idle_loop final : process::event_loop {
    void wake() override {}
    void stop() override {}
  };

  node() { open(); }
  void open() {
    log_options options{.segment_bytes = segment_bytes, .ahead = false};
    options.on_purge_error = [this](const std::string& why) { purge_errors.push_back(why); };
    log = std::make_shared<shared_log>(root / "log", options, 7, [this](auto of_log) {
      step = std::move(of_log);
      return std::make_unique<idle_loop>();
    });
  }
  void run() {
    while (step() != process::event_loop::when_woken) {}
  }
  void crash(std::uint64_t seed) {
    disk->cut_power();
    log.reset();
    disk->restart(seed);
    open();
  }
  texts resume(stream_id stream, std::uint64_t applied) {
    texts found;
    const auto contents = log->resume(stream, applied).value();
    for (const auto& e : contents.entries) found.push_back(e.payload);
    return found;
  }
  /// Another stream writes and releases as much as so many segments hold.
  void keep_busy(std::uint64_t segments) {
    const auto busy = log->add_stream(0, {});
    for (std::uint64_t index = 1; index <= 4 * segments; ++index) {
      log->append({busy.number, 1, index, std::string(segment_bytes / 4, 'b')});
      run();
      log->segments()->release(busy.number, index);
    }
  }
  bool has_on_disk(std::string_view text) const {
    return std::ranges::any_of(list_segments(root / "log"), [&](const auto& s) {
      std::ifstream in(s.path, std::ios::binary);
      return std::string(std::istreambuf_iterator<char>(in), {}).find(text) != std::string::npos;
    });
  }

  texts purge_errors;
  process::event_loop::step_function step;
  std::shared_ptr<shared_log> log;
};

TEST_CASE("shared log: the entries of all streams take one write and one sync, and each stream is told then") {
  node n;
  std::vector<stream_id> streams;
  while (streams.size() < 8) streams.push_back(n.log->add_stream(0, {}));
  const auto operations = n.disk->operations(), syncs = n.disk->syncs();
  std::size_t told = 0;
  shared_log::ticket last = 0;
  for (const auto& s : streams) CHECK_FALSE(n.log->is_durable(last = n.log->append({s.number, 1, 1, "x"}), [&] { ++told; }));
  CHECK(told == 0);
  n.run();
  CHECK(told == streams.size());
  CHECK(n.log->is_durable(last, {}));
  CHECK(n.disk->syncs() - syncs == 1);
  CHECK(n.disk->operations() - operations == 2);
}

TEST_CASE("shared log: given a failed sync, then each stream that waits is told, and none is durable from then on") {
  node n;
  const auto stream = n.log->add_stream(0, {});
  const auto ticket = n.log->append({stream.number, 1, 1, "x"});
  bool is_told = false;
  REQUIRE_FALSE(n.log->is_durable(ticket, [&] { is_told = true; }));
  n.disk->fail_syncs(EIO);
  n.run();
  CHECK(is_told);
  n.disk->fail_syncs(0);
  n.run();
  CHECK_THROWS_AS(n.log->is_durable(ticket, {}), storage_error);
}

TEST_CASE("shared log: a stream that releases nothing does not keep the log from shrinking, and loses nothing") {
  node n;
  const auto stuck = n.log->add_stream(0, {"its note", {}});
  n.log->append({stuck.number, 1, 1, "first"});
  n.log->append({stuck.number, 1, 2, "second"});
  n.keep_busy(100);
  CHECK(list_segments(n.root / "log").size() <= 10);
  n.crash(1);
  CHECK(n.resume(stuck, 0) == texts{"first", "second"});
  CHECK(n.log->resume(stuck, 1)->note == "its note");
}

TEST_CASE("shared log: data that are older than the entries in the log are rejected") {
  node n;
  const auto stream = n.log->add_stream(0, {});
  for (const std::uint64_t index : {1U, 2U}) n.log->append({stream.number, 1, index, "x"});
  n.run();
  n.log->segments()->release(stream.number, 1);
  n.keep_busy(20);
  n.crash(1);
  CHECK_THROWS_WITH(n.resume(stream, 0), Catch::Contains("does not continue from entry 0"));
  CHECK_THROWS_WITH(n.resume(stream, 3), Catch::Contains("does not continue from entry 3"));
  CHECK(n.resume(stream, 1) == texts{"x"});
  CHECK_FALSE(n.log->resume({stream.log + 1, stream.number}, 1));
}

TEST_CASE("shared log: a stream that is purged leaves no byte, also after a crash, while an idle one keeps its entries") {
  node n;
  const auto gone = n.log->add_stream(0, {}), idle = n.log->add_stream(0, {});
  n.log->append({gone.number, 1, 1, "personal"});
  n.log->append({idle.number, 1, 1, "kept"});
  n.log->purge_stream(gone.number);
  REQUIRE(n.has_on_disk("personal"));
  if (GENERATE(false, true)) {
    n.crash(1);
    REQUIRE(n.resume(idle, 0) == texts{"kept"});
    n.log->purge_unclaimed();
  }
  n.run();
  CHECK_FALSE(n.has_on_disk("personal"));
  n.crash(2);
  CHECK_FALSE(n.log->resume(gone, 0));
  CHECK(n.resume(idle, 0) == texts{"kept"});
}

TEST_CASE("shared log: the purge of one stream waits for the receiver of another one's snapshot") {
  node n;
  const auto gone = n.log->add_stream(0, {}), sent = n.log->add_stream(0, {});
  const auto segments = n.log->segments();
  segments->retain_after(sent.number, 0, 100 * segment_bytes);
  n.log->append({gone.number, 1, 1, "personal"});
  n.log->append({sent.number, 1, 1, "needed"});
  n.log->purge_stream(gone.number);
  segments->release(sent.number, 1);
  n.keep_busy(10);
  CHECK(segments->read(sent.number, 1, [](const log_entry&) {}));
  segments->end_retention(sent.number);
  n.run();
  CHECK_FALSE(n.has_on_disk("personal"));
}

TEST_CASE("shared log: after any power cut, each stream has what was synced, and perhaps the first of its later entries") {
  struct model {
    stream_id id;
    std::uint64_t applied = 0;
    std::deque<texts> possible{{}};  // its entries after `applied`: as synced, and after each later append
  };
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    testing::rng random(seed);
    node n;
    std::vector<model> streams;
    while (streams.size() < 4) streams.push_back({n.log->add_stream(0, {})});
    std::uint64_t written = 0;
    const auto act = [&] {
      auto& s = streams[random.one_in(10) ? random.below(streams.size()) : 0];
      auto entries = s.possible.back();
      if (random.one_in(6)) entries.resize(entries.size() - std::min<std::size_t>(entries.size(), random.below(3)));
      entries.push_back(std::to_string(++written) + std::string(random.below(300), '.'));
      const auto ticket = n.log->append({s.id.number, 1, s.applied + entries.size(), entries.back()});
      s.possible.push_back(std::move(entries));
      if (random.one_in(2)) return;
      n.run();
      const bool is_durable = n.log->is_durable(ticket, {});  // throws after the cut
      REQUIRE(is_durable);
      for (auto& each : streams) each.possible = {each.possible.back()};
      if (random.one_in(50)) (void)n.log->segments()->begin_purge();
      if (&s != &streams.front() && !random.one_in(4)) return;
      auto& kept = s.possible.front();
      const auto flushed = random.below(kept.size() + 1);
      kept.erase(kept.begin(), kept.begin() + static_cast<std::ptrdiff_t>(flushed));
      n.log->segments()->release(s.id.number, s.applied += flushed);
    };
    for (int life = 0; life < 6; ++life) {
      n.disk->cut_power_at(n.disk->operations() + 1 + random.below(250));
      try {
        while (n.disk->has_power()) act();
      } catch (const storage_error&) { REQUIRE_FALSE(n.disk->has_power()); }
      n.crash(random.below(1000));
      for (auto& s : streams) {
        const auto found = n.resume(s.id, s.applied);
        REQUIRE(std::ranges::count(s.possible, found) > 0);
        s.possible = {found};
      }
    }
  }
}

std::unique_ptr<store> open_shard(const fs::path& directory, std::shared_ptr<shared_log> log) {
  auto o = testing::small_store();
  o.filter_bytes = 0;
  o.log.flush_in_background = false;
  o.state.read_only = log == nullptr;
  o.log.node_log = std::move(log);
  return open_node_store(directory, o);
}

TEST_CASE("shared log: no purge takes the entries that another shard retains for a snapshot, and it ends after that") {
  node n;
  const auto erasing = open_shard(n.root / name_of_shard(1), n.log);
  const auto commit = [&](const std::string& changes) {
    const auto tx = erasing->write();
    visit_changes(changes, [&](const change& c) { apply_change(*tx, c); });
    tx->commit();
    n.run();
  };
  const auto leaving = n.log->add_stream(0, {}).number, sending = n.log->add_stream(0, {}).number;
  n.log->segments()->retain_after(sending, 0, 1U << 20U);
  n.log->append({sending, 1, 1, "after the snapshot"});
  n.log->sync();
  n.log->segments()->release(sending, 1);
  const bool is_erasure = GENERATE(false, true);
  is_erasure ? commit(purge_request(1, {})) : n.log->purge_stream(leaving);
  const auto proceed = [&] {
    for (int i = 0; i < 5; ++i) {
      commit(repeated_purge_request(*erasing->read()));
      erasing->trim();
      erasing->reclaim_space();
      n.run();
    }
  };
  proceed();
  texts found;
  CHECK(n.log->segments()->read(sending, 1, [&](const log_entry& e) { found.emplace_back(e.payload); }));
  CHECK(found == texts{"after the snapshot"});
  CHECK(erasing->usage().purged == 0);

  n.log->segments()->end_retention(sending);
  proceed();
  CHECK_FALSE(n.has_on_disk("after the snapshot"));
  CHECK(erasing->usage().purged == (is_erasure ? 1 : 0));
}

TEST_CASE("shared log: given an error at any operation of a stream's purge, then it ends, the log fails, or the error is reported once") {
  std::size_t reported = 0;
  for (std::uint64_t operation = 1;; ++operation) {
    CAPTURE(operation);
    node n;
    const auto leaving = n.log->add_stream(0, {"a note", {{{0, 1, 1, {}}, "a secret"}}}).number, other = n.log->add_stream(0, {}).number;
    n.log->purge_stream(leaving);
    const auto at = n.disk->operations() + operation;
    n.disk->fail_operation(at, EIO);
    try {
      for (std::uint64_t index = 1; index <= 3; ++index) {
        n.log->append({other, 1, index, "more"});
        n.run();
        n.log->sync();
      }
    } catch (const storage_error&) { continue; }
    CHECK((!n.has_on_disk("a secret") || !n.purge_errors.empty()));
    CHECK(n.purge_errors.size() <= 1);
    reported += n.purge_errors.size();
    if (n.disk->operations() < at) break;
  }
  CHECK(reported > 0);
}

TEST_CASE("shared log: a store's commit survives a power cut, also in another node's directory") {
  node n;
  auto shard = n.root / name_of_shard(1);
  {
    const auto data = open_shard(shard, n.log);
    const auto tx = data->write();
    tx->put(table::state, "a", "1");
    tx->commit();
    n.disk->cut_power();
  }
  n.crash(1);
  CHECK(open_shard(shard, nullptr)->read()->get(table::state, "a") == "1");
  SECTION("here") { CHECK(open_shard(shard, n.log)->read()->get(table::state, "a") == "1"); }
  SECTION("elsewhere") {
    fs::rename(n.root / "log", n.root / "aside");
    CHECK_THROWS_WITH(open_shard(shard, n.log), Catch::Contains("its log is missing"));
    fs::rename(n.root / "aside", shard / "log");
    n.log = std::make_shared<shared_log>(n.root / "other", log_options{.segment_bytes = segment_bytes, .ahead = false}, 8);
    CHECK(open_shard(shard, n.log)->read()->get(table::state, "a") == "1");
    CHECK_FALSE(fs::exists(shard / "log"));
  }
}

}  // namespace crema::storage::shared_log_test
