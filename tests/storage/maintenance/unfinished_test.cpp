// Multi-commit procedures, interrupted at each operation. The result is either complete or marked as incomplete.
#include <catch2/catch.hpp>

#include "recovery/restore/restore.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/tables/format.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::unfinished_test {

using namespace recovery;
using namespace small;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

std::shared_ptr<store> played(std::uint64_t many) {
  std::shared_ptr<store> disk = make_memory_store();
  hand h(*disk);
  for (std::uint64_t id = 1; id <= many; ++id) h.write(hand::step(cups, id, {made("010", 2), filled(3)}));
  h.project();
  return disk;
}

// The reason why a node would not start on this store, or an empty string.
std::string startup_error(store& s) {
  try {
    prepare(s, the_system(), partitions, 1);
    return {};
  } catch (const storage_error& e) { return e.what(); }
}

std::vector<std::string> faults_of(const store& s) { return verify(s, the_system(), quiet).faults; }

// Runs `make` on `disk` with its nth operation failing. Returns false if there are fewer operations.
template <class Make>
bool fails_at(const std::shared_ptr<store>& disk, std::uint64_t n, Make make) {
  const auto plan = std::make_shared<fault_plan>(n);
  plan->fail_nth(n, storage_errc::io, n % 2 == 0 ? failed_commit::kept : failed_commit::lost);
  const auto failing = make_faulty_store(disk, plan);
  try {
    make(*failing);
    return false;
  } catch (const storage_error&) { return true; }
}

}  // namespace

TEST_CASE(
    "unfinished: given views being made anew, when it ends at any operation, then a node does not start until they are, or they are "
    "whole") {
  bool failed = true;
  std::size_t rejected = 0;
  for (std::uint64_t n = 1; failed; ++n) {
    CAPTURE(n);
    const auto disk = played(5);
    failed = fails_at(disk, n, [](store& s) { rebuild_and_verify(s, the_system(), quiet); });
    const auto why = startup_error(*disk);
    if (why.empty()) {
      CHECK(faults_of(*disk).empty());
      continue;
    }
    ++rejected;
    CHECK_THAT(why, Catch::Contains("crema verify --rebuild-views"));
    const auto found = faults_of(*disk);
    REQUIRE_FALSE(found.empty());
    CHECK_THAT(found.front(), Catch::Contains("--rebuild-views"));
    CHECK(rebuild_and_verify(*disk, the_system(), quiet).faults.empty());
    CHECK(startup_error(*disk).empty());
  }
  CHECK(rejected > 20);
}

TEST_CASE("unfinished: given a restore, when it ends at any operation, then half of it is rejected and never served") {
  const auto source = played(5);
  bool failed = true;
  std::size_t rejected = 0;
  for (std::uint64_t n = 1; failed; ++n) {
    CAPTURE(n);
    const std::shared_ptr<store> to = make_memory_store();
    failed = fails_at(to, n, [&](store& s) { restore(*source, s, the_system(), 2, {}, quiet); });
    if (to->read()->count(table::meta) == 0) continue;  // nothing was written
    const auto why = startup_error(*to);
    if (why.empty()) {
      CHECK(faults_of(*to).empty());
      CHECK(verify(*to, the_system(), quiet).records == 5);
      continue;
    }
    ++rejected;
    CHECK_THAT(why, Catch::Contains("crema restore"));
    CHECK_THROWS_WITH(restore(*source, *to, the_system(), 2, {}, quiet), Catch::Contains("was not finished"));
    CHECK_THROWS_WITH(restore(*to, *make_memory_store(), the_system(), 2, {}, quiet), Catch::Contains("not finished"));
    CHECK_THROWS_WITH(verify(*to, the_system(), quiet), Catch::Contains("not finished"));
  }
  CHECK(rejected > 20);
}

TEST_CASE("unfinished: given entries without a format, then it is no new directory") {
  const auto disk = make_memory_store();
  const auto tx = disk->write();
  tx->put(table::state, "a", "1");
  tx->commit();
  CHECK_THAT(startup_error(*disk), Catch::Contains("is incomplete"));
}

}  // namespace crema::unfinished_test
