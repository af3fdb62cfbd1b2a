// A purge removes erased data from every file of a node's store, and loses nothing else.
#include <catch2/catch.hpp>
#include <cerrno>
#include <fstream>
#include <future>
#include <map>
#include <set>
#include <sstream>

#include "recovery/restore/restored_erasures.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/node_store.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/scratch_disk.hpp"

namespace crema::storage::purge_test {

namespace fs = std::filesystem;

const std::string secret = "ingeborg@example.com";

std::unique_ptr<store> open_store(const fs::path& directory, std::string* error = nullptr) {
  node_store_options o;
  o.state = {.map_bytes_max = 64U << 20U, .reserve_bytes = 0, .preallocate_bytes = 0};
  o.filter_bytes = 0;
  o.log.log = {.segment_bytes = 1024, .kept_bytes = 1024, .ahead = false};
  o.log.flush_in_background = false;
  o.log.new_log_id = 7;
  if (error != nullptr) o.log.purge.on_error = [error](const std::string& why) { *error = why; };
  return open_node_store(directory, o);
}

void commit(store& s, const change& c) {
  const auto tx = s.write();
  apply_change(*tx, c);
  tx->commit();
}

void erase_secret_and_request_purge(store& s) {
  for (int i = 0; i < 3; ++i) commit(s, {table::state, "hers", std::string(800, '.') + secret});
  s.trim();
  const auto tx = s.write();
  tx->put(table::state, "hers", "redacted");
  visit_changes(purge_request(1, "a line\n"), [&](const change& c) { apply_change(*tx, c); });
  tx->commit();
}

bool purge(store& s) {
  for (int i = 0; i < 5; ++i)
    if (recovery::continue_purge(s)) return true;
  return false;
}

std::set<std::string> extensions_of_files_with(const fs::path& directory, const std::string& text) {
  std::set<std::string> found;
  for (const auto& file : fs::recursive_directory_iterator(directory)) {
    std::ostringstream bytes;
    if (file.is_regular_file()) bytes << std::ifstream(file.path()).rdbuf();
    if (bytes.str().find(text) != std::string::npos) found.insert(file.path().extension().string());
  }
  return found;
}

TEST_CASE("purge: an overwritten value leaves the log and the data file, and an earlier backup gets the list of erasures") {
  crema::testing::scratch_disk d;
  const auto s = open_store(d.root / "data");
  erase_secret_and_request_purge(*s);
  s->copy_to(d.root / "backup", {});
  register_backup(d.root / "data", d.root / "backup");
  s->trim();
  REQUIRE(extensions_of_files_with(d.root / "data", secret) == std::set<std::string>{".log", ".mdb"});
  REQUIRE(purge(*s));
  CHECK(extensions_of_files_with(d.root / "data", secret).empty());
  CHECK(fs::file_size(d.root / "backup" / erasure_list_file_name) == 7);
}

TEST_CASE("purge: data that were set aside are deleted, unless they had this purge already") {
  crema::testing::scratch_disk d;
  const auto s = open_store(d.root / "data");
  const auto aside = d.root / "data" / "replaced";
  const auto had = GENERATE(0U, 1U);
  make_private_directories(aside);
  if (had > 0) purged_marker.write(aside, had);
  erase_secret_and_request_purge(*s);
  REQUIRE(purge(*s));
  CHECK(fs::exists(aside) == (had == 1));
}

TEST_CASE("purge: given a power cut or an error at any operation, then that is reported, no commit is lost, and it ends after a restart") {
  const int error = GENERATE(0, EIO, ENOSPC);
  std::uint64_t n = 1;
  for (bool has_fired = true; has_fired; ++n) {
    CAPTURE(error, n);
    crema::testing::scratch_disk d;
    bool is_acknowledged = false;
    {
      std::string reported;
      const auto s = open_store(d.root / "data", &reported);
      erase_secret_and_request_purge(*s);
      const auto at = d.disk->operations() + n;
      error == 0 ? d.disk->cut_power_at(at) : d.disk->fail_operation(at, error);
      try {
        const bool is_purged = purge(*s);
        CHECK((is_purged || !reported.empty()));
        commit(*s, {table::state, "later", "1"});
        is_acknowledged = true;
        s->trim();
      } catch (const storage_error&) {}
      has_fired = d.disk->operations() >= at;
      d.disk->cut_power();
    }
    d.disk->restart(n);
    const auto s = open_store(d.root / "data");
    REQUIRE(purge(*s));
    CHECK((s->read()->get(table::state, "hers") == "redacted"));
    CHECK((!is_acknowledged || s->read()->get(table::state, "later").has_value()));
    CHECK(extensions_of_files_with(d.root / "data", secret).empty());
  }
  CHECK(n > 30);
}

TEST_CASE("purge: a rewrite of the data file keeps what is committed meanwhile") {
  const tests::temporary_directory directory(crema::testing::scratch_root());
  const auto s = open_lmdb(directory.path, {.reserve_bytes = 0, .preallocate_bytes = 0});
  std::map<std::string, std::string> expected, found;
  const auto put = [&](int key, std::string text) {
    commit(*s, {table::state, std::to_string(key), expected[std::to_string(key)] = std::move(text)});
  };
  for (int key = 0; key < 100; ++key) put(key, std::string(100'000, 'x'));  // several steps
  auto rewriting = std::async(std::launch::async, [&] { s->rewrite({}); });
  for (int n = 0; rewriting.wait_for(std::chrono::microseconds(100)) != std::future_status::ready; ++n) {
    put(100 + n * 37, "new");
    const auto gone = std::to_string(100 + n / 2 * 37);
    commit(*s, {table::state, gone, std::nullopt});
    expected.erase(gone);
  }
  rewriting.get();
  const auto now = s->read();
  for (const auto at = now->open(table::state); at->next();) found.emplace(at->key(), at->value());
  CHECK((found == expected));
}

TEST_CASE("purge: an erased index key does not remain as the bound of a block") {
  const std::shared_ptr<store> blocks = make_memory_store();
  const auto s = make_packed_store(blocks, 80);
  const auto bounds = [&] {
    std::string all;
    const auto now = blocks->read();
    for (const auto at = now->open(table::index); at->next();) all += at->key();
    return all;
  };
  for (char c = 'a'; c <= 'z'; ++c) commit(*s, {table::index, secret + c, "value"});
  commit(*s, {table::index, secret + "zz", std::string(40, '.')});
  commit(*s, {table::index, "k", ""});
  REQUIRE_THAT(bounds(), Catch::Contains(secret));
  for (char c = 'a'; c <= 'z'; ++c) commit(*s, {table::index, secret + c, std::nullopt});
  commit(*s, {table::index, secret + "zz", std::nullopt});
  CHECK_THAT(bounds(), !Catch::Contains(secret));
  CHECK(s->read()->get(table::index, "k").has_value());
}

}  // namespace crema::storage::purge_test
