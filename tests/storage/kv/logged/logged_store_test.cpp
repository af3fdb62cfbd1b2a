// A node's store: a commit is durable in the log, visible immediately, and flushed to the state store later. store_contract_test covers the
// guarantees common to all stores.
#include "storage/kv/logged/logged_store.hpp"

#include <atomic>
#include <catch2/catch.hpp>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <future>
#include <latch>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/log/segment.hpp"
#include "storage/kv/log/write_ahead_log.hpp"
#include "storage/kv/logged/flusher.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/node_store.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/support/damaged_store.hpp"
#include "tests/support/small_disk.hpp"

namespace crema::storage::logged_store_test {

namespace fs = std::filesystem;

namespace {

using model = std::map<std::string, std::string>;

logged_options manual_scheduler() {
  logged_options o;
  o.log.segment_bytes = 2048;
  o.log.ahead = false;
  o.new_log_id = 7;
  o.flush_in_background = false;
  return o;
}

// The persistent parts: a state store and its log.
struct bed {
  crema::tests::temporary_directory above;
  fs::path log = above.path / "log";
  std::shared_ptr<fault_plan> plan = std::make_shared<fault_plan>(5, [](std::chrono::milliseconds) {});
  std::shared_ptr<store> platter = make_memory_store();
  std::shared_ptr<store> state = make_faulty_store(platter, plan);
  logged_options options = manual_scheduler();

