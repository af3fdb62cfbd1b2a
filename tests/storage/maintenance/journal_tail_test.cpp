// A backup whose shards were copied at different moments is restored as of the latest one.
#include "storage/maintenance/journal_tail.hpp"

#include <catch2/catch.hpp>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/maintenance/group_offsets.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/history.hpp"
#include "tests/storage/kv/lmdb/data_file.hpp"

namespace crema::journal_tail_test {

using namespace small;
using Catch::Contains;
using crema::tests::temporary_directory;
namespace fs = std::filesystem;

namespace {

bool has_record(const snapshot& data, const chain_end& wanted) {
  for (journal_reader journal(data, wanted.sequence); const auto r = journal.next();)
    if (r->sequence == wanted.sequence) return r->checksum == wanted.checksum;
  return wanted.sequence == 0;
}

using stores = std::vector<std::unique_ptr<store>>;
const job_options job{[](const std::string&, std::uint64_t) {}, 2};
constexpr shard_id shards = 3;
constexpr std::uint64_t new_history = 0xb;

node_store_options options() {
  node_store_options o;
  o.state.to_restore = true;
  o.state.preallocate_bytes = o.filter_bytes = 0;
  o.log.log.segment_bytes = 65536;
  o.log.new_log_id = 7;
  return o;
}

stores in_memory() {
  stores all(shards);
  for (auto& s : all) s = make_memory_store();
  return all;
}

// Beyond the end of each partition, so a restore has to count the events.
void commit_group_offsets(store& first_shard) {
  feed::offset_map offsets;
  for (std::uint32_t p = 0; p < shards; ++p) offsets[{"orders=small.cup/1", p}] = {1000, {}};
  const auto tx = first_shard.write();
  tx->put(table::meta, "feed/offsets/billing", feed::encode_offsets(offsets));
  tx->commit();
}

// Each cup tells an earlier one in another shard. There are wide records, gaps, timers and holds.
stores busy_shards() {
  const auto one = make_memory_store();
  hand h(*one);
  for (std::uint8_t id = 1; id <= 30; ++id) {
    auto r = hand::step(cups, id, {made("010", id), filled(1), filled(2)});
    r.idempotency = key_of(id);
    r.messages = {message_to(std::max(id - 1U, 1U), 1), message_to(id, 1, 99000)};
    const auto sent = h.add(std::move(r));
    auto heard = hand::step(cups, sent->messages.front().to.id, {filled(1)});
    heard.consumed = {sent->messages.front().ref};
    heard.causation = sent->sequence;
    heard.correlation = sent->subject;
    if (id % 5 != 0) h.add(std::move(heard));
    auto held = hand::step(cups, id, {filled(3)});
    held.held = hold_of(id);
    if (id % 7 == 0) h.add(std::move(held));
  }
  h.flush();
  auto all = in_memory();
  restore(*one, data_target(all), the_system(), the_history, {}, job);
  commit_group_offsets(*all.front());
  return all;
}

struct busy_backup {
  const stores live = busy_shards();
  const temporary_directory directory;
  std::uint64_t end = 0;  // of the furthest copy

  fs::path path_of(shard_id s) const { return directory.path / name_of_shard(s); }

  // Copies the shard as it was after at least `records` records.
  void copy_shard(shard_id s, int records) {
    const auto now = live[s]->read();
    for (journal_reader log(*now, 0); const auto r = log.next();) {
      if (--records > 0) continue;
      const temporary_directory node;
      auto then = in_memory();
      then[s] = open_node_store(node.path, options());
      restore(data_source(live), data_target(then), the_system(), the_history, {r->sequence * shards + s, {}}, job);
      if (!has_record(*now, read_chain_end(*then[s]->read()))) continue;  // the restore has added a record
      commit_group_offsets(*then.front());
      end = std::max(end, next_sequence(*then[s]->read()));
      then[s]->copy_to(node.path / "copy", {});
      fs::create_directories(path_of(s));
      fs::rename(node.path / "copy" / data_file_name, path_of(s) / data_file_name);
      return;
    }
    FAIL("the shard has too few records");
  }

