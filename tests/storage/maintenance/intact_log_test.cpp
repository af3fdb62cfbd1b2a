// What a damaged log still has for a data file.
#include "storage/maintenance/intact_log.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <iterator>

#include "storage/kv/log/segment.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::intact_log_test {

namespace fs = std::filesystem;

namespace {

constexpr std::uint64_t commits = 20;

// Two shards take turns. Each commit is durable before the next, and records one event.
struct two_streams {
  crema::tests::temporary_directory node;
  const fs::path directory = log_directory_of(node.path);
  shared_log log{directory, {.segment_bytes = 1024, .ahead = false}, 7};
  const stream_id own = log.add_stream(0, {}), other = log.add_stream(0, {});

  static std::string label(stream_id of, std::uint64_t index, std::uint64_t term) {
    return "<" + std::to_string(of.number) + " " + std::to_string(index) + " " + std::to_string(term) + ">";
  }
  void append(stream_id to, std::uint64_t index, std::uint64_t term = 1) {
    std::string changes;
    append_change(changes, {table::state, "key", label(to, index, term)});
    append_change(changes, {table::meta, next_sequence_key(), number_key(index + 1)});
    log.append({to.number, term, index, changes});
    log.sync();
  }
  two_streams() {
    for (std::uint64_t index = 1; index <= commits; ++index) {
      append(own, index);
      append(other, index);
    }
  }

  void spoil(stream_id of, std::uint64_t index, std::uint64_t term = 1) const {
    for (const auto& segment : list_segments(directory)) {
      std::fstream file(segment.path, std::ios::in | std::ios::out | std::ios::binary);
      const auto at = std::string(std::istreambuf_iterator<char>(file), {}).find(label(of, index, term));
      if (at == std::string::npos) continue;
      file.seekp(static_cast<std::streamoff>(at)).put('#');
      return;
    }
    FAIL("there is no such entry");
  }
  intact_log after(std::uint64_t applied) const { return read_intact_log(state_position::in(own, applied), node.path / "shard-1"); }
};

}  // namespace

TEST_CASE("intact log: given no damage, then it has the entries of the shard that its data file lacks") {
  const two_streams t;
  const auto log = t.after(5);
  CHECK(log.damage.empty());
  REQUIRE(log.entries.size() == commits - 5);
  CHECK_THAT(log.entries.front().payload, Catch::Contains(two_streams::label(t.own, 6, 1)));
  CHECK(log.entries_lost == 0);
}

TEST_CASE("intact log: given any entry of the shard is damaged, then those before it are kept, and later ones are counted") {
  const auto index = GENERATE(range(std::uint64_t{1}, commits));
  CAPTURE(index);
  const two_streams t;
  t.spoil(t.own, index);
  const auto log = t.after(0);
  CHECK_THAT(log.damage, Catch::Contains("The log is damaged: segment "));
  CHECK(log.entries.size() == index - 1);
  CHECK(log.entries_lost == commits - index);
  CHECK(log.last_lost == commits);
}

TEST_CASE("intact log: given the damaged entry is another shard's, or the data file has it, then nothing is lost") {
  const auto index = GENERATE(range(std::uint64_t{1}, commits));
  const bool is_own = GENERATE(false, true);
  CAPTURE(index, is_own);
  const two_streams t;
  t.spoil(is_own ? t.own : t.other, index);
  const auto applied = is_own ? index : 0;
  CHECK(t.after(applied).entries.size() == commits - applied);
  CHECK(t.after(applied).entries_lost == 0);
}

TEST_CASE("intact log: given a new leader has replaced the last entry, then its later entries never follow the replaced one") {
  two_streams t;
  for (auto index = commits; index < commits + 3; ++index) t.append(t.own, index, 2);
  REQUIRE(t.after(0).entries.size() == commits + 2);
  CHECK(t.after(0).entries[commits - 1].head.term == 2);
  t.spoil(t.own, commits, 2);
  CHECK(t.after(0).entries.size() == commits);
  CHECK(t.after(0).entries_lost == 2);
}

TEST_CASE("intact log: given a segment or its header is lost, then the entries before it are kept") {
  const two_streams t;
  const auto segments = list_segments(t.directory);
  REQUIRE(segments.size() > 2);
  GENERATE(false, true) ? void(fs::remove(segments[1].path)) : void(std::fstream(segments[1].path).put('#'));
  const auto log = t.after(0);
  CHECK_FALSE(log.damage.empty());
  CHECK_FALSE(log.entries.empty());
  CHECK(log.entries.size() + log.entries_lost < commits);
  CHECK(log.last_lost == commits);
}

TEST_CASE("intact log: given the log belongs to other data, then it has nothing, which matters unless the data file was closed") {
  const two_streams t;
  auto place = state_position::in({8, t.own.number}, 3);
  CHECK(read_intact_log(place, t.node.path).entries.empty());
  CHECK_THAT(read_intact_log(place, t.node.path).damage, Catch::Contains("belongs to other data"));
  place.closed = true;
  CHECK(read_intact_log(place, t.node.path).damage.empty());
}

}  // namespace crema::storage::intact_log_test