  std::unique_ptr<store> open() const { return make_logged_store(state, log, options); }
  /// Simulates a kill: changes in memory are never flushed.
  void kill(std::unique_ptr<store> s) {
    plan->fail_all(storage_errc::io);
    s.reset();
    plan->clear();
    state = make_faulty_store(platter, plan);  // the old one has failed permanently
  }
};

void put(store& s, const std::string& key, const std::string& value) {
  const auto tx = s.write();
  tx->put(table::state, key, value);
  tx->commit();
}

model all_of(const snapshot& s) {
  model all;
  const auto c = s.open(table::state);
  while (c->next()) all.emplace(c->key(), c->value());
  return all;
}

std::string why_not(const bed& b, storage_errc expected) {
  try {
    (void)b.open();
  } catch (const storage_error& e) {
    CHECK(e.code() == expected);
    return e.what();
  }
  FAIL("it opened");
  return {};
}

}  // namespace

TEST_CASE("logged: a commit is seen at once, is in the log, and reaches the state store when it is closed") {
  bed b;
  auto s = b.open();
  put(*s, "a", "1");
  CHECK(all_of(*s->read()) == model{{"a", "1"}});
  CHECK(all_of(*b.platter->read()).empty());
  SECTION("killed, it is replayed") {
    b.kill(std::move(s));
    CHECK(all_of(*b.platter->read()).empty());
    CHECK(all_of(*b.open()->read()) == model{{"a", "1"}});
  }
  SECTION("closed, the log is not needed any more") {
    s.reset();
    CHECK(all_of(*b.platter->read()) == model{{"a", "1"}});
    fs::remove_all(b.log);
    s = b.open();
    CHECK(all_of(*s->read()) == model{{"a", "1"}});
    put(*s, "b", "2");
    b.kill(std::move(s));
    CHECK(all_of(*b.open()->read()) == model{{"a", "1"}, {"b", "2"}});
  }
}

TEST_CASE("logged: given a corrupt value below the memtable, then a cursor can pass it, and only reading it fails") {
  bed b;
  const auto spoilt = std::make_shared<crema::testing::damaged_store>(b.state);
  b.state = spoilt;
  auto s = b.open();
  for (const auto* key : {"a", "b", "c"}) put(*s, key, "below");
  s.reset();
  s = b.open();
  put(*s, "d", "in memory");
  spoilt->damage(table::state, "b");
  const auto now = s->read();
  const auto at = now->open(table::state);
  std::string keys;
  while (at->next()) keys += at->key();
  CHECK(keys == "abcd");
  REQUIRE(at->seek("b"));
  CHECK_THROWS_AS(at->value(), storage_error);
}

TEST_CASE("logged: given a log that is missing, of other data, cut or damaged, then it does not open, and says what to do") {
  bed b;
  auto s = b.open();
  for (int n = 0; n < 100; ++n) put(*s, "key " + std::to_string(n), std::string(50, 'v'));
  SECTION("missing, after a kill") {
    b.kill(std::move(s));
    fs::remove_all(b.log);
    CHECK(why_not(b, storage_errc::corrupt).find("is missing") != std::string::npos);
  }
  SECTION("missing, after it was closed, opened and killed") {
    s.reset();
    s = b.open();
    put(*s, "new", "1");
    b.kill(std::move(s));
    fs::remove_all(b.log);
    CHECK(why_not(b, storage_errc::corrupt).find("is missing") != std::string::npos);
  }
  SECTION("of other data") {
    b.kill(std::move(s));
    bed other;
    other.options.new_log_id = 8;
    other.kill(other.open());
    fs::remove_all(b.log);
    fs::copy(other.log, b.log);
    CHECK(why_not(b, storage_errc::corrupt).find("belongs to other data") != std::string::npos);
  }
  SECTION("without its first segments") {
    b.kill(std::move(s));
    std::vector<fs::path> files;
    for (const auto& f : fs::directory_iterator(b.log)) files.push_back(f.path());
    std::sort(files.begin(), files.end());
    fs::remove(files.front());
    CHECK_THAT(why_not(b, storage_errc::corrupt), Catch::Contains("does not continue from entry 0"));
  }
}

TEST_CASE("logged: given a log that was damaged after it was closed, then it is not needed, and another one is begun") {
  bed b;
  model expected;
  for (int n = 0; n < 100; ++n) expected["key " + std::to_string(n)] = std::string(50, 'v');
  {
    const auto s = b.open();
    for (const auto& [key, value] : expected) put(*s, key, value);
  }
  const auto segments = list_segments(b.log);
  const bool head = GENERATE(true, false);
  std::fstream(segments.back().path, std::ios::in | std::ios::out | std::ios::binary).seekp(head ? 3 : 100).put('#');
  const auto s = b.open();
  CHECK(all_of(*s->read()) == expected);
  put(*s, "more", "1");
  CHECK(s->read()->get(table::state, "more") == "1");
}

TEST_CASE("logged: a data file that names no log is rejected and left unchanged") {
  bed b;
  put(*b.platter, "a", "1");
  CHECK(why_not(b, storage_errc::format).find("does not say which write-ahead log") != std::string::npos);
  CHECK(b.platter->read()->count(table::applied) == 0);
  CHECK_FALSE(fs::exists(b.log));
}

TEST_CASE("logged: a flush writes the last version of each key, in the order of the keys") {
  bed b;
  b.options.flush_bytes = 1ULL << 30U;
  const auto s = b.open();
  for (int n = 0; n < 500; ++n) {
    put(*s, "hot", std::to_string(n));
    put(*s, "key " + std::to_string(n % 10), std::to_string(n));
  }
  const auto tx = s->write();
  tx->erase(table::state, "key 3");
  tx->commit();
  const auto before = b.plan->operations(write_operation::put);
  s->trim();
  CHECK(b.plan->operations(write_operation::put) - before == 1 + 9 + 1);  // including the position
  CHECK(b.plan->operations(write_operation::commit) == 2);                // the first one began the log
  CHECK(all_of(*b.platter->read()) == all_of(*s->read()));
  CHECK(b.platter->read()->get(table::state, "hot") == "499");
}

TEST_CASE("logged: a snapshot is unaffected by commits and flushes") {
  bed b;
  b.options.flush_bytes = 0;
  const auto s = b.open();
  std::vector<std::pair<std::unique_ptr<snapshot>, model>> seen;
  model now;
  std::mt19937 random(3);
  for (int n = 0; n < 60; ++n) {
    const auto tx = s->write();
    for (int i = 0; i < 5; ++i) {
      const auto key = "key " + std::to_string(random() % 30);
      if (random() % 3 == 0) {
        tx->erase(table::state, key);
        now.erase(key);
      } else {
        tx->put(table::state, key, std::to_string(n));
        now[key] = std::to_string(n);
      }
    }
    tx->commit();
    seen.emplace_back(s->read(), now);
    for (const auto& [then, expected] : seen) REQUIRE(all_of(*then) == expected);
    REQUIRE(seen.back().first->count(table::state) == now.size());
  }
}

TEST_CASE("logged: given a snapshot that stays while more is flushed than it may hold up, then it ends, and another one reads on") {
  bed b;
  b.options.flush_bytes = 0;
  b.options.memory_bytes_max = 100'000;
  b.options.snapshot_bytes_max = 1'000'000;
  const auto s = b.open();
  put(*s, "a", "1");
  put(*s, "b", "2");
  const auto then = s->read();
  const auto at = then->open(table::state);
  REQUIRE(at->next());
  const auto flush = [&](std::size_t bytes) {
    for (std::size_t written = 0; written < bytes; written += 50'000) put(*s, "c", std::string(50'000, 'v'));
  };
  flush(600'000);
  CHECK(then->get(table::state, "b") == "2");
  CHECK(then->count(table::state) == 2);
  flush(600'000);
  const auto code_of = [](const auto& inspect) {
    try {
      (void)inspect();
    } catch (const storage_error& e) { return e.code(); }
    return storage_errc::io;
  };
  CHECK(code_of([&] { return then->get(table::state, "b"); }) == storage_errc::expired);
  CHECK(code_of([&] { return then->count(table::state); }) == storage_errc::expired);
  CHECK(code_of([&] { return then->open(table::state)->seek("a"); }) == storage_errc::expired);
  CHECK(code_of([&] { return at->next(); }) == storage_errc::expired);
  CHECK(code_of([&] { return at->prev(); }) == storage_errc::expired);
  CHECK(code_of([&] { return at->seek_before("b"); }) == storage_errc::expired);
  CHECK(at->key() == "a");
  const auto now = s->read()->open(table::state);
  CHECK(now->seek("b"));
  CHECK(now->value() == "2");
}

TEST_CASE("logged: given no disk space for a flush, then the store reports it, loses nothing, and resumes when space is freed") {
  bed b;
  b.options.flush_bytes = 0;
  std::string failure_reason;
  b.options.on_disk_full = [&](const std::string& why) { failure_reason = why; };
  auto s = b.open();
  put(*s, "0", "0");
  b.plan->fail_nth(write_operation::commit, 1, storage_errc::full);
  put(*s, "a", "1");
  CHECK_FALSE(failure_reason.empty());
  CHECK_FALSE(s->has_capacity());
  put(*s, "b", "2");  // work in progress continues
  CHECK(all_of(*b.platter->read()) == model{{"0", "0"}});
  s->reclaim_space();
  CHECK(s->has_capacity());
  put(*s, "c", "3");
  const model expected{{"0", "0"}, {"a", "1"}, {"b", "2"}, {"c", "3"}};
  CHECK(all_of(*s->read()) == expected);
  put(*s, "c", "3");
  CHECK(all_of(*b.platter->read()) == expected);
  b.kill(std::move(s));
  CHECK(all_of(*b.open()->read()) == expected);
}

TEST_CASE(
    "logged: given a flush that fails for another reason, then no commit succeeds any more, and all before are there after a restart") {
  bed b;
  b.options.flush_bytes = 0;
  auto s = b.open();
  put(*s, "a", "1");
  b.plan->fail_nth(write_operation::commit, 1, storage_errc::io);
  put(*s, "b", "2");  // is in the log
  try {
    put(*s, "c", "3");
    FAIL("it went on");
  } catch (const storage_error& e) { CHECK(e.code() == storage_errc::io); }
  b.kill(std::move(s));
  CHECK(all_of(*b.open()->read()) == model{{"a", "1"}, {"b", "2"}});
}

TEST_CASE("logged: given a disk that fails under a flush, then that is told at once, without another commit") {
  crema::testing::scratch_disk d;
  node_store_options o;
  o.log = manual_scheduler();
  o.log.flush_in_background = true;
  std::promise<std::string> told;
  o.log.on_failure = [&](const std::string& why) { told.set_value(why); };
  auto s = open_node_store(d.root / "data", o);
  put(*s, "a", "1");
  d.disk->fail_syncs(EIO);
  s->trim();
  auto why = told.get_future();
  REQUIRE(why.wait_for(std::chrono::seconds(20)) == std::future_status::ready);
  CHECK(why.get().find("Input/output error") != std::string::npos);
  d.disk->forget_faults();
  CHECK_THROWS_AS(put(*s, "b", "2"), storage_error);
  s.reset();
  o.log.on_failure = {};
  CHECK(all_of(*open_node_store(d.root / "data", o)->read()) == model{{"a", "1"}});
}

TEST_CASE("logged: after many kills and closes, with and without flushes, exactly the committed data exist") {
  for (const std::uint64_t flush_bytes : {std::uint64_t{0}, std::uint64_t{300'000}, std::uint64_t{1} << 30U}) {
    bed b;
    b.options.flush_bytes = flush_bytes;
    std::mt19937 random(static_cast<unsigned>(flush_bytes) + 1);
    model expected;
    for (int life = 0; life < 40; ++life) {
      CAPTURE(flush_bytes, life);
      auto s = b.open();
      REQUIRE(all_of(*s->read()) == expected);
      for (auto commits = random() % 30; commits > 0; --commits) {
        const auto tx = s->write();
        auto next = expected;
        for (auto changes = random() % 8; changes > 0; --changes) {
          const auto key = "key " + std::to_string(random() % 200);
          if (random() % 3 == 0) {
            tx->erase(table::state, key);
            next.erase(key);
          } else {
            next[key] = std::string(random() % 400, static_cast<char>('a' + random() % 26));
            tx->put(table::state, key, next[key]);
          }
          REQUIRE(std::string(tx->get(table::state, key).value_or("-")) == (next.contains(key) ? next[key] : "-"));
        }
        if (random() % 5 == 0) continue;  // dropped: leaves no trace
        tx->commit();
        expected = std::move(next);
      }
      REQUIRE(all_of(*s->read()) == expected);
      if (random() % 2 == 0) b.kill(std::move(s));
    }
  }
}

TEST_CASE("logged: given a flush size beyond the memory's limit, then the limit holds") {
  bed b;
  b.options.flush_bytes = 1ULL << 40U;
  b.options.memory_bytes_max = 4ULL << 20U;
  const auto s = b.open();
  std::uint64_t highest = 0;
  for (int n = 0; n < 300; ++n) {
    put(*s, "key " + std::to_string(n), std::string(50'000, 'v'));
    highest = std::max(highest, s->usage().memory_bytes);
  }
  CHECK(highest <= b.options.memory_bytes_max);
}

TEST_CASE("logged: a copy has all that was committed, in memory or flushed, beside a writer too, and needs no log") {
  for (const std::uint64_t flush_bytes : {std::uint64_t{0}, std::uint64_t{1} << 30U}) {
    CAPTURE(flush_bytes);
    const crema::tests::temporary_directory d;
    node_store_options o;
    o.log = manual_scheduler();
    o.log.flush_bytes = flush_bytes;
    const auto s = open_node_store(d.path / "data", o);
    for (int n = 0; n < 50; ++n) put(*s, "key " + std::to_string(n), std::to_string(n));
    std::atomic<bool> over{false};
    std::thread writer([&] {
      for (int n = 50; !over; ++n) put(*s, "key " + std::to_string(n), std::to_string(n));
    });
    s->copy_to(d.path / "copy", {});
    over = true;
    writer.join();
    const auto files = std::distance(fs::directory_iterator(d.path / "copy"), fs::directory_iterator());
    CHECK(files == 1);
    auto reading = o;
    reading.state.read_only = true;
    const auto in_copy = all_of(*open_node_store(d.path / "copy", reading)->read());
    CHECK(in_copy.size() >= 50);
    for (std::size_t n = 0; n < in_copy.size(); ++n) REQUIRE(in_copy.contains("key " + std::to_string(n)));  // a prefix without gaps
    CHECK(all_of(*open_node_store(d.path / "copy", o)->read()) == in_copy);
  }
}

TEST_CASE("logged: given low disk space, then retained log segments are deleted, and no commit is rejected") {
  crema::tests::small_disk disk(64ULL << 20U);
  if (!disk.mounted()) {
    WARN("left out: only root can mount a disk");
    return;
  }
  node_store_options o;
  o.log = manual_scheduler();
  o.log.memory_bytes_max = 4ULL << 20U;
  o.log.log.segment_bytes = 1ULL << 20U;
  o.log.log.kept_bytes = 1ULL << 40U;
  o.state.map_bytes_max = 256ULL << 20U;
  o.state.reserve_bytes = 8ULL << 20U;
  o.state.preallocate_bytes = 1ULL << 20U;
  const auto s = open_node_store(disk.path() / "data", o);
  std::uint64_t least_free = ~std::uint64_t{0};
  for (int n = 0; n < 2000; ++n) {  // 100 MB
    put(*s, "key " + std::to_string(n % 20), std::string(50'000, static_cast<char>('a' + n % 26)));
    REQUIRE(s->has_capacity());
    least_free = std::min(least_free, disk.bytes_free());
  }
  CHECK(least_free > o.state.reserve_bytes);
  CHECK(least_free < 32ULL << 20U);  // the log had kept much of it
  const auto usage = s->usage();
  CHECK(usage.bytes_used < 16ULL << 20U);
  CHECK(usage.bytes_limit > 40ULL << 20U);
}

TEST_CASE("logged: if flushes cannot keep up, then commits wait, this is reported, and memory stays within its limit") {
  bed b;
  b.options.flush_in_background = true;
  b.options.flush_bytes = 1ULL << 20U;
  b.options.memory_bytes_max = 4ULL << 20U;
  std::atomic<int> flushes{0};
  std::promise<void> goes_on;
  const auto s = b.open();
  int n = 0;
  const auto commit = [&] { put(*s, "key " + std::to_string(n++), std::string(50'000, 'v')); };
  commit();
  b.plan->set_commit_hook([&flushes, until = goes_on.get_future().share()] {
    ++flushes;
    until.wait();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));  // simulates a slow disk; not a wait for a result
    return commit_fault{};
  });
  CHECK_FALSE(s->usage().slows_commits);
  CHECK(s->usage().commits_waited.count() == 0);
  while (!s->usage().slows_commits && n < 100) commit();
  REQUIRE(s->usage().slows_commits);
  commit();
  CHECK(s->usage().commits_waited.count() > 0);
  goes_on.set_value();
  std::uint64_t highest = 0;
  while (n < 400) {
    commit();
    highest = std::max(highest, s->usage().memory_bytes);
  }
  CHECK(highest <= b.options.memory_bytes_max + (1ULL << 20U));
  CHECK(flushes > 3);
  CHECK(all_of(*s->read()).size() == 400);
}

TEST_CASE("logged: given a flush that is not durable yet, then the log still has all of it, whatever is committed meanwhile") {
  bed b;
  b.options.flush_in_background = true;
  b.options.flush_bytes = 1ULL << 30U;
  auto s = b.open();
  model expected;
  const auto commit_some = [&] {  // several segments
    for (int n = 0; n < 20; ++n) {
      const auto key = "key " + std::to_string(expected.size());
      put(*s, key, expected[key] = std::string(500, 'v'));
    }
  };
  commit_some();
  std::promise<void> hangs, goes_on;
  b.plan->set_commit_hook([&hangs, until = goes_on.get_future().share(), told = false]() mutable {
    if (!std::exchange(told, true)) hangs.set_value();
    until.wait();
    return commit_fault{};
  });
  s->trim();
  REQUIRE(hangs.get_future().wait_for(std::chrono::seconds(20)) == std::future_status::ready);
  commit_some();
  // The data that a restart would find now.
  const auto found = b.log.parent_path() / "found" / "log";
  fs::create_directories(found);
  fs::copy(b.log, found);
  auto reading = b.options;
  reading.log.read_only = true;
  CHECK(all_of(*make_logged_store(b.platter, found, reading)->read()) == expected);
  goes_on.set_value();
}

TEST_CASE("logged: readers see only whole commits during concurrent writes and flushes") {
  bed b;
  b.options.flush_in_background = b.options.log.ahead = true;
  b.options.flush_bytes = 1;
  const auto s = b.open();
  constexpr int keys = 8;
  std::atomic<bool> over{false}, torn{false};
  std::atomic<std::uint64_t> acknowledged{0};
  std::vector<std::thread> readers;
  for (int r = 0; r < 2; ++r)
    readers.emplace_back([&] {
      while (!over) {
        const auto at_least = acknowledged.load();
        const auto seen = all_of(*s->read());
        if (seen.empty() && at_least == 0) continue;
        if (seen.size() != keys || std::stoull(seen.begin()->second) < at_least) torn = true;
        for (const auto& [key, value] : seen)
          if (value != seen.begin()->second) torn = true;
      }
    });
  for (std::uint64_t n = 1; n <= 1500; ++n) {
    const auto tx = s->write();
    for (int k = 0; k < keys; ++k) {
      const auto key = "key " + std::to_string(k);
      if (n % 3 == 0) tx->erase(table::state, key);
      tx->put(table::state, key, std::to_string(n));
    }
    tx->commit();
    acknowledged = n;
  }
  over = true;
  for (auto& r : readers) r.join();
  CHECK_FALSE(torn);
}

TEST_CASE("logged: given the stream of a replica that was killed, then it is replayed, and changed only without the log") {
  bed b;
  {
    shared_log log(b.log, b.options.log, 7);
    const auto stream = log.add_stream(0, {"a ballot", {}});
    std::string changes;
    append_change(changes, {table::state, "a", "1"});
    log.append({stream.number, 1, 1, "not a write set", entry_kind::members});
    log.append({stream.number, 1, 2, changes});
    log.sync();
    const auto tx = b.platter->write();
    put_state_position(*tx, state_position::in(stream, 0));
    tx->commit();
  }
  CHECK_THAT(why_not(b, storage_errc::unsupported), Catch::Contains("only the node that serves it may append"));
  b.options.skips_log = true;
  auto s = b.open();
  put(*s, "b", "2");
  s->trim();
  put(*s, "c", "not flushed");
  b.kill(std::move(s));
  CHECK(read_state_position(*b.platter->read()).value().closed);
  fs::remove_all(b.log);
  CHECK(all_of(*b.open()->read()) == model{{"a", "1"}, {"b", "2"}});
  CHECK_FALSE(fs::exists(b.log));
}

TEST_CASE("logged: a store without a log that is closed before its last flush has begun still writes its changes") {
  bed b;
  b.options.skips_log = b.options.flush_in_background = true;
  b.options.flush_threads =
      std::make_shared<process::loop_pool>(process::loop_pool::options{.name = "busy", .step_time_max = std::chrono::hours(1)});
  std::latch is_busy(1), may_end(1);
  const auto other_work = b.options.flush_threads->make_loop([&] {
    is_busy.count_down();
    may_end.wait();
    return process::event_loop::when_woken;
  });
  other_work->wake();
  is_busy.wait();
  auto s = b.open();
  put(*s, "a", "1");
  s->trim();
  s.reset();
  may_end.count_down();
  CHECK(all_of(*b.platter->read()) == model{{"a", "1"}});
}

TEST_CASE("logged: collections that grow side by side fill their pages to three quarters at least, with small or large rows") {
  const auto where = GENERATE(table::state, table::views);
  const std::uint64_t row_bytes = GENERATE(60U, 330U, 480U);
  const crema::tests::temporary_directory data;
  const auto state = make_packed_store(open_lmdb(data.path, {}));
  const std::uint64_t flushes = 4, stored_bytes = row_bytes + 24, rows = 420'000 / stored_bytes;  // with key, checksum and LMDB overhead
  for (std::uint64_t flush = 0; flush < flushes; ++flush) {
    memtable m(flush);
    m.insert(table::index, "key " + std::to_string(flush), "", flush + 1);
    for (std::uint16_t collection = 0; collection < 3; ++collection)
      for (std::uint64_t id = 0; id < rows; ++id)
        m.insert(where, row_key({false, stored_id{collection}}, flush * rows + id), std::string(row_bytes, 'x'), flush + 1);
    flush_to_store(*state, {&m, flush + 1}, {1, flush + 1, false});
  }
  CHECK(state->read()->count(where) == 3 * flushes * rows);
  const auto fill = static_cast<double>(3 * flushes * rows * stored_bytes) / static_cast<double>(state->usage().bytes_used);
  CHECK(fill > (row_bytes < 100 ? 0.9 : 0.75));
}

}  // namespace crema::storage::logged_store_test
