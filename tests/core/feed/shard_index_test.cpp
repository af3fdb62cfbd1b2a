// The index, compared with a plain count from the start of the journal.
#include "core/feed/topics.hpp"

#include <algorithm>
#include <catch2/catch.hpp>

#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"
#include "tests/core/feed/listed_source.hpp"

namespace crema::shard_index_test {

using namespace feed;
using testing::listed_source;
using testing::rng;

constexpr std::uint32_t contexts = 3, shard = 1, shards = 3, stride = 10;
const std::vector ids{stored_id{300}, stored_id{100}, stored_id{200}};
using positions_and_times = std::vector<std::pair<std::uint64_t, std::int64_t>>;

// With gaps, records without events, a context that seldom has one, and a clock that also goes back.
void grow(listed_source& s, rng& dice, std::uint64_t count) {
  while (count-- > 0) {
    record_head r;
    r.sequence = (s.records.empty() ? 1 : s.records.back().sequence + std::max(s.records.back().events, 1U)) + dice.below(2);
    r.events = static_cast<std::uint32_t>(dice.below(4));
    r.context = static_cast<std::uint16_t>(dice.one_in(40) ? 2 : dice.below(2));
    r.id = dice.below(100);
    r.at.ms = static_cast<std::int64_t>(r.sequence) + dice.between(0, 60);
    s.records.push_back(r);
  }
}

positions_and_times expected_of(const listed_source& s, const selection& of) {
  positions_and_times all;
  for (const auto& r : s.records)
    for (std::uint32_t i = 0; i < r.events; ++i)
      if (r.id / shards % of.parts == of.part && of.context.value_or(r.context) == r.context)
        all.emplace_back((r.sequence + i) * shards + shard, r.at.ms);
  return all;
}

void read_from_anywhere(shard_index& index, const listed_source& source, rng& dice) {
  std::vector<partition_read> reads;
  std::uint64_t left = 0;
  for (auto n = dice.between(1, 8); n > 0; --n) {
    selection of{std::nullopt, 0, 1U << dice.below(5)};
    of.part = static_cast<std::uint32_t>(dice.below(of.parts));
    if (dice.one_in(2)) of.context = dice.below(contexts);
    const auto expected = expected_of(source, of);
    REQUIRE(index.end_of(of) == expected.size());
    const auto ms = dice.between(0, source.records.back().at.ms + 60);
    const auto first = std::find_if(expected.begin(), expected.end(), [&](const auto& e) { return e.second >= ms; });
    const auto found = index.find_time(of, {ms});
    REQUIRE((found ? found->offset : expected.size()) == static_cast<std::size_t>(first - expected.begin()));
    auto next = dice.below(expected.size() + 1);
    left += expected.size() - next;
    reads.push_back({of, next, [&, expected, next](const partition_event& e) mutable {
                       REQUIRE(e.offset == next++);
                       REQUIRE(e.stored.offset == expected.at(e.offset).first);
                       --left;
                       return !dice.one_in(30);
                     }});
  }
  while (const auto before = left) {
    index.read(reads);
    REQUIRE(left < before);
  }
}

TEST_CASE("index: an offset is the same event from wherever it is read, over restarts and lost checkpoints") {
  for (auto [seed, last] = testing::seeds(60); seed <= last; ++seed) {
    CAPTURE(seed);
    rng dice(seed);
    listed_source source;
    std::optional<shard_index> index;
    for (int round = 0; round < 10; ++round) {
      if (!index || dice.one_in(3)) index.emplace(source, ids, shard, shards, stride);
      grow(source, dice, 1 + dice.below(100));
      while (!index->count()) {}
      dice.one_in(4) ? source.begin_term(dice.below(3)) : source.commit();
      read_from_anywhere(*index, source, dice);
    }
  }
}

// The positions of the events that a reader gets from `next` on, which moves to the end.
std::vector<std::uint64_t> read_rest(shard_index& index, const selection& of, std::uint64_t& next) {
  std::vector<std::uint64_t> positions;
  while (index.events_from(of, next) > 0) {
    std::optional<std::uint64_t> expected;
    partition_read read{of, next, [&](const partition_event& e) {
                          REQUIRE(e.offset == expected.value_or(std::max(e.offset, next)));  // a Kafka batch has no gap
                          expected = e.offset + 1;
                          positions.push_back(e.stored.offset);
                          return true;
                        }};
    index.read({&read, 1});
    REQUIRE(read.next == expected);
    next = read.next;
  }
  return positions;
}

TEST_CASE("index: given recoveries that lose events, then each reader gets all that it has not read, and nothing twice") {
  struct reader {
    selection of;
    std::uint64_t next = 0, unread_from = 0;  // an offset, and a sequence
  };
  for (auto [seed, last] = testing::seeds(60); seed <= last; ++seed) {
    CAPTURE(seed);
    rng dice(seed);
    listed_source source;
    std::optional<shard_index> index;
    std::vector<reader> readers{{}, {{0, 1, 2}}, {{1, 3, 8}}, {{2, 0, 1}}};
    std::vector<std::size_t> recovered_at{0};  // numbers of records
    std::uint64_t now_ms = 1'800'000'000'000;
    const auto end = [&] { return source.records.back().sequence + std::max(source.records.back().events, 1U); };
    grow(source, dice, 30);
    for (int round = 0; round < 12; ++round) {
      if (dice.one_in(2)) {
        source.records.resize(std::max<std::size_t>(1, recovered_at.back() + dice.below(source.records.size() - recovered_at.back() + 1)));
        recovered_at.push_back(source.records.size());
        source.begin_term(1);
        std::erase_if(source.durable, [](const auto& note) { return !note.first.starts_with(offset_jumps_prefix); });
        source.durable[offset_jumps_prefix + std::to_string(100'000 + end())] = offset_jump::after(0, end(), ++now_ms).encode();
        for (auto& r : readers) r.unread_from = std::min(r.unread_from, end());
      }
      if (!index || dice.one_in(4)) index.emplace(source, ids, shard, shards, stride);
      grow(source, dice, dice.one_in(3) ? 0 : dice.below(60));
      index->follow(std::to_string(now_ms));
      while (!index->count()) {}
      source.commit();
      for (auto& r : readers) {
        std::vector<std::uint64_t> expected;
        for (const auto& [position, ms] : expected_of(source, r.of))
          if (position / shards >= r.unread_from) expected.push_back(position);
        REQUIRE_FALSE(index->is_beyond(r.of, r.next));
        REQUIRE(index->events_from(r.of, r.next) == expected.size());
        if (dice.one_in(2)) continue;
        REQUIRE(read_rest(*index, r.of, r.next) == expected);
        if (!expected.empty()) REQUIRE(r.next == index->end_of(r.of));
        r.unread_from = end();
      }
    }
  }
}

TEST_CASE("index: offsets jump above those of any earlier jump, even with a clock that is wrong") {
  const auto first = offset_jump::after(0, 5, 1'800'000'000'000);
  CHECK(first.offset == 1'800'000'000'000'000);
  CHECK(offset_jump::after(first.offset, 9, 1000).offset > first.offset + 1'000'000'000);
  CHECK(offset_jump::after(0, 5, 0).offset > 1'000'000'000);
}

TEST_CASE("index: startup and reads scan one stride, regardless of the journal's length") {
  rng dice(1);
  listed_source source;
  grow(source, dice, 2005);
  for (shard_index first(source, ids, shard, shards, stride); !first.count();) {}
  source.commit();
  source.visited = 0;
  for (auto& r : source.records) r.context = r.context == 2 ? 0 : static_cast<std::uint16_t>(r.context + 2);
  shard_index index(source, {ids[2], stored_id{7}, ids[0], ids[1]}, shard, shards, stride);  // the declaration has changed
  CHECK(index.count());
  CHECK(std::exchange(source.visited, 0) == 5);
  partition_read seldom{{0, 0, 1}, 30, [](const partition_event&) { return false; }};
  index.read({&seldom, 1});
  CHECK(seldom.next == 31);
  CHECK(index.end_of(seldom.of) == expected_of(source, seldom.of).size());
  CHECK(source.visited <= stride);
}

TEST_CASE("index: a reader that keeps up gets counted events without a second journal read, unless they are too large") {
  listed_source source;
  shard_index index(source, ids, shard, shards, stride);
  partition_read all{{}, 0, [](const partition_event&) { return true; }};
  for (const std::size_t bytes : {10U, 200'000U, 200'000U, 200'000U, 10U, 10U, 10U, 600'000U, 2'000'000U, 10U}) {
    CAPTURE(bytes, all.next);
    const std::vector<std::string> events{std::string(bytes, 'a'), std::string(bytes, 'b')};
    for (const auto& e : events) source.records.push_back({source.records.size() + 1, 1, 0, 1, {}, {}, 0, e});
    REQUIRE(index.count());
    source.visited = 0;
    index.read({&all, 1});
    CHECK((std::exchange(source.decoded, {}) == events));
    if (bytes <= 200'000) CHECK(source.visited == 0);
  }
}

}  // namespace crema::shard_index_test
