// A restore by copying gives the same result as a replay, and never propagates corruption.
#include <catch2/catch.hpp>

#include "recovery/restore/restore.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/tables/timeline.hpp"
#include "tests/storage/kv/lmdb/data_file.hpp"

namespace crema::backup_copy_test {

using namespace recovery;
using namespace small;
using crema::tests::temporary_directory;
namespace fs = std::filesystem;

namespace {

const job_options two_cores{[](const std::string&, std::uint64_t) {}, 2};
constexpr std::uint64_t new_timeline = 0xb;

node_store_options options(bool read_only = false) {
  node_store_options o;
  o.state.read_only = read_only;
  o.state.to_restore = !read_only;
  o.state.preallocate_bytes = o.filter_bytes = 0;
  o.log.log.segment_bytes = 65536;
  o.log.new_log_id = 7;
  return o;
}

// The data file of a backup.
std::string backup_after(const std::function<void(write_transaction&)>& change = [](write_transaction&) {}) {
  const temporary_directory d;
  const auto node = open_node_store(d.path / "node", options());
  hand h(*node);
  for (std::uint8_t id = 1; id <= 200; ++id) {
    auto r = hand::step(cups, id, {made("010" + std::to_string(id), id), filled(1)});
    r.idempotency = key_of(id);
    r.messages = {message_to(id, 1, id % 2 * 99000)};
    h.add(std::move(r));
    if (id % 20 == 0) h.flush();
  }
  h.project();
  const auto tx = node->write();
  change(*tx);
  tx->commit();
  node->copy_to(d.path / "backup", {});
  return bytes_of(d.path / "backup" / data_file_name);
}

// Restores like `crema restore`.
restore_report copy(const std::string& file, const std::vector<fs::path>& to, const system_declaration& system = the_system()) {
  const damaged_directory backup(file);
  if (!require_readable(backup.directory.path, {})) throw needs_replay("pages");
  const auto from = open_node_store(backup.directory.path, options(true));
  return restore_by_copy(*from, {backup.directory.path}, to, options(), system, new_timeline, two_cores, {});
}

auto without_notes_of_origin(const store& s) {
  auto all = by_record(s);
  std::erase_if(all, [](const auto& e) { return e.first.first == table::applied || e.first.second.starts_with("timeline/"); });
  return all;
}

}  // namespace

TEST_CASE("backup copy: data and report are those of a replay, and nothing ties them to the old cluster") {
  const auto file = backup_after([](write_transaction& tx) {
    tx.put(table::applied, "replica", "of the old cluster");
    for (const auto* const key : {"feed/members/billing", "paused:courier", "reference/0", "stopped:cup"}) tx.put(table::meta, key, "1");
  });
  const damaged_directory backup(file);
  const auto replayed = make_memory_store();
  const auto report =
      to_text(restore(*open_node_store(backup.directory.path, options(true)), *replayed, the_system(), new_timeline, {}, two_cores));

  const temporary_directory to;
  CHECK(to_text(copy(file, {})) == report);
  CHECK(to_text(copy(file, {to.path})) == report);
  CHECK_THROWS_WITH(copy(file, {to.path}), Catch::Contains("is not empty"));
  const auto copied = open_node_store(to.path, options());
  CHECK(without_notes_of_origin(*copied) == without_notes_of_origin(*replayed));
  CHECK(copied->integrity_warning().empty());
  CHECK(copied->read()->count(table::applied) == 1);
  CHECK_FALSE(is_backup(*copied->read()));
  CHECK(timeline_list(*copied).of(1) == "0123456789abcdef");  // so notifications keep their ids
  CHECK(verify(*copied, the_system(), two_cores).clean());
}

TEST_CASE("backup copy: given flipped bits, lost pages or a truncated file, then the copy is intact or is not created") {
  const auto whole = backup_after();
  const auto restored = [](const std::string& file, const fs::path& to) {
    (void)copy(file, {to});
    REQUIRE(inspect_pages(to)->is_safe_to_copy());
    std::map<std::pair<table, std::string>, std::string> all;
    REQUIRE_NOTHROW(all = contents(*open_node_store(to, options(true))));
    return all;
  };
  const auto expected = restored(whole, temporary_directory().path);
  testing::rng random(1);
  std::size_t rejected = 0, replayed = 0, by_checksum = 0;
  for (int n = 0; n < 400; ++n) {
    auto file = whole;
    const auto what = damage(file, random);
    if (file.size() == whole.size() && file.compare(0, 2 * page_bytes, whole, 0, 2 * page_bytes) != 0)
      continue;  // may be an earlier commit
    INFO(what);
    const temporary_directory to;
    try {
      const bool is_whole = restored(file, to.path) == expected;
      CHECK(is_whole);
      continue;
    } catch (const needs_replay& why) {
      ++(std::string_view(why.what()).find("checksum") == std::string_view::npos ? replayed : by_checksum);
    } catch (const storage_error&) { ++rejected; }
    CHECK_FALSE(fs::exists(to.path / data_file_name));
    CHECK_FALSE(fs::exists(to.path / unfinished_copy_name));
  }
  CHECK(rejected > 10);
  CHECK(replayed > 10);
  CHECK(by_checksum > 5);
}

TEST_CASE("backup copy: given a flipped bit in a value of any derived table, then the journal has to be replayed") {
  const auto t =
      GENERATE(table::state, table::index, table::views, table::outbox, table::timers, table::idempotency, table::deadletters, table::meta);
  auto file = backup_after([&](write_transaction& tx) { tx.put(t, "zz", "a value to damage"); });
  for (std::size_t at = 0; (at = file.find("a value to damage")) != std::string::npos;) file[at] ^= 1;
  CHECK_THROWS_AS(copy(file, {}), needs_replay);
}

TEST_CASE("backup copy: given a journal that lacks its first or last block, then it is rejected") {
  const auto block = journal_key(GENERATE(1U, 361U));
  const auto file = backup_after([&](write_transaction& tx) { tx.erase(table::journal, block); });
  const temporary_directory to;
  CHECK_THROWS_WITH(copy(file, {to.path}), Catch::Contains("or from another backup"));
  CHECK_THROWS_WITH(open_node_store(to.path, {}), Catch::Contains("was not finished"));
  CHECK(copy(backup_after(), {to.path}).records == 200);
}

TEST_CASE("backup copy: what a replay would change is not copied") {
  auto system = make_system();
  CHECK_NOTHROW(copy(backup_after(), {}, system));
  ++system.views[lines].version;
  CHECK_THROWS_WITH(copy(backup_after(), {}, system), Catch::Contains("another version"));
}

TEST_CASE("backup copy: shards are not copied if one lacks the cause of another's record") {
  std::vector<std::unique_ptr<store>> shards;
  for (shard_id s = 0; s < 2; ++s) {
    hand h(*shards.emplace_back(make_memory_store()));
    for (shard_id id = 0; id <= 2 * s; ++id) {
      auto r = hand::step(cups, id + 1, {made("010", 1)});
      if (id == 2) r.causes = {{0, 2}};
      h.write(std::move(r));
    }
    const auto tx = shards.back()->write();
    put_shard_position(*tx, {s, 2});
    put_state_position(*tx, {.copy_of = 1});
    tx->commit();
  }
  CHECK_THROWS_WITH(restore_by_copy(data_source(shards), {}, {}, options(), the_system(), new_timeline, two_cores, {}),
                    Catch::Contains("at different moments"));
}

}  // namespace crema::backup_copy_test
