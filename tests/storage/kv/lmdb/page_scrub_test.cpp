// A scrub of a store in use reports each corruption once per round, and continues past it.
#include "storage/kv/lmdb/page_check.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "storage/kv/lmdb/environment.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/layout/layout.hpp"
#include "tests/storage/kv/lmdb/data_file.hpp"

namespace crema::page_scrub_test {

using namespace small;
using crema::testing::rng;
using crema::tests::temporary_directory;
using texts = std::vector<std::string>;

namespace {

constexpr std::uint64_t rows_kept = 2000;

std::string key_of(std::uint64_t id) { return row_key({false, stored_id{3}}, id); }
std::string value_of(std::uint64_t id) { return "<value " + std::to_string(id) + ">" + std::string(id % 100 == 50 ? 9000 : 60, 'v'); }

// A store with rows in one table and an entry in each other one, of which some values are damaged while it is open.
class scrubbed_store {
  temporary_directory directory_;

 public:
  scrubbed_store() : disk(open_lmdb(directory_.path, {.name_entry = describe_entry})) {
    const auto tx = disk->write();
    for (std::size_t t = 0; t < table_count; ++t) tx->put(static_cast<table>(t), number_key(1), "one");
    for (std::uint64_t id = 1; id <= rows_kept; ++id) tx->put(table::state, key_of(id), value_of(id));
    tx->commit();
  }

  void damage(std::uint64_t id) const {
    const auto text = value_of(id);
    const auto at = bytes_of(file()).find(text);
    REQUIRE(at != std::string::npos);
    const int f = open(file().c_str(), O_WRONLY | O_CLOEXEC);
    CHECK(pwrite(f, "!", 1, static_cast<off_t>(at + text.size() / 2)) == 1);
    close(f);
  }

  const std::unique_ptr<store> disk;

 private:
  std::filesystem::path file() const { return directory_.path / "data.mdb"; }
};

struct round_of_scrub {
  std::uint64_t pieces = 0, bytes = 0, largest = 0;
  texts damaged;
};

template <class Between>
round_of_scrub scrub_all(const store& disk, std::uint64_t piece_bytes, Between between) {
  round_of_scrub all;
  scrub_position at;
  for (bool ended = false; !ended; between()) {
    const auto piece = disk.scrub(at, piece_bytes);
    REQUIRE(++all.pieces < 100000);
    all.bytes += piece.bytes;
    all.largest = std::max(all.largest, piece.bytes);
    all.damaged.insert(all.damaged.end(), piece.damaged.begin(), piece.damaged.end());
    ended = piece.ended;
  }
  CHECK(at.where == table::journal);
  CHECK(at.key.empty());
  return all;
}
round_of_scrub scrub_all(const store& disk, std::uint64_t piece_bytes = 64 << 10U) {
  return scrub_all(disk, piece_bytes, [] {});
}

texts places(const std::vector<std::uint64_t>& ids) {
  texts all;
  for (const auto id : ids) all.push_back(describe_entry(table::state, key_of(id)));
  return all;
}

texts places_in(texts told) {
  for (auto& what : told) what.resize(std::min(what.size(), what.find(" is damaged (")));
  return told;
}

}  // namespace

TEST_CASE("scrub: an intact store is read completely and without errors, in chunks of any size") {
  const scrubbed_store s;
  const auto whole = scrub_all(*s.disk, 1 << 30U);
  CHECK(whole.pieces == 1);
  CHECK(whole.damaged.empty());
  CHECK(whole.bytes > rows_kept * 60 + rows_kept / 100 * 9000);
  for (const auto piece_bytes : {1U, 5000U, 64U << 10U}) {
    const auto all = scrub_all(*s.disk, piece_bytes);
    CHECK(all.damaged.empty());
    CHECK(all.bytes == whole.bytes);
    CHECK(all.largest < piece_bytes + page_bytes + 9100);
    CHECK(all.pieces >= whole.bytes / (piece_bytes + page_bytes + 9100));
  }
}

TEST_CASE("scrub: given damaged values, the first, the last or several, then each is told once a round with its place") {
  for (const auto& ids : std::vector<std::vector<std::uint64_t>>{{1}, {rows_kept}, {50}, {1, 2, 3, 1000, 1050, rows_kept - 1, rows_kept}}) {
    const scrubbed_store s;
    for (const auto id : ids) s.damage(id);
    for (const auto piece_bytes : {1U, 64U << 10U}) CHECK(places_in(scrub_all(*s.disk, piece_bytes).damaged) == places(ids));
  }
}

TEST_CASE("scrub: given a corrupt value, when keys change between chunks, then only that value is reported, once") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    const scrubbed_store s;
    s.damage(1000);
    rng random(seed);
    const auto change = [&] {
      const auto tx = s.disk->write();
      const auto first = random.below(3 * rows_kept);
      for (auto id = first; id < first + 50; ++id) {
        if (id >= 900 && id < 1100) continue;  // the page of the damaged one stays
        if (random.one_in(2))
          tx->erase(table::state, key_of(id));
        else
          tx->put(table::state, key_of(id), std::string(random.below(6000), 'n'));
      }
      tx->commit();
    };
    CHECK(places_in(scrub_all(*s.disk, 8000, change).damaged) == places({1000}));
  }
}

TEST_CASE("scrub: given any corruption of the file, then a round finishes, and checks the data after the corruption") {
  const temporary_directory d;
  std::filesystem::copy_file(the_file().directory.path / "data.mdb", d.path / "data.mdb");
  std::filesystem::copy_file(the_file().directory.path / "contents", d.path / "contents");
  environment sound(d.path, {});
  auto* const reader = sound.acquire_reader();
  const auto tree_of = [&](table t) { return sound.main_database_entry(reader, name_of(t)); };
  scrub_position from;
  const auto whole = scrub_pages({sound.file(), page_bytes, tree_of}, from, 1 << 30U);
  CHECK(whole.damaged.empty());
  const auto bytes = bytes_of(d.path / "data.mdb");
  int noticed = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    rng random(seed);
    auto file = bytes;
    const auto what = damage(file, random);
    INFO("seed " << seed << ": " << what);
    const damaged_directory spoilt(file);
    const int f = open(spoilt.file().c_str(), O_RDONLY | O_CLOEXEC);
    const auto found = scrub_pages({f, page_bytes, tree_of}, from, 1 << 30U);
    close(f);
    CHECK(found.ended);
    CHECK((found.damaged.empty() ? found.bytes == whole.bytes : found.bytes <= whole.bytes));
    if (!found.damaged.empty()) ++noticed;
  }
  sound.release_reader(reader);
  CHECK(noticed > 50);
}

}  // namespace crema::page_scrub_test
