#include <catch2/catch.hpp>

#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/offset_jumps.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::storage::new_timeline_test {

TEST_CASE("new timeline: groups keep their offsets and lose their members") {
  const auto s = make_memory_store();
  const auto tx = s->write();
  for (const auto* key : {"feed/members/billing", "feed/offsets/billing", "format", "timeline"}) tx->put(table::meta, key, "before");
  begin_timeline(*tx, 0xfeed);
  CHECK(tx->get(table::meta, "timeline") == "000000000000feed");
  CHECK(tx->get(table::meta, "feed/offsets/billing") == "before");
  CHECK(tx->get(table::meta, "format") == "before");
  CHECK_FALSE(tx->get(table::meta, "feed/members/billing"));
}

TEST_CASE("new timeline: the feed's offsets jump with each recovery, and later timelines keep the jumps") {
  const auto s = make_memory_store();
  const auto tx = s->write();
  tx->put(table::meta, "timeline", "0000000000000001");
  for (const std::int64_t n : {1, 2}) {
    tx->put(table::meta, next_sequence_key(), number_key(static_cast<std::uint64_t>(10 * n)));
    begin_recovery(*tx, 2, {1'800'000'000'000 + n});
  }
  begin_timeline(*tx, 3);
  const auto jumps = read_offset_jumps(*tx);
  REQUIRE(jumps.size() == 2);
  CHECK(jumps.front().sequence == 10);
  CHECK(jumps.back().sequence == 20);
  CHECK(jumps.back().offset == 1'800'000'000'002'000);
}

TEST_CASE("new timeline: a record keeps the timeline in which it was written") {
  const auto s = make_memory_store();
  const auto begin_at = [&](std::uint64_t next, std::uint64_t id) {
    const auto tx = s->write();
    if (!tx->get(table::meta, "timeline")) tx->put(table::meta, "timeline", "0000000000000001");
    tx->put(table::meta, next_sequence_key(), number_key(next));
    begin_timeline(*tx, id);
    tx->commit();
  };
  begin_at(10, 2);
  begin_at(10, 3);
  begin_at(20, 4);
  const timeline_list timelines(*s);
  CHECK(timelines.of(9) == "0000000000000001");
  CHECK(timelines.of(10) == "0000000000000003");
  CHECK(timelines.of(19) == "0000000000000003");
  CHECK(timelines.of(20) == "0000000000000004");
}

}  // namespace crema::storage::new_timeline_test
