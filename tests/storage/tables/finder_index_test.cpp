// A finder that came after the data: its index is made at the next start, and nobody takes "not there yet" for "none".
#include "storage/tables/format.hpp"

#include <catch2/catch.hpp>

#include <crema/system_builder.hpp>
#include "storage/faulty/faulty_store.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/tables/queries.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::finder_index_test {

using namespace small;
using Catch::Contains;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

/// The small system, and a finder more: of cups, and of a view.
const system_declaration& newer() {
  static const auto system = [] {
    auto s = make_system();
    s.contexts[cups].resource->finders.push_back({"findByQty", {1}, false, false});
    s.views[lines].resource.finders.push_back({"findByTotal", {1}, false, false});
    return s;
  }();
  return system;
}

std::shared_ptr<store> written_before() {
  std::shared_ptr<store> disk = make_memory_store();
  hand h(*disk);
  for (std::uint64_t id = 1; id <= 5; ++id) h.write(hand::step(cups, id, {made("010", id % 2 == 0 ? 7 : 8)}));
  h.write(hand::step(cups, 4, {broken()}));
  h.project();
  return disk;
}

result<page> cups_with(const store& s, std::int64_t qty) {
  const auto& r = *newer().contexts[cups].resource;
  return find_rows(*s.read(), r, {false, cups}, r.finders.back(), {qty}, {}, 1000);
}

std::vector<std::string> faults_of(const store& s) { return verify(s, newer(), quiet).faults; }

enum class lamp_status : std::uint8_t { off, on, broken };
constexpr auto texts(lamp_status) { return one_of("Off", "On", "Broken"); }
struct lamp : state<"lamp", status<lamp_status>> {};

}  // namespace

TEST_CASE("finder index: given rows of an older crema, when a finder is new, then it finds them after the start, and says so before") {
  const auto disk = written_before();
  CHECK(faults_of(*disk).empty());
  prepare(*disk, newer(), partitions, the_history);
  const auto before = cups_with(*disk, 7);
  REQUIRE_FALSE(before);
  CHECK(before.why().kind == rejection_kind::overloaded);
  CHECK_THAT(before.why().detail, Contains("findByQty"));

  CHECK(index_new_finders(*disk, newer()) == 9);  // cups that are whole, and lines
  const auto found = cups_with(*disk, 7);
  REQUIRE(found);
  CHECK(found->total == 1);
  CHECK(found->rows.at(0).id == 2);
  CHECK(cups_with(*disk, 99)->total == 0);
  CHECK(faults_of(*disk).empty());
  CHECK(index_new_finders(*disk, newer()) == 0);
}

TEST_CASE("finder index: given data that do not say which finders they have, then all are made, and nothing is there twice") {
  const auto disk = written_before();
  const auto whole = contents(*disk);
  const auto tx = disk->write();
  for (const auto* collection : {"cups", "tallies", "lines", "shelves"}) tx->erase(table::schemas, std::string(collection) + "/search");
  tx->commit();
  CHECK(verify(*disk, the_system(), quiet).faults.empty());
  CHECK(index_new_finders(*disk, the_system()) > 0);
  CHECK(contents(*disk) == whole);
}

TEST_CASE("finder index: given it is being made, when it ends at any operation, then the next start makes it whole") {
  bool failed = true;
  for (std::uint64_t n = 1; failed; ++n) {
    CAPTURE(n);
    const auto disk = written_before();
    const auto plan = std::make_shared<fault_plan>(n);
    plan->fail_nth(n, storage_errc::io, n % 2 == 0 ? failed_commit::kept : failed_commit::lost);
    const auto failing = make_faulty_store(disk, plan);
    try {
      (void)index_new_finders(*failing, newer());
      failed = false;
    } catch (const storage_error&) {}
    (void)index_new_finders(*disk, newer());
    CHECK(cups_with(*disk, 8)->total == 3);
    CHECK(faults_of(*disk).empty());
  }
}

TEST_CASE("finder index: given a newer crema has written, then an older one does not go on, as it would leave the index to grow old") {
  const auto disk = written_before();
  (void)index_new_finders(*disk, newer());
  CHECK_THROWS_WITH(prepare(*disk, the_system(), partitions, the_history), Contains("the finders of 'cups'") && Contains("findByQty"));
}

TEST_CASE("finder index: a finder among some statuses has entries of these only") {
  system_builder b("lamps");
  b.context<lamp>("lamp", "lamp", "lamps").finder_among("findByStatus", &lamp::status, {"Off", "On"});
  const auto system = std::move(b).build();
  const auto entries = [&](lamp_status s) {
    return index_keys({false, 0}, *system.contexts[0].resource, 1, value::of(compose<lamp>(status{s}))).size();
  };
  CHECK(entries(lamp_status::off) == 1);
  CHECK(entries(lamp_status::on) == 1);
  CHECK(entries(lamp_status::broken) == 0);
}

}  // namespace crema::finder_index_test
