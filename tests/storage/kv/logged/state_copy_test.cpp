// An incremental backup updates a copy from the log. It is rejected if the result would differ from the store.
#include <catch2/catch.hpp>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "storage/node_store.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::state_copy_test {

namespace fs = std::filesystem;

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
  o.log.log.kept_bytes = 1ULL << 20U;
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

std::string refusal_of(const store& s, const fs::path& copy) {
  try {
    s.update_copy(copy, {});
  } catch (const storage_error& e) {
    CHECK(e.code() == storage_errc::outdated);
    CHECK(std::string(e.what()).find("make a full backup into a new directory") != std::string::npos);
    return e.what();
  }
  return {};
}

}  // namespace

TEST_CASE("incremental backup: given commits, flushes and restarts between them, then each leaves the copy as the store is") {
  bed b;
  auto s = b.open(b.data);
  b.commit(*s, 30);
  s->copy_to(b.copy, {});
  for (const int commits : {1, 0, 200, 3, 700}) {
    CAPTURE(commits);
    b.commit(*s, commits);
    if (commits == 3) {
      s.reset();
      s = b.open(b.data);
    }
    s->update_copy(b.copy, {});
    REQUIRE(b.in(b.copy) == bed::all_of(*s));
  }
  b.commit(*s, 5);
  CHECK(b.in(b.copy) != bed::all_of(*s));
}

TEST_CASE("incremental backup: given no backup yet, then the error asks for a full backup first") {
  bed b;
  const auto s = b.open(b.data);
  const auto first = Catch::Contains("make a full backup first, without --incremental");
  CHECK_THROWS_WITH(s->update_copy(b.copy, {}), first);
  fs::create_directory(b.copy);
  CHECK_THROWS_WITH(s->update_copy(b.copy, {}), first);
}

TEST_CASE("incremental backup: given a log that does not reach back, then it is rejected, and says which setting helps") {
  bed b;
  b.options.log.log.kept_bytes = 0;
  const auto s = b.open(b.data);
  b.commit(*s, 10);
  s->copy_to(b.copy, {});
  const auto before = b.in(b.copy);
  b.commit(*s, 1000);
  CHECK(refusal_of(*s, b.copy).find("data.logKeptBytes") != std::string::npos);
  CHECK(b.in(b.copy) == before);
}

TEST_CASE("incremental backup: given a directory that is no backup of this node any more, then it is refused and stays as it is") {
  bed b;
  auto s = b.open(b.data);
  b.commit(*s, 10);
  s->copy_to(b.copy, {});
  SECTION("somebody committed to it") {
    b.commit(*b.open(b.copy), 1);
    CHECK(refusal_of(*s, b.copy).find("served or changed") != std::string::npos);
  }
  SECTION("another node's") {
    bed other;
    other.options.log.new_log_id = 8;
    const auto another = other.open(other.data);
    other.commit(*another, 10);
    CHECK(refusal_of(*another, b.copy).find("other data") != std::string::npos);
  }
  SECTION("the node's data were put back to an earlier state, and went on") {
    for (const int more : {2, 20}) {
      CAPTURE(more);
      s.reset();
      fs::remove_all(b.above.path / "earlier");
      fs::copy(b.data, b.above.path / "earlier", fs::copy_options::recursive);
      s = b.open(b.data);
      b.commit(*s, 10);
      s->update_copy(b.copy, {});
      s.reset();
      fs::remove_all(b.data);
      fs::copy(b.above.path / "earlier", b.data, fs::copy_options::recursive);
      s = b.open(b.data);
      s->accept();
      const auto before = b.in(b.copy);
      b.commit(*s, more);
      CHECK(refusal_of(*s, b.copy).find("was reverted to an earlier state") != std::string::npos);
      CHECK(b.in(b.copy) == before);
      fs::remove_all(b.copy);
      s->copy_to(b.copy, {});
    }
  }
  SECTION("the node's own") {
    try {
      s->update_copy(b.data, {});
      FAIL("it was taken");
    } catch (const storage_error& e) { CHECK(e.code() == storage_errc::locked); }
  }
}

TEST_CASE("incremental backup: a copy keeps its point in time, even when placed next to its source's log") {
  bed b;
  auto s = b.open(b.data);
  b.commit(*s, 10);
  s->copy_to(b.copy, {});
  b.commit(*s, 10);
  s->update_copy(b.copy, {});
  const auto then = bed::all_of(*s);
  b.commit(*s, 10);
  fs::copy(b.data / "log", b.copy / "log", fs::copy_options::recursive);
  CHECK(b.in(b.copy) == then);
  const auto served = b.open(b.copy);
  CHECK(bed::all_of(*served) == then);
  b.commit(*served, 1);
}

}  // namespace crema::storage::state_copy_test
