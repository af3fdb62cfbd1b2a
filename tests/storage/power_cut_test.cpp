// A node's store with a power cut or disk failure at each operation. Acknowledged commits survive intact, a commit in progress is atomic,
// and no other data appear.
#include <catch2/catch.hpp>
#include <cerrno>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/node_store.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/seeds.hpp"

namespace crema::storage::power_cut_test {

using crema::testing::faulty_disk;
using crema::testing::scratch_disk;
using crema::testing::unsynced;
namespace fs = std::filesystem;

namespace {

lmdb_options small_options() {
  lmdb_options o;
  o.map_bytes_max = 64ULL << 20U;
  o.map_reserve_bytes = 1ULL << 20U;
  o.reserve_bytes = 1ULL << 20U;
  o.preallocate_bytes = 128ULL << 10U;
  return o;
}

lmdb_options reading() {
  auto o = small_options();
  o.read_only = true;
  return o;
}

// A node's real store. Segments are short, so that there are several and old ones are reused. There is no background work, so each run has
// the same operations.
std::unique_ptr<store> open_store(const fs::path& directory, const lmdb_options& options = small_options()) {
  node_store_options o;
  o.state = options;
  o.filter_bytes = 0;
  o.log.log.segment_bytes = 1024;
  o.log.log.ahead = o.log.flush_in_background = false;
  o.log.new_log_id = 7;
  o.log.flush_bytes = 30'000;  // some commits are flushed, some are not
  return open_node_store(directory, o);
}

using place = std::pair<table, std::string>;
using rows = std::map<place, std::string>;
using changes = std::vector<std::pair<place, std::optional<std::string>>>;

/// One commit each. Some rows are larger than a page, and some are erased later.
const std::vector<changes>& commits() {
  static const std::vector<changes> all = [] {
    std::vector<changes> made;
    const auto row = [](table t, const std::string& key) { return place{t, key}; };
    for (int n = 0; n < 8; ++n) {
      const auto number = std::to_string(n);
      changes c{{row(table::journal, "entry " + number), std::string(300, static_cast<char>('a' + n))},
                {row(table::state, "counter"), number},
                {row(table::index, "phone 0" + std::to_string((n * 5) % 8)), number},
                {row(table::index, "name " + number), std::string{}},
                {row(table::outbox, "message " + number), "to " + number}};
      if (n > 0) c.push_back({row(table::outbox, "message " + std::to_string(n - 1)), std::nullopt});
      if (n > 3) c.push_back({row(table::index, "name " + std::to_string(n - 3)), std::nullopt});
      if (n % 3 == 1) c.push_back({row(table::views, "page"), std::string(20'000, static_cast<char>('A' + n))});
      if (n == 6) c.push_back({row(table::views, "page"), std::nullopt});
      made.push_back(std::move(c));
    }
    return made;
  }();
  return all;
}

/// The expected rows after `many` commits.
const rows& after(std::size_t many) {
  static const std::vector<rows> all = [] {
    std::vector<rows> states{{}};
    for (const auto& c : commits()) {
      auto next = states.back();
      for (const auto& [where, value] : c) {
        if (value)
          next[where] = *value;
        else
          next.erase(where);
      }
      states.push_back(std::move(next));
    }
    return states;
  }();
  return all.at(many);
}

// Omits the internal table `applied`.
rows contents(const store& s) {
  rows all;
  const auto now = s.read();
  for (std::size_t t = 0; t < table_count; ++t) {
    const auto which = static_cast<table>(t);
    if (which == table::applied) continue;
    const auto c = now->open(which);
    while (c->next()) all[{which, std::string(c->key())}] = c->value();
  }
  return all;
}

void commit(store& s, const changes& c) {
  const auto tx = s.write();
  for (const auto& [where, value] : c) {
    if (value)
      tx->put(where.first, where.second, *value);
    else
      tx->erase(where.first, where.second);
  }
  tx->commit();
}

struct outcome {
  std::size_t acknowledged = 0;
  bool ended = false;
  std::vector<std::string> why;
};

// Retries once if the disk was full. After any other failure, a node exits.
void commit_or_try_again(store& s, outcome& o, std::size_t n) {
  try {
    commit(s, commits()[n]);
  } catch (const storage_error& e) {
    o.why.emplace_back(e.what());
    if (e.code() != storage_errc::full) throw;
    commit(s, commits()[n]);
  }
  o.acknowledged = n + 1;
}

/// Opens, makes commits, closes, opens again and makes the others.
outcome play(const fs::path& directory) {
  outcome o;
  try {
    for (const std::size_t half : {0U, 1U}) {
      const auto s = open_store(directory);
      for (std::size_t n = half * 4; n < half * 4 + 4; ++n) commit_or_try_again(*s, o, n);
    }
    o.ended = true;
  } catch (const storage_error& e) {
    o.why.emplace_back(e.what());
    CHECK(std::string(e.what()).ends_with("."));
  }
  return o;
}

std::uint64_t operations_of_play() {
  scratch_disk d;
  const auto o = play(d.root / "data");
  const auto operations = d.disk->operations();
  REQUIRE(o.ended);
  REQUIRE(contents(*open_store(d.root / "data")) == after(commits().size()));
  return operations;
}

std::uint64_t operations_to_create() {
  scratch_disk d;
  open_store(d.root / "data").reset();
  return d.disk->operations();
}

std::string told(const rows& found, const outcome& o) {
  std::string text = std::to_string(o.acknowledged) + " commits were acknowledged, and what is there is ";
  for (std::size_t n = 0; n <= commits().size(); ++n)
    if (found == after(n)) return text + "that of " + std::to_string(n);
  return text + "that of no commit";
}

/// Describes any error in the recovered data. Also checks that a further commit succeeds and survives a power cut.
std::string fault_after(const fs::path& directory, faulty_disk& disk, const outcome& o) try {
  rows found;
  {
    const auto s = open_store(directory);
    found = contents(*s);
    const bool with_the_one_under_way = o.acknowledged < commits().size() && found == after(o.acknowledged + 1);
    if (found != after(o.acknowledged) && !with_the_one_under_way) return told(found, o);
    if (!s->integrity_warning().empty()) return s->integrity_warning();
    commit(*s, {{{table::meta, "more"}, "1"}});
  }
  found[{table::meta, "more"}] = "1";
  disk.restart(unsynced::lost);
  return contents(*open_store(directory)) == found ? "" : "what was committed after the restart is not there after another one";
} catch (const storage_error& e) { return e.what(); }

/// Returns false if the power was cut at the n-th operation.
bool copies(scratch_disk& d, std::uint64_t n) {
  const auto s = open_store(d.root / "data");
  d.disk->cut_power_at(d.disk->operations() + n);
  try {
    s->copy_to(d.root / "copy", {});
    CHECK(d.disk->has_power());
    return true;
  } catch (const storage_error& e) {
    CHECK_FALSE(d.disk->has_power());
    CHECK(std::string(e.what()).ends_with("."));
    return false;
  }
}

/// Returns false if the directory is rejected. Otherwise it must be complete.
bool is_whole(const fs::path& directory) {
  std::unique_ptr<store> s;
  try {
    s = open_store(directory, reading());
  } catch (const storage_error&) { return false; }
  CHECK(contents(*s) == after(commits().size()));
  s.reset();
  CHECK(open_store(directory)->integrity_warning().empty());
  return true;
}

// Tries each kind of restart: unsynced data are all lost, all kept, or chosen by a seed.
void each_restart(const std::function<void(const std::function<void(faulty_disk&)>&)>& run) {
  run([](faulty_disk& d) { d.restart(unsynced::lost); });
  run([](faulty_disk& d) { d.restart(unsynced::kept); });
  const auto [first, last] = crema::testing::seeds(2);
  for (auto seed = first; seed <= last; ++seed) {
    INFO("CREMA_SEEDS=" << seed);
    run([seed](faulty_disk& d) { d.restart(seed); });
  }
}

}  // namespace

TEST_CASE("power cut: given one at any operation, then every acknowledged commit is there, the one under way whole or not at all") {
  const auto operations = operations_of_play();
  CHECK(operations > 60);
  for (std::uint64_t n = 1; n <= operations; ++n) {
    CAPTURE(n);
    each_restart([&](const auto& restart) {
      scratch_disk d;
      d.disk->cut_power_at(n);
      const auto o = play(d.root / "data");
      CHECK_FALSE(d.disk->has_power());
      restart(*d.disk);
      CHECK(fault_after(d.root / "data", *d.disk, o) == "");
    });
  }
}

TEST_CASE("power cut canary: a disk whose syncs do nothing is found") {
  int found = 0;
  const auto first = operations_to_create();
  for (auto n = first; n < first + 30; ++n) {
    scratch_disk d;
    d.disk->ignore_syncs();
    d.disk->cut_power_at(n);
    const auto o = play(d.root / "data");
    d.disk->restart(n);
    if (!fault_after(d.root / "data", *d.disk, o).empty()) ++found;
  }
  CHECK(found > 10);
}

TEST_CASE("power cut: given one cut while a directory is created and another during recovery, then it opens as new") {
  const auto to_open = operations_to_create();
  for (std::uint64_t n = 1; n <= to_open; ++n)
    for (std::uint64_t more = 1; more <= to_open; more += 2) {
      CAPTURE(n, more);
      const auto [first, last] = crema::testing::seeds(1);
      for (auto seed = first; seed <= last; ++seed) {
        CAPTURE(seed);
        scratch_disk d;
        d.disk->cut_power_at(n);
        CHECK_THROWS_AS(open_store(d.root / "data"), storage_error);
        d.disk->restart(seed);
        d.disk->cut_power_at(d.disk->operations() + more);
        const auto o = play(d.root / "data");
        CHECK_FALSE(d.disk->has_power());
        d.disk->restart(seed + 1000);
        CHECK(fault_after(d.root / "data", *d.disk, o) == "");
      }
    }
}

TEST_CASE("failing disk: given an error at any operation, then nothing is acknowledged that is not there after a restart") {
  const auto operations = operations_of_play();
  for (const int error : {EIO, ENOSPC})
    for (std::uint64_t n = 1; n <= operations; ++n) {
      CAPTURE(error, n);
      const auto run = [&](const std::function<void(faulty_disk&)>& restart) {
        scratch_disk d;
        d.disk->fail_operation(n, error);
        const auto o = play(d.root / "data");
        restart(*d.disk);
        CAPTURE(o.why);
        CHECK(fault_after(d.root / "data", *d.disk, o) == "");
      };
      run([](faulty_disk& /*goes_on*/) {});
      each_restart(run);
    }
}

TEST_CASE("failing disk: given limited space, then every acknowledged commit survives a restart") {
  std::uint64_t ended = 0, not_ended = 0;
  for (std::uint64_t room = 0; room < 450'000; room += 7'500) {  // not page-aligned, to cause short writes
    CAPTURE(room);
    each_restart([&](const auto& restart) {
      scratch_disk d;
      d.disk->fill_up(room);
      const auto o = play(d.root / "data");
      ++(o.ended ? ended : not_ended);
      restart(*d.disk);
      CAPTURE(o.why);
      CHECK(fault_after(d.root / "data", *d.disk, o) == "");
    });
  }
  CHECK(ended > 0);
  CHECK(not_ended > 0);
}

TEST_CASE("power cut: given a cut at any operation of a copy, then the copy is complete or marked as incomplete") {
  std::uint64_t rejected = 0, n = 1;
  for (bool cut = true; cut; ++n) {  // the number of operations depends on the copy's chunks
    CAPTURE(n);
    cut = false;
    each_restart([&](const auto& restart) {
      scratch_disk d;
      REQUIRE(play(d.root / "data").ended);
      const bool ended = copies(d, n);
      cut = cut || !ended;
      restart(*d.disk);
      CHECK(contents(*open_store(d.root / "data")) == after(commits().size()));
      const bool whole = is_whole(d.root / "copy");
      CHECK((whole || !ended));
      rejected += whole ? 0 : 1;
    });
  }
  CHECK(n > 10);
  CHECK(rejected > 10);
}

TEST_CASE(
    "failing disk: given an error at any operation of a copy, then it is complete or marked as incomplete, and the store keeps working") {
  for (const int error : {EIO, ENOSPC}) {
    bool ended = false;
    for (std::uint64_t n = 1; !ended; ++n) {
      CAPTURE(error, n);
      scratch_disk d;
      REQUIRE(play(d.root / "data").ended);
      const auto s = open_store(d.root / "data");
      d.disk->fail_operation(d.disk->operations() + n, error);
      try {
        s->copy_to(d.root / "copy", {});
        ended = true;
      } catch (const storage_error& e) { CHECK(std::string(e.what()).ends_with(".")); }
      d.disk->forget_faults();
      CHECK((is_whole(d.root / "copy") || !ended));
      CHECK_NOTHROW(commit(*s, {{{table::meta, "more"}, "1"}}));
    }
  }
}

}  // namespace crema::storage::power_cut_test
