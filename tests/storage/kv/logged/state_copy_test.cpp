// Copies of a store: a single one, and the continuous backup.
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "storage/backup/backup_scheduler.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/end_marker.hpp"
#include "storage/backup/interruptible_store.hpp"
#include "storage/backup/retrying_store.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/node_store.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/timeline.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::state_copy_test {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using Catch::Contains;

namespace {

using rows = std::map<std::pair<table, std::string>, std::string>;

node_store_options small_store() {
  node_store_options o;
  o.state.map_bytes_max = 64ULL << 20U;
  o.state.reserve_bytes = o.state.preallocate_bytes = 0;
  o.log.new_log_id = 7;
  o.log.flush_bytes = 100'000;
  o.log.flush_in_background = o.log.log.ahead = false;
  o.log.log.segment_bytes = 4096;
  return o;
}

// A node's data, and a backup of them.
struct bed {
  crema::tests::temporary_directory above;
  fs::path data = above.path / "data", copy = above.path / "copy";
  node_store_options options = small_store();
  int made = 0;

  std::unique_ptr<store> open(const fs::path& directory) const { return open_node_store(directory, options); }

  void commit(store& s, int commits) {
    for (; commits > 0; --commits, ++made) {
      const auto tx = s.write();
      tx->put(table::journal, "entry " + std::to_string(made), std::string(400, static_cast<char>('a' + made % 26)));
      tx->put(table::index, "key " + std::to_string(made * 7 % 50), std::to_string(made));
      tx->erase(table::index, "key " + std::to_string(made * 3 % 50));
      tx->put(table::meta, "counter", std::to_string(made));
      tx->commit();
    }
  }
  rows in(const fs::path& directory) const {
    auto reading = options;
    reading.state.read_only = true;
    return all_of(*open_node_store(directory, reading));
  }
  static rows all_of(const store& s) {
    rows all;
    const auto now = s.read();
    for (std::size_t i = 0; i < table_count; ++i) {
      const auto t = static_cast<table>(i);
      if (t == table::applied) continue;
      for (const auto at = now->open(t); at->next();) all[{t, std::string(at->key())}] = at->value();
    }
    return all;
  }
};

// A directory that checks that no key but a lease is written twice. A failure comes after the object is stored, as when an answer is lost.
struct watched_store final : object_store {
  explicit watched_store(const fs::path& root) : below(root, 0) {}
  void put(const std::string& key, std::string bytes) override {
    ++requests;
    if (key.ends_with(end_marker) || key.starts_with("writer-")) return below.put(key, std::move(bytes));
    CHECK(written.insert(key).second);
    below.put(key, std::move(bytes));
    if (failures-- > 0) throw std::runtime_error("no answer");
  }
  std::string get(const std::string& key) override {
    ++requests;
    if (gets_left-- == 0) throw std::runtime_error("no answer");
    return below.get(key);
  }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override {
    ++requests;
    auto keys = below.list(folder, after);
    std::erase_if(keys, is_unlisted);
    return keys;
  }
  void remove(const std::string& key) override {
    if (rejects_removal) throw store_rejection("denied");
    below.remove(key);
  }

