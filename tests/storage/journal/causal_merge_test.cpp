#include "storage/journal/causal_merge.hpp"

#include <catch2/catch.hpp>

#include "tests/storage/small_system.hpp"

namespace crema::causal_merge_test {

using namespace storage;

namespace {

record_ptr record_of(shard_id shard, std::uint64_t sequence, std::int64_t at_ms, std::vector<record_ref> causes = {}) {
  auto r = std::make_shared<journal_record>();
  r->shard = shard;
  r->sequence = sequence;
  r->at = {at_ms};
  r->causes = std::move(causes);
  r->events = {small::filled(1)};
  return r;
}

// The source has nothing more at this moment.
void add_all(causal_merge& merge, shard_id from, const std::vector<record_ptr>& records) {
  merge.add(from, records, records.empty() ? merge.fetched(from) : records.back()->sequence + 1, merge.round());
}

std::string released_by(causal_merge& merge) {
  std::string all;
  for (const auto& r : merge.take(100'000)) all += std::to_string(r->shard) + ":" + std::to_string(r->sequence) + " ";
  return all;
}

}  // namespace

TEST_CASE("causal merge: records are released by time, once each other source has been asked after they came") {
  causal_merge merge(2);
  add_all(merge, 1, {});
  add_all(merge, 0, {record_of(0, 1, 20)});
  CHECK(released_by(merge).empty());
  CHECK(merge.awaits(1));
  add_all(merge, 1, {record_of(1, 1, 10), record_of(1, 2, 30)});
  CHECK(released_by(merge) == "1:1 0:1 ");
  add_all(merge, 0, {});
  CHECK(released_by(merge) == "1:2 ");
}

TEST_CASE("causal merge: an effect waits for its cause whatever their times are, also across a restart, and other records pass") {
  causal_merge merge(2);
  merge.mark_unresponsive(1);
  add_all(merge, 0, {record_of(0, 5, 10, {{1, 4}}), record_of(0, 6, 11), record_of(0, 7, 12, {{0, 5}})});
  CHECK(released_by(merge) == "0:6 ");

  const auto types = small::the_system().catalog();
  wire::writer saved;
  merge.encode(saved, types);
  const auto bytes = saved.str();
  wire::reader in(bytes);
  causal_merge restarted(2);
  restarted.decode(in, types);
  CHECK(restarted.fetched(0) == 8);
  add_all(restarted, 1, {record_of(1, 4, 99)});
  add_all(restarted, 0, {});
  CHECK(released_by(restarted) == "1:4 0:5 0:7 ");
}

TEST_CASE("causal merge: at the limit of deferred records, their source waits as a whole") {
  causal_merge merge(2);
  merge.mark_unresponsive(1);
  std::vector<record_ptr> effects;
  for (std::uint64_t sequence = 2; sequence <= causal_merge::deferred_max + 2; ++sequence)
    effects.push_back(record_of(0, sequence, 1, {{1, 1}}));
  add_all(merge, 0, effects);
  CHECK(released_by(merge).empty());
  CHECK(merge.deferred() == causal_merge::deferred_max);
  add_all(merge, 1, {record_of(1, 1, 2)});
  add_all(merge, 0, {});
  CHECK(merge.take(100'000).size() == effects.size() + 1);
}

TEST_CASE("causal merge: no source is asked because of a record without events, and an ignored one never is") {
  causal_merge merge(3);
  merge.ignore(2);
  add_all(merge, 1, {});
  auto control_record = *record_of(0, 1, 10);
  control_record.events.clear();
  add_all(merge, 0, {std::make_shared<journal_record>(control_record)});
  CHECK(released_by(merge) == "0:1 ");

  add_all(merge, 0, {record_of(0, 2, 20, {{2, 7}})});
  CHECK_FALSE(merge.awaits(2));
  add_all(merge, 1, {});
  CHECK(released_by(merge) == "0:2 ");
}

}  // namespace crema::causal_merge_test