  void add_tails() const {
    write_tails(directory.path, options(), [this](shard_id s, std::uint64_t) { return live[s]->read(); });
  }

  explicit busy_backup(const std::array<int, shards>& records) {
    for (shard_id s = 0; s < shards; ++s) copy_shard(s, records[s]);
    add_tails();
    write_manifest(directory.path, options());
  }

  stores open() const {
    const shard_set set(directory.path);
    stores all;
    for (shard_id s = 0; s < shards; ++s) all.push_back(set.open_source(s, options()));
    return all;
  }
};

stores replayed(const stores& from, const restore_target& upto = {}) {
  auto to = in_memory();
  restore(data_source(from), data_target(to), the_system(), new_history, upto, job);
  return to;
}

// As a node does after its start.
void catch_up_views(store& s) {
  std::vector<std::shared_ptr<const journal_record>> all;
  for (merged_log log(s); const auto e = log.next();)
    all.push_back(std::make_shared<journal_record>(decode_body(e->raw.sequence, e->raw.partition, e->raw.body, the_types())));
  for (const auto* const v : views_of(the_system(), desk)) {  // separately, as a replay does
    projection view({v}, s, the_types());
    for (const auto& r : all) view.apply(r);
    auto item = view.take_with_checkpoint();
    journal_writer(s, the_system()).write({&item, 1});
  }
}

// The version of a view's row counts commits. `verify` compares its fields.
auto comparable(store& s) {
  catch_up_views(s);
  auto all = by_record(s);
  all.erase({table::meta, "history.ancestors"});  // busy_backup makes its copies by a restore
  std::erase_if(all, [](const auto& e) { return e.first.first == table::applied || e.first.second.starts_with("history/"); });
  for (auto& [key, bytes] : all)
    if (key.first == table::views) bytes.clear();
  return all;
}

std::vector<std::string> differences(const stores& a, const stores& b) {
  std::vector<std::string> keys;
  for (shard_id s = 0; s < shards; ++s) {
    const auto left = comparable(*a[s]), right = comparable(*b[s]);
    std::vector<std::pair<std::pair<table, std::string>, std::string>> all;
    std::set_symmetric_difference(left.begin(), left.end(), right.begin(), right.end(), std::back_inserter(all));
    for (const auto& e : all) keys.push_back(name_of_shard(s) + " " + std::string(name_of(e.first.first)) + " " + e.first.second);
  }
  return keys;
}

bool has_message_in_flight(const store& s) {
  const auto now = s.read();
  for (const auto at = now->open(table::outbox); at->next();)
    if (destination_shard(parse_outbox_key(at->key(), the_types()).where)) return true;
  return false;
}

const std::vector<std::string> none;

}  // namespace

TEST_CASE("journal tail: given shards of different moments, then a copy and a replay both have all that was before the latest") {
  int in_flight = 0;
  for (const auto& records : {std::array{1, 1, 1}, {6, 2, 4}, {3, 7, 1}, {2, 5, 8}, {9, 9, 3}, {4, 10, 7}, {11, 1, 9}, {17, 2, 5}}) {
    CAPTURE(records);
    const busy_backup b(records);
    const auto from = b.open();
    const temporary_directory to;
    const std::vector targets{to.path / "0", to.path / "1", to.path / "2"};
    const auto report = restore_by_copy(data_source(from), shard_set(b.directory.path).directories(), targets, options(), the_system(),
                                        new_history, job, {});
    CHECK(to_text(report) == to_text(plan_restore(data_source(from), the_system(), {}, job)));
    stores copied;
    for (shard_id s = 0; s < shards; ++s) {
      const auto& copy = *copied.emplace_back(open_node_store(targets[s], options()));
      CHECK(verify(copy, the_system(), job).faults == none);
      CHECK(history_list(copy).of(b.end - 1) == history_of(*b.live[s]));  // so notifications keep their ids
      in_flight += has_message_in_flight(copy) ? 1 : 0;
    }
    const auto expected = replayed(b.live, {b.end * shards - 1, {}});
    CHECK(differences(copied, expected) == none);
    CHECK(differences(replayed(from), expected) == none);
    for (const auto& s : copied) CHECK(verify(*s, the_system(), job).faults == none);  // now with all view rows
    const restore_target earlier{(b.end - 1) * shards - 1, {}};
    CHECK(differences(replayed(from, earlier), replayed(b.live, earlier)) == none);
  }
  CHECK(in_flight > 0);
}

TEST_CASE("journal tail: given a tail of several blocks, then each record is found, and none that begins at its end") {
  const auto live = make_memory_store();
  auto copy = make_memory_store();
  hand ahead(*live), behind(*copy);
  for (std::uint64_t id = 1; id <= 900; ++id) {
    const auto r = hand::step(cups, id, {made(std::string(200, '1'), 1), filled(1)});
    ahead.add(r);
    if (id <= 10) behind.write(r);
  }
  ahead.flush();
  const temporary_directory d;
  const auto end = GENERATE(1600U, 1601U);  // inside a record, and between two
  journal_tail(*live->read(), read_chain_end(*copy->read()), end).write(d.path);
  auto tail = journal_tail::read(d.path, *copy->read()).value();
  const auto both = std::move(tail).appended_to(std::move(copy));
  const auto now = both->read();
  REQUIRE(now->count(table::journal) > 12);
  for (std::uint64_t offset = 1; offset <= 1600; ++offset)
    REQUIRE(journal_reader(*now, offset).next().value().sequence == ((offset - 1) | 1U));
  int records = 0;
  for (journal_reader log(*now, 0); log.next();) ++records;
  CHECK(records == 800);
  CHECK_THROWS_WITH(journal_tail(*live->read(), {}, 1802), Contains("has not caught up"));
  CHECK_THROWS_WITH(journal_tail(*live->read(), {1, 4711}, end), Contains("is damaged after record 1"));
}

TEST_CASE("journal tail: given one that is damaged, cut, missing or of another backup, then the backup is refused") {
  const busy_backup b({6, 2, 4}), later({9, 2, 4});
  const auto file = b.path_of(1) / tail_file_name;
  const auto whole = bytes_of(file);
  const auto open_with = [&](const std::string& bytes) {
    std::ofstream(file, std::ios::binary) << bytes;
    b.open();
  };
  for (std::size_t at = 0; at < whole.size(); at += 5) {
    auto flipped = whole;
    flipped[at] ^= 1;
    CHECK_THROWS_WITH(open_with(flipped), Contains("shard-1/tail is damaged"));
    CHECK_THROWS_WITH(open_with(whole.substr(0, at)), Contains("shard-1/tail is damaged"));
  }
  for (const shard_id other : {0U, 2U})
    CHECK_THROWS_WITH(open_with(bytes_of(b.path_of(other) / tail_file_name)), Contains("shard-1/tail is from another backup"));
  CHECK_THROWS_WITH(open_with(bytes_of(later.path_of(1) / tail_file_name)), Contains("shard-1/tail is from another backup"));
  fs::remove(file);
  CHECK_THROWS_WITH(b.open(), Contains("shard-1/tail is missing"));
  CHECK_NOTHROW(open_with(whole));
}

TEST_CASE("journal tail: given a shard whose history has changed since it was copied, then the backup fails") {
  const busy_backup b({3, 1, 2});
  const auto tx = b.live[1]->write();
  begin_history(*tx, new_history);
  tx->commit();
  CHECK_THROWS_WITH(b.add_tails(), Contains("changed during the backup"));
}

}  // namespace crema::journal_tail_test
