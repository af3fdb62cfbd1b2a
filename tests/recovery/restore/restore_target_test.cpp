// The target of a restore: impossible targets are rejected, and an ambiguous time must be clarified.
#include <catch2/catch.hpp>

#include "recovery/restore/restore.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::restore_target_test {

using namespace recovery;
using namespace small;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};
constexpr timestamp long_after{1'000'000'000'000};

// Records of one event each, at these times.
std::unique_ptr<store> journal_of(const std::vector<std::int64_t>& times_ms) {
  auto disk = make_memory_store();
  hand h(*disk);
  std::uint64_t id = 0;
  for (const auto ms : times_ms) {
    auto r = hand::step(cups, ++id, {made("010", 1)});
    r.at.ms = ms;
    h.write(std::move(r));
  }
  h.project();
  return disk;
}

std::uint64_t end_of(const store& from, std::int64_t ms) {
  return *resolve_target(from, the_system(), {{}, timestamp{ms}}, long_after).sequence;
}

}  // namespace

TEST_CASE("restore target: given an offset of the journal, then it is taken, any other is rejected with the range") {
  const auto disk = journal_of({10'000, 20'000, 30'000});
  for (std::uint64_t n = 1; n <= 3; ++n) CHECK(resolve_target(*disk, the_system(), {n, {}}, long_after).sequence == n);
  CHECK_FALSE(resolve_target(*disk, the_system(), {}, long_after).sequence);
  for (const std::uint64_t n : {std::uint64_t{0}, std::uint64_t{4}, ~std::uint64_t{0}})
    CHECK_THROWS_WITH(resolve_target(*disk, the_system(), {n, {}}, long_after), Catch::Contains("offsets are from 1 to 3"));
}

TEST_CASE("restore target: given a number that is a time, then it is rejected with the time as it is to be written") {
  const auto disk = journal_of({10'000});
  for (const std::uint64_t n : {std::uint64_t{1614225600}, std::uint64_t{1614225600000}})
    CHECK_THROWS_WITH(resolve_target(*disk, the_system(), {n, {}}, long_after),
                      Catch::Contains("a time is written as 2021-02-25T04:00:00.000"));
}

TEST_CASE("restore target: given a time, then all up to the last record that is not later is kept") {
  const auto disk = journal_of({10'000, 20'000, 30'000});
  CHECK(end_of(*disk, 10'000) == 1);
  CHECK(end_of(*disk, 19'999) == 1);
  CHECK(end_of(*disk, 20'000) == 2);
  CHECK(end_of(*disk, 30'000) == 3);
}

TEST_CASE("restore target: given a time after the last record, then it is rejected, also if a wrong clock dated an earlier record later") {
  for (const std::int64_t first_ms : {10'000, 900'000})
    CHECK_THROWS_WITH(end_of(*journal_of({first_ms, 20'000, 30'000}), 30'001),
                      Catch::Contains("is after the last record, of 1970-01-01T00:00:30.000") && Catch::Contains("leave --to out"));
  CHECK(end_of(*journal_of({10'000, 20'500, 20'000}), 20'200) == 3);  // the last two changed places
}

TEST_CASE("restore target: given a backup that is complete up to a time after its last record, then that time keeps everything") {
  const auto disk = journal_of({10'000, 20'000});
  const timestamp complete{25'000};
  CHECK(resolve_target(*disk, the_system(), {{}, complete}, long_after, complete).sequence == 2U);
  CHECK_THROWS_WITH(resolve_target(*disk, the_system(), {{}, timestamp{25'001}}, long_after, complete), Catch::Contains("after the last"));
}

TEST_CASE("restore target: given a time in the future or before the first record, then it is rejected with the range") {
  const auto disk = journal_of({10'000, 20'000});
  const auto range = Catch::Contains("the records are from 1970-01-01T00:00:10.000Z to 1970-01-01T00:00:20");
  CHECK_THROWS_WITH(end_of(*disk, 9'999), Catch::Contains("before the first record") && range);
  CHECK_THROWS_WITH(resolve_target(*disk, the_system(), {{}, timestamp{30'001}}, timestamp{30'000}),
                    Catch::Contains("in the future") && range);
  CHECK(resolve_target(*disk, the_system(), {{}, timestamp{20'000}}, timestamp{20'000}).sequence == 2U);
  const auto nothing = journal_of({});
  CHECK_THROWS_WITH(end_of(*nothing, 5), Catch::Contains("has no records"));
  CHECK_THROWS_WITH(resolve_target(*nothing, the_system(), {1, {}}, long_after), Catch::Contains("has no records"));
}

TEST_CASE("restore target: given a first record from a clock that ran ahead, then the records behind it are kept, not left out") {
  const auto disk = journal_of({900'000, 10'000, 20'000, 30'000});
  CHECK(end_of(*disk, 25'000) == 3);
  CHECK(end_of(*disk, 30'000) == 4);
}

TEST_CASE("restore target: given a time that came twice, then it is rejected with each of its ends, what came once is taken") {
  const auto disk = journal_of({10'000, 20'000, 30'000, 12'000, 22'000, 32'000});
  CHECK_THROWS_WITH(end_of(*disk, 20'000), Catch::Contains("occurred 2 times") && Catch::Contains("2 (1970-01-01T00:00:20.000") &&
                                               Catch::Contains("4 (1970-01-01T00:00:12.000"));
  CHECK(end_of(*disk, 11'000) == 1);
  CHECK(end_of(*disk, 30'000) == 5);
  CHECK(end_of(*disk, 32'000) == 6);
}

TEST_CASE("restore target: given records that changed places within a second, then nobody is asked") {
  const auto disk = journal_of({10'000, 10'900, 10'400, 10'300, 20'000});
  CHECK(end_of(*disk, 10'350) == 4);
  const auto apart = journal_of({10'000, 11'351, 10'350, 20'000});
  CHECK_THROWS_WITH(end_of(*apart, 10'350), Catch::Contains("occurred 2 times"));
}

TEST_CASE("restore target: given a time in a journal with a damaged record, then it is rejected with the offset that can be restored") {
  const auto disk = journal_of({10'000, 20'000, 30'000});
  const auto tx = disk->write();
  auto bytes = std::string(*tx->get(table::journal, journal_key(2)));
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  tx->put(table::journal, journal_key(2), bytes);
  tx->commit();
  CHECK_THROWS_WITH(end_of(*disk, 10'000), Catch::Contains("record 2 of partition") && Catch::Contains("restore up to it with --to 1,"));
  CHECK(resolve_target(*disk, the_system(), {1, {}}, long_after).sequence == 1U);
}

TEST_CASE("restore target: given a dry run, then it tells what a restore does, and nothing is written") {
  const auto disk = journal_of({10'000, 20'000, 30'000});
  const auto before = contents(*disk);
  const auto planned = plan_restore(*disk, the_system(), {2, {}}, quiet);
  CHECK(contents(*disk) == before);
  auto to = make_memory_store();
  const auto done = restore(*disk, *to, the_system(), the_timeline, {2, {}}, quiet);
  CHECK(planned.records == 2);
  CHECK(planned.records_of == std::map<std::string, std::uint64_t>{{"cup", 2}});
  CHECK(to_text(planned) == to_text(done));
  CHECK(to_text(done).find("2 records; the last event kept is 2, of 1970-01-01T00:00:20.000") == 0);
  CHECK(verify(*to, the_system(), quiet).faults.empty());
}

}  // namespace crema::restore_target_test
