// A node's wall clock when the system clock jumps, and the age of records without a wall clock.
#include "actors/execution/clock.hpp"

#include <catch2/catch.hpp>

#include "actors/execution/guarded_clock.hpp"
#include "actors/journal/record_ages.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::actors::clock_test {

using std::chrono::hours;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds jump_min{5000}, settle{10000};

struct guarded_machine {
  testing::virtual_clock machine;
  guarded_clock clock{machine, jump_min, settle};
  std::int64_t began = machine.wall().ms;
  std::int64_t passed() const { return clock.wall().ms - began; }
};

}  // namespace

TEST_CASE("clock: a small adjustment of the system clock is followed immediately") {
  guarded_machine m;
  m.machine.jump(jump_min);
  CHECK(m.passed() == jump_min.count());
  m.machine.jump(-jump_min);
  CHECK(m.passed() == 0);
  CHECK(m.clock.snapshot().jumps == 0);
}

TEST_CASE("clock: given no time to settle, then the first reading after a jump has the new time") {
  testing::virtual_clock machine;
  const guarded_clock clock(machine, jump_min, milliseconds(0));
  machine.jump(hours(1));
  CHECK(clock.wall().ms == machine.wall().ms);
  CHECK(clock.snapshot().jumps == 1);
}

TEST_CASE("clock: given a jump that does not last, then nobody notices it") {
  guarded_machine m;
  m.machine.jump(hours(960));
  CHECK(m.passed() == 0);
  CHECK(m.clock.snapshot().system_clock_offset_ms == milliseconds(hours(960)).count());
  m.machine.advance(settle - milliseconds(1));
  CHECK(m.passed() == settle.count() - 1);
  m.machine.jump(-hours(960));
  m.machine.advance(settle);
  CHECK(m.passed() == 2 * settle.count() - 1);
  CHECK(m.clock.jumped_ms() == 0);
  CHECK(m.clock.snapshot().system_clock_offset_ms == 0);
}

TEST_CASE("clock: given a jump that lasts, ahead or back, then it is followed, and told") {
  const auto by = GENERATE(milliseconds(hours(960)), milliseconds(-hours(2)), jump_min + milliseconds(1));
  guarded_machine m;
  m.machine.jump(by);
  CHECK(m.passed() == 0);
  m.machine.advance(settle);
  CHECK(m.passed() == (by + settle).count());
  CHECK(m.clock.jumped_ms() == by.count());
  const auto seen = m.clock.snapshot();
  CHECK(seen.jumps == 1);
  CHECK(seen.last_jump_ms == by.count());
  CHECK(seen.last_jump_at == m.machine.wall());
}

TEST_CASE("record ages: given several runs, then a record's age is bounded correctly, regardless of the wall clock") {
  testing::virtual_clock time;
  const auto store = storage::make_memory_store();
  constexpr hours range(100);  // the resolution is one hour
  {
    record_ages ages(time, *store->read(), range);
    CHECK(ages.at_most(1) == milliseconds(0));
    CHECK_FALSE(ages.note(1));
    time.advance(hours(1));
    const auto noted = ages.note(10);
    REQUIRE(noted);
    CHECK_FALSE(ages.note(20));  // too early for the next
    const auto tx = store->write();
    tx->put(storage::table::meta, storage::record_ages_key(), *noted);
    tx->commit();
    CHECK(ages.at_most(9) == hours(1));
    CHECK(ages.at_most(10) == milliseconds(0));
  }
  time.jump(hours(5000));
  record_ages ages(time, *store->read(), range);
  CHECK(ages.at_most(10) == hours(1));  // the limit for the downtime that the clock reports between two runs
  time.advance(hours(3));
  CHECK(ages.at_most(10) == hours(4));
  CHECK(ages.at_most(9) == hours(5));
}

TEST_CASE("record ages: a record that is older than the range has no age") {
  testing::virtual_clock time;
  const auto store = storage::make_memory_store();
  record_ages ages(time, *store->read(), hours(100));
  for (std::uint64_t hour = 1; hour <= 110; ++hour) {
    time.advance(hours(1));
    REQUIRE(ages.note(10 * hour));
  }
  CHECK(ages.at_most(1) == milliseconds::max());
  CHECK(ages.at_most(110) > hours(98));
  CHECK(ages.at_most(1095) == hours(1));
}

}  // namespace crema::actors::clock_test
