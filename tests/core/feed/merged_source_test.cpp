// A single partition of several shards, counted by a shard_index.
#include "core/feed/merged_source.hpp"

#include <catch2/catch.hpp>
#include <numeric>

#include "core/feed/topics.hpp"
#include "tests/core/feed/listed_source.hpp"

namespace crema::merged_source_test {

using namespace feed;
using numbers = std::vector<std::uint64_t>;

constexpr std::uint32_t shards = 3, stride = 10;
constexpr std::uint64_t everything = 1'000'000;

struct three_shards {
  testing::listed_source of[shards];

  void record(shard_id shard, std::uint64_t sequence, std::uint32_t events = 1) {
    auto& r = of[shard].records.emplace_back();
    r.sequence = sequence;
    r.events = events;
  }
};

// As one node has it.
struct partition {
  explicit partition(three_shards& all, const char* timeline = "first") : source({&all.of[0], &all.of[1], &all.of[2]}, {0, shards}) {
    source.follow(timeline);
  }

  void count_before(std::uint64_t horizon) {
    source.extend(horizon, numbers(shards, everything));
    while (!index.count()) {}
  }
  // The offsets in /events.
  numbers read_from(std::uint64_t offset) {
    numbers found;
    partition_read read{{}, offset, [&](const partition_event& e) {
                          found.push_back(e.stored.offset);
                          return true;
                        }};
    while (index.events_from({}, read.next) > 0) index.read({&read, 1});
    return found;
  }

  merged_source source;
  shard_index index{source, {stored_id{1}}, 0, 1, stride, shards};
};

TEST_CASE("merged source: records are in the order of their offsets, and none is visible from the horizon on") {
  three_shards all;
  all.record(2, 1, 2);
  all.record(0, 2);
  all.record(1, 2, 0);
  all.record(1, 3);
  all.record(0, 4);
  partition p(all);
  p.count_before(6);
  CHECK(p.read_from(0) == numbers{5, 8});
  p.count_before(everything);
  CHECK(p.read_from(0) == numbers{5, 8, 6, 10, 12});
  CHECK(p.read_from(1) == numbers{8, 6, 10, 12});
}

TEST_CASE(
    "merged source: given more records than are read ahead, then another node continues from the checkpoints, with the same offsets") {
  three_shards all;
  for (std::uint64_t sequence = 1; sequence <= 600; ++sequence)
    for (shard_id shard = 0; shard < shards; ++shard) all.record(shard, sequence);
  numbers expected(1800);
  std::iota(expected.begin(), expected.end(), shards);
  std::uint64_t visited = 0;
  partition first(all);
  first.source.extend(everything, numbers(shards, everything));
  CHECK(first.source.scan(0, [&](const record_head& r) { return r.sequence == expected.at(visited++); }));
  CHECK(visited == expected.size());
  first.count_before(everything);
  all.of[0].commit();
  CHECK(all.of[0].durable.begin()->first.starts_with("merged/3/first/checkpoint/"));

  partition second(all);
  second.source.extend(everything, numbers(shards, everything));
  CHECK(second.index.count());
  CHECK(second.read_from(1234) == numbers(expected.begin() + 1234, expected.end()));
}

TEST_CASE("merged source: given a shard that has lost events, then a reader that has counted them misses none of the others") {
  three_shards all;
  for (std::uint64_t sequence = 1; sequence <= 20; ++sequence)
    for (shard_id shard = 0; shard < 2; ++shard) all.record(shard, sequence);
  partition(all).count_before(everything);
  all.of[0].commit();
  all.of[1].records.resize(17);
  constexpr std::uint64_t jumped_to = 1'800'000'000'000'000;
  all.of[1].durable[std::string(offset_jumps_prefix) + "18"] = offset_jump{18, jumped_to}.encode();

  partition recovered(all, "second");
  recovered.count_before(everything);
  CHECK(recovered.read_from(38) == numbers{57, 60});  // it has read up to sequence 19 in both shards
  CHECK(recovered.read_from(jumped_to + 1) == numbers{60});
}

TEST_CASE("merged source: a later recovery that goes further back replaces the jump of an earlier one") {
  std::vector<offset_jump> jumps;
  add_merged_jump(jumps, {10, 1000}, {0, shards});
  add_merged_jump(jumps, {30, 3000}, {0, shards});
  add_merged_jump(jumps, {20, 4000}, {1, shards});
  add_merged_jump(jumps, {25, 2000}, {2, shards});
  REQUIRE(jumps.size() == 2);
  CHECK((jumps[0].sequence == 30 && jumps[1].sequence == 61 && jumps[1].offset == 4000));
}

}  // namespace crema::merged_source_test