  directory_store below;
  std::set<std::string> written;
  int failures = 0, requests = 0, gets_left = -1;
  bool rejects_removal = false;
  std::function<bool(const std::string&)> is_unlisted = [](const std::string&) { return false; };
};

// A store with a continuous backup, which has its first base backup. Time advances by 1 ms with each use.
struct backed_up : bed {
  explicit backed_up(std::uint64_t buffer_bytes = 25'000) {
    fs::create_directory(place);
    options.log.recent_commits = std::make_shared<commit_buffer>(buffer_bytes);
    live = open(data);
    put(table::meta, "timeline", "0000000000000001");
    lead(data);
    commit(*live, 3);
    CHECK_FALSE(send(1));
    take_base();
  }
  void put(table t, std::string_view key, std::string_view value) {
    const auto tx = live->write();
    tx->put(t, key, value);
    tx->commit();
  }
  void begin_next_timeline(timestamp at = {}) {
    const auto tx = live->write();
    begin_timeline(*tx, 2, at);
    tx->commit();
    lead(data);
    CHECK_FALSE(send(1));
  }
  void start(const fs::path& directory) {
    live.reset();
    live = open(directory);
    lead(directory);
  }
  // The previous writer ends cleanly, unless the test has already destroyed it.
  void lead(const fs::path& directory) {
    if (writer) writer->release();
    writer.emplace(backup_writer::parts{objects,
                                        "",
                                        timeline_of(*live),
                                        0,
                                        *live,
                                        *options.log.recent_commits,
                                        directory,
                                        options,
                                        [this] { return ++ids; },
                                        ++writers,
                                        {3, [] { return 0; }, [](auto, const auto&) {}}});
  }
  bool send(int commits) {
    commit(*live, commits);
    return writer->send_commits(++now);
  }
  void take_base() {
    commit(*live, 1);
    writer->send_base(++now, {});
    CHECK(send(1));
  }
  rows restored(std::optional<timestamp> needed = {}) {
    fs::remove_all(copy);
    const auto found = download_backup(objects, find_backup(objects).value(), copy, {small_store(), needed, above.path / "cache"});
    until = static_cast<std::uint64_t>(found.until().ms);
    return all_of(*open_state_store(copy / name_of_shard(0), small_store()));
  }
  void remove_writer(std::string_view id, const std::vector<std::string>& kept = {}) {
    for (const auto& key : objects.list({}, {}))
      if (key.find(id) != std::string::npos && std::ranges::count(kept, key) == 0) objects.remove(key);
  }
  bool is_complete() { return restored() == all_of(*live); }
  std::vector<std::string> keys_in(const std::string& folder) {
    auto keys = objects.list("0000000000000001/shard-0/" + folder, {});
    std::erase_if(keys, [](const std::string& key) { return key.ends_with(end_marker); });
    return keys;
  }
  std::string newest(const std::string& folder) { return std::ranges::max(keys_in(folder)); }
  std::size_t batches() { return keys_in("commits/").size(); }
  std::size_t bases() { return keys_in("bases/").size(); }

  const fs::path place = above.path / "place";
  watched_store objects{place};
  std::unique_ptr<store> live;
  std::optional<backup_writer> writer;
  std::uint64_t now = 1000, ids = 0, until = 0, writers = 0xa0000;
};

// A copy of the data directory that runs beside its original. Both start at the backup's end.
struct cloned_node : bed {
  explicit cloned_node(backed_up& original, std::chrono::milliseconds patience = {}) {
    original.live.reset();
    fs::copy(original.data, data, fs::copy_options::recursive);
    original.start(original.data);
    CHECK(original.send(0));
    fs::copy(original.data / "last-batch", data, fs::copy_options::overwrite_existing);  // a new writer has sent an empty batch
    options.log.recent_commits = std::make_shared<commit_buffer>(25'000);
    live = open(data);
    writer.emplace(backup_writer::parts{original.objects,
                                        "",
                                        timeline_of(*live),
                                        0,
                                        *live,
                                        *options.log.recent_commits,
                                        data,
                                        options,
                                        [&original] { return ++original.ids; },
                                        0xb0000,
                                        {},
                                        1,
                                        patience});
  }
  // Takes the lease from an original that does not answer.
  void take_over(std::uint64_t& now) {
    for (int i = 0; i < 2; ++i) CHECK_FALSE(writer->send_commits(now));
    CHECK(writer->send_commits(now += writer_lease::answer_time.count()));
  }

  std::unique_ptr<store> live;
  std::optional<backup_writer> writer;
};

// Lets both writers work once a second, and returns the last error of the second.
std::string run_side_by_side(backed_up& first, backup_writer& second, int seconds) {
  std::string error;
  for (; seconds > 0; --seconds, first.now += 1000) {
    try {
      first.send(0);
    } catch (const storage_error&) {}  // it may have found the conflict
    try {
      const bool is_restorable = second.send_commits(first.now);
      CHECK_FALSE(is_restorable);
    } catch (const storage_error& e) { error = e.what(); }
  }
  return error;
}

}  // namespace

TEST_CASE("continuous backup: a restart or another leader continues the chain without a new base backup") {
  backed_up b;
  SECTION("restart") { b.start(b.data); }
  SECTION("another leader") { b.lead(b.above.path); }
  CHECK(b.send(5));
  CHECK(b.is_complete());
  CHECK_FALSE(b.writer->needs_base(1002 + 999, 1s));
  CHECK(b.writer->needs_base(1002 + 1000, 1s));
}

TEST_CASE("continuous backup: an outage that overflows the buffer needs a new base backup, and the earlier state stays restorable") {
  backed_up b;
  const auto outage = [&](int commits) {
    fs::rename(b.place, b.above.path / "gone");
    CHECK_THROWS_WITH(b.send(commits), Contains("create or mount it"));
    fs::rename(b.above.path / "gone", b.place);
    return b.send(0);
  };
  CHECK(outage(40));
  const auto before = bed::all_of(*b.live);
  CHECK_FALSE(outage(50));
  CHECK(b.restored() == before);
  b.take_base();
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a damaged object or a gap is rejected, and the writer repairs a gap") {
  backed_up b;
  const auto before = bed::all_of(*b.live);
  const timestamp then{static_cast<std::int64_t>(b.now)};
  b.send(2);
  const auto lost = b.newest("commits/");
  b.send(2);
  std::ofstream(b.place / lost) << b.objects.get(b.newest("commits/"));
  CHECK_THROWS_WITH(b.restored(), Contains("is damaged"));
  b.objects.remove(lost);
  CHECK_THROWS_WITH(b.restored(), Contains("has a gap"));
  CHECK_THROWS_WITH(b.restored(timestamp{then.ms + 1}), Contains("has a gap"));
  CHECK(b.restored(then) == before);
  b.writer->expire(b.now, 1h);
  CHECK_FALSE(b.send(1));
  b.take_base();
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: the previous base backup serves as a fallback until its retention ends") {
  backed_up b;
  b.take_base();
  const auto replaced_at = b.now - 1;
  b.writer->expire(replaced_at + 999, 1s);
  REQUIRE(b.bases() == 2);
  SECTION("fallback") { b.objects.remove(b.newest("bases/")); }
  SECTION("expiry") { b.writer->expire(replaced_at + 1000, 1s); }
  CHECK(b.bases() == 1);
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a copy of the data directory that writes to the same place is rejected, and mixes nothing in") {
  backed_up b;
  b.live.reset();
  fs::copy(b.data, b.above.path / "clone", fs::copy_options::recursive);
  b.start(b.data);
  b.send(2);
  b.send(20);
  const auto original = bed::all_of(*b.live);
  b.start(b.above.path / "clone");
  CHECK_THROWS_WITH(b.send(GENERATE(3, 30)), Contains("copied or reverted"));
  b.commit(*b.live, 30);
  b.start(b.above.path / "clone");
  CHECK_THROWS_WITH(b.send(1), Contains("copied or reverted"));
  CHECK_THROWS_WITH(b.writer->expire(b.now, 0s), Contains("copied or reverted"));
  CHECK_THROWS_WITH(b.restored(), Contains("conflicts/00000000000a0003-00000000000a0002"));
  for (const auto* const clone : {"00000a0003", "00000a0004"}) b.remove_writer(clone);
  CHECK(b.restored() == original);
  fs::remove_all(b.place / timeline_of(*b.live));  // like another backup.url
  b.start(b.above.path / "clone");
  CHECK_FALSE(b.send(1));
  b.take_base();
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: after a crash, the next writer waits for an answer, and then continues the chain") {
  backed_up b;
  b.writer.reset();
  b.start(b.data);
  CHECK_FALSE(b.send(5));
  CHECK_FALSE(b.send(0));
  b.now += writer_lease::answer_time.count() - 2;
  CHECK_FALSE(b.send(0));
  CHECK(b.writer->awaits_lease());
  CHECK(b.send(0));
  CHECK(b.is_complete());
  CHECK(b.bases() == 1);
}

TEST_CASE("continuous backup: a copy writes nothing beside its idle original, and does not take over when the original stops") {
  backed_up b;
  cloned_node clone(b);
  const auto batches = b.batches();
  clone.commit(*clone.live, 20);
  CHECK_THAT(run_side_by_side(b, *clone.writer, 15), Contains("00000000000b0000, and is not backed up"));
  b.now += backup_writer::check_interval.count();
  CHECK_THROWS_WITH(b.send(0), Contains("This node is the writer 00000000000a0002."));
  b.writer->release();
  CHECK_THROWS_WITH(clone.writer->send_commits(b.now), Contains("is not backed up"));
  CHECK(b.batches() == batches);
  CHECK_THROWS_WITH(b.restored(), Contains("conflicts/00000000000b0000-00000000000a0002"));
  b.remove_writer("00000b0000");
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a trial restore or an empty node writes nothing beside the original, and disturbs no restore") {
  backed_up b;
  bed other;
  const auto commits = other.options.log.recent_commits = std::make_shared<commit_buffer>(25'000);
  const auto live = other.open(other.data);
  other.commit(*live, 3);
  backup_writer trial({b.objects, "", "0000000000000002", 0, *live, *commits, other.data, other.options, [&] { return ++b.ids; }, 0xb0000});
  CHECK_THAT(run_side_by_side(b, trial, 15), Contains("is not backed up"));
  CHECK_FALSE(trial.needs_base(b.now, 1s));
  b.now += backup_writer::check_interval.count();
  CHECK(b.send(1));
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a restore does not replace changes that its original has made since") {
  backed_up b;
  const timestamp restored_at{static_cast<std::int64_t>(++b.now)};
  const bool has_continued = GENERATE(false, true);
  if (has_continued) b.send(1);
  b.begin_next_timeline(restored_at);
  b.take_base();
  if (has_continued)
    CHECK_THROWS_WITH(b.restored(), Contains("several timelines"));
  else
    CHECK(b.is_complete());
}

TEST_CASE("continuous backup: two copies that have both written say so, and only the operator chooses between them") {
  backed_up b;
  cloned_node clone(b);
  const auto before_the_copy = b.objects.list({}, {});
  clone.take_over(b.now);
  clone.commit(*clone.live, GENERATE(1, 15, 20));
  CHECK(clone.writer->send_commits(b.now));
  clone.writer->release();
  CHECK_THROWS_WITH(b.send(15), Contains("is the writer 00000000000a0002"));
  CHECK_THROWS_WITH(b.writer->expire(b.now, 0s), Contains("Two nodes with different data"));
  CHECK_THROWS_WITH(b.restored(), Contains("conflicts/00000000000a0002-00000000000b0000"));
  const bool keeps_clone = GENERATE(false, true);
  b.writer->release();
  b.remove_writer(keeps_clone ? "00000a0002" : "00000b0000", before_the_copy);
  CHECK(b.restored() == bed::all_of(keeps_clone ? *clone.live : *b.live));
  CHECK((keeps_clone ? clone.writer : b.writer)->send_commits(b.now + 2 * backup_writer::check_interval.count()));
}

TEST_CASE("continuous backup: a former leader that answers for a while causes no conflict") {
  backed_up b;
  cloned_node next(b, 15s);
  CHECK_THAT(run_side_by_side(b, *next.writer, 14), Contains("harmless if the shard has just got a new leader"));
  b.writer->release();
  next.commit(*next.live, 3);
  CHECK(next.writer->send_commits(b.now));
  CHECK(b.restored() == bed::all_of(*next.live));
}

TEST_CASE("continuous backup: an equal last commit does not let a copy continue the chain") {
  backed_up b;
  cloned_node clone(b);
  b.commit(*b.live, 1);
  if (GENERATE(false, true)) b.send(0);
  clone.commit(*clone.live, 1);
  clone.made = b.made;
  b.send(1);
  clone.commit(*clone.live, 2);
  CHECK_THROWS_WITH(clone.writer->send_commits(b.now), Contains("copied or reverted"));
  CHECK_THROWS_WITH(b.restored(), Contains("conflicts/00000000000b0000"));
}

TEST_CASE("continuous backup: several nodes can write one object of a directory at the same time") {
  const backed_up b;
  const auto write_as = [&](char node) {
    directory_store objects(b.place, 0);
    for (int i = 0; i < 50; ++i) objects.put("contested", std::string(100, node));
  };
  auto first = std::async(std::launch::async, write_as, 'a');
  CHECK_NOTHROW(write_as('b'));
  CHECK_NOTHROW(first.get());
  const auto stored = directory_store(b.place, 0).get("contested");
  CHECK((stored == std::string(100, 'a') || stored == std::string(100, 'b')));
}

TEST_CASE("continuous backup: the buffer counts the overhead of each commit") {
  const auto missing = GENERATE(0U, 1U);
  commit_buffer buffer(3 * (1 + commit_buffer::overhead_bytes) - missing);
  for (int i = 0; i < 10; ++i) buffer.add("x");
  CHECK(buffer.held().start == 7 + missing);
}

TEST_CASE("continuous backup: a part of a backlog does not claim the time at which it was sent") {
  backed_up b(16U << 20U);
  const auto before = b.now;
  b.put(table::meta, "large", std::string(8U << 20U, 'x'));
  b.objects.failures = 1;
  CHECK_THROWS(b.send(1));
  CHECK_FALSE(b.is_complete());
  CHECK(b.until == before);
  CHECK(b.send(0));
  CHECK(b.is_complete());
  CHECK(b.until == b.now);
}

TEST_CASE("continuous backup: a failed part is sent again, and the next writer removes a failed base backup without writing") {
  backed_up b;
  b.objects.failures = 2;
  b.take_base();
  const auto kept = b.bases();
  b.objects.failures = 3;
  CHECK_THROWS(b.writer->send_base(b.now, {}));
  fs::copy(b.place / b.newest("bases/"), b.place / (b.newest("bases/") + ".new"));
  b.lead(b.data);
  CHECK(b.writer->expire(b.now, 2h) == b.now);
  CHECK(b.writer->expire(b.now + 3'599'999, 2h) == b.now);
  CHECK(b.bases() > kept);  // its writer might still name it
  CHECK(b.writer->expire(b.now + 3'600'000, 2h) == b.now);
  CHECK(b.bases() == kept);
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a writer removes its own failed base backup at once") {
  backed_up b;
  b.objects.failures = 3;
  CHECK_THROWS(b.writer->send_base(b.now, {}));
  REQUIRE(b.bases() > 1);
  b.writer->expire(b.now, 2h);
  CHECK(b.bases() == 1);
}

TEST_CASE("continuous backup: housekeeping is sent once an hour, or by the last call") {
  backed_up b;
  b.now += backup_writer::check_interval.count();
  CHECK(b.send(0));
  const auto sent_at = b.now - backup_writer::check_interval.count() - 1;
  b.put(table::applied, "comparison", "1");
  b.objects.requests = 0;
  CHECK(b.writer->send_commits(sent_at + backup_writer::idle_interval.count() - 1));
  CHECK(std::exchange(b.objects.requests, 0) == 1);  // the read of the lease
  const bool is_last = GENERATE(false, true);
  CHECK(b.writer->send_commits(sent_at + backup_writer::idle_interval.count() - (is_last ? 1 : 0), is_last));
  CHECK(b.objects.requests == 2);
  b.start(b.data);
  CHECK(b.send(1));
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a writer notices that the store does not list what it has accepted") {
  backed_up b;
  const auto hidden = b.newest(GENERATE("commits/", "bases/"));
  b.objects.is_unlisted = [&](const std::string& key) { return key == hidden; };
  b.now += backup_writer::check_interval.count();
  CHECK_FALSE(b.send(0));
  CHECK(b.writer->has_lost_objects());
  b.take_base();
  CHECK_FALSE(b.writer->has_lost_objects());
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a listing that is cut short is rejected, and the commits are still sent") {
  backed_up b;
  const auto last_listed = b.newest("commits/");
  b.send(1);
  const auto omitted = GENERATE(as<std::string>(), "", "commits/");  // all that follows, or only the rest of its folder
  b.objects.is_unlisted = [&](const std::string& key) { return key > last_listed && key.find(omitted) != std::string::npos; };
  CHECK_THROWS_WITH(b.restored(), Contains("lists only a part"));
  b.now += backup_writer::check_interval.count();
  CHECK_THROWS_WITH(b.send(1), Contains("lists only a part"));
  CHECK_THROWS_WITH(b.writer->expire(b.now, 0s), Contains("lists only a part"));
  b.objects.is_unlisted = [](const std::string&) { return false; };
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a base backup stays although a listing omits the batches that name it") {
  backed_up b;
  auto last_listed = std::ranges::min(b.keys_in("commits/"));
  SECTION("the only one, under a new leader") { b.lead(b.data); }
  SECTION("the later of two") {
    last_listed = b.newest("commits/");
    b.take_base();
  }
  SECTION("the later of two, under a new leader") {
    last_listed = b.newest("commits/");
    b.take_base();
    b.lead(b.data);
  }
  const auto bases = b.bases();
  const auto batches = b.keys_in("commits/");
  b.objects.is_unlisted = [&](const std::string& key) { return key > last_listed && std::ranges::count(batches, key) > 0; };
  b.writer->expire(b.now + std::chrono::milliseconds(2h).count(), 48h);
  b.objects.is_unlisted = [](const std::string&) { return false; };
  CHECK(b.bases() == bases);
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: small batches are merged, so a restore needs few of them") {
  constexpr int batches = 1200;
  backed_up b;
  for (int i = 0; i < batches; ++i, b.now += 1000) REQUIRE(b.send(1));
  b.objects.requests = 0;
  CHECK(b.is_complete());
  CHECK(std::cmp_less(b.objects.requests, 2 * backup_writer::merged_batches));

  b.objects.rejects_removal = true;
  CHECK(b.writer->expire(b.now, 1h));
  CHECK(b.writer->is_append_only());
  CHECK(b.batches() > batches);
  b.objects.rejects_removal = false;
  CHECK(b.writer->expire(b.now, 1h));
  CHECK(b.batches() < 4 * backup_writer::merged_batches);
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: a download outlasts errors, or the next one resumes") {
  backed_up b;
  for (int i = 0; i < 10; ++i) b.send(1);
  b.objects.gets_left = 8;
  SECTION("resumes") {
    CHECK_THROWS_WITH(b.restored(), "no answer");
    b.objects.gets_left = 5;
    CHECK(b.is_complete());
  }
  SECTION("outlasts") {
    int pauses = 0;
    retrying_store patient(b.objects, {2, [] { return 0; }, [&](auto, const auto&) { ++pauses; }});
    download_backup(patient, find_backup(patient).value(), b.copy, {small_store(), {}, b.above.path / "cache"});
    CHECK_THROWS_AS(patient.get("absent"), store_rejection);
    CHECK(pauses == 1);
  }
}

TEST_CASE("continuous backup: a conflict does not hide the time before it") {
  backed_up b;
  const auto agreed = bed::all_of(*b.live);
  const timestamp then{static_cast<std::int64_t>(b.now)};
  cloned_node clone(b);
  clone.take_over(b.now);
  clone.commit(*clone.live, 3);
  CHECK(clone.writer->send_commits(b.now + 1));
  clone.writer->release();
  ++b.now;
  CHECK_THROWS(b.send(2));
  b.remove_writer("conflicts/0");  // the restore compares the commits itself
  CHECK_THROWS_WITH(b.restored(timestamp{then.ms + 1 + writer_lease::answer_time.count() + 1}),
                    Contains("restore what they agree on with --to 1970-01-01T00:00:0"));
  CHECK(b.restored(then) == agreed);
}

TEST_CASE("continuous backup: a new timeline replaces its ancestor once it has a base backup, and removes it after the retention") {
  backed_up b;
  b.begin_next_timeline();
  b.writer->expire(b.now, 0s);
  CHECK(find_backup(b.objects)->folder() == "0000000000000001/");
  b.take_base();
  CHECK(b.is_complete());
  b.writer->expire(b.now + 999, 1s);
  CHECK(b.bases() == 1);
  b.writer->expire(b.now + 1000, 1s);
  CHECK_FALSE(fs::exists(b.place / "0000000000000001"));
  CHECK(b.is_complete());
}

TEST_CASE("continuous backup: an ancestor that is still written is neither replaced nor removed") {
  backed_up b;
  b.begin_next_timeline();
  b.take_base();
  b.objects.put("0000000000000001/shard-0/" + commit_batch{.at_ms = b.now}.key(), {});
  CHECK_THROWS_WITH(b.writer->expire(b.now, 0s), Contains("move /0000000000000001/ out of the backup"));
  CHECK(b.bases() == 1);
  CHECK_THROWS_WITH(b.restored(), Contains("several timelines"));
}

TEST_CASE("continuous backup: when the first shard is recovered alone, another that hears of it late follows into the new timeline") {
  backed_up first;
  bed second;
  const auto commits = second.options.log.recent_commits = std::make_shared<commit_buffer>(25'000);
  const auto live = second.open(second.data);
  std::string timeline = "0000000000000001";
  const auto clock = [&] { return static_cast<std::int64_t>(++first.now); };
  backup_scheduler scheduler({first.objects,
                              24h,
                              48h,
                              second.options,
                              "",
                              [&] { return timeline; },
                              {{*first.live, *first.options.log.recent_commits, first.data, [] { return false; }},
                               {*live, *commits, second.data, [] { return true; }}},
                              clock,
                              clock,
                              {3, [&] { return ++first.ids; }, [](auto, const auto&) {}}});
  const auto work = [&] {
    second.commit(*live, 2);
    scheduler.follow_commits(1);
    scheduler.maintain(1);
    scheduler.follow_commits(1);
  };
  work();
  first.begin_next_timeline();
  first.take_base();
  work();
  timeline = "0000000000000002";
  work();
  const auto found = find_backup(first.objects).value();
  CHECK(found.folder() == "0000000000000002/");
  REQUIRE(found.shards().size() == 2);
  CHECK(found.shards().back().best_chain().value().batches.back().end == commits->held().end);
}

TEST_CASE("continuous backup: a stop ends the wait for a directory that hangs") {
  struct hanging_store final : object_store {
    void put(const std::string&, std::string) override {
      stop.request_stop();
      released.get_future().wait();
    }
    std::string get(const std::string&) override { return {}; }
    std::vector<std::string> list(const std::string&, const std::string&) override { return {}; }
    void remove(const std::string&) override {}
    std::stop_source stop;
    std::promise<void> released;
  };
  const auto below = std::make_shared<hanging_store>();
  CHECK_THROWS_WITH(interruptible_store(below, below->stop.get_token()).put("a", "b"), Contains("stopped while it was waiting"));
  below->released.set_value();
}

TEST_CASE("continuous backup: a directory does not take the disk's reserve") {
  const bed b;
  CHECK_THROWS_WITH(directory_store(b.above.path, 1ULL << 60U).put("a", "b"), Contains("free disk space"));
}

TEST_CASE("backup: a copy keeps its point in time, even when placed next to its source's log") {
  bed b;
  auto s = b.open(b.data);
  b.commit(*s, 10);
  s->copy_to(b.copy, {});
  const auto then = bed::all_of(*s);
  b.commit(*s, 10);
  fs::copy(b.data / "log", b.copy / "log", fs::copy_options::recursive);
  CHECK(b.in(b.copy) == then);
  const auto served = b.open(b.copy);
  CHECK(bed::all_of(*served) == then);
  b.commit(*served, 1);
}

}  // namespace crema::storage::state_copy_test
