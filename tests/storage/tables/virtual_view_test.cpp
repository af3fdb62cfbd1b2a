#include "core/queries/virtual_view.hpp"

#include <catch2/catch.hpp>

#include "storage/maintenance/maintenance.hpp"
#include "storage/tables/build_state.hpp"
#include "tests/storage/small_system.hpp"

namespace small::virtual_view_test {

TEST_CASE("virtual view: it stores nothing, and what it stored before is to be removed") {
  const auto disk = make_memory_store();
  hand writer(*disk);
  writer.write(hand::step(cups, 1, {made("010", 1)}));
  writer.project();
  REQUIRE(disk->read()->get(table::views, row_key(of_view(shelves), 1)));

  auto system = make_system();
  system.views[shelves].source = cups;
  prepare(*disk, system, partitions, the_timeline);
  CHECK(read_build_state(*disk->read(), {of_view(shelves)}).value().phase == build_phase::removing);
  CHECK(verify(*disk, system).faults == std::vector<std::string>());

  rebuild_views(*disk, system, [](auto...) {});
  CHECK_FALSE(disk->read()->get(table::views, row_key(of_view(shelves), 1)));
  CHECK(verify(*disk, system).faults == std::vector<std::string>());
}

TEST_CASE("virtual view: its fields are those of the same name in its source") {
  const record_type only_qty(type_of<line>(), {field<&line::total>("qty")});
  auto system = make_system();
  system.views[lines].source = cups;
  system.views[lines].resource.row = &only_qty;
  const auto view = virtual_view::of(system, {true, lines}).value();
  const auto request =
      view.in_source(page_request{.sort = {{0, true}, {{}, false}}, .filters = {row_filter{0, comparison::equal, owned_scalar(scalar())}}});
  CHECK(request.sort == std::vector<sort_key>{{1, true}, {{}, false}});
  CHECK(request.filters.front().field == 1);
  const auto selected = view.select(std::optional(stored_row{7, 1, value::of(cup{"010", 5})})).value();
  CHECK(selected.id == 7);
  CHECK(only_qty.fields.front().get(selected.row.data()) == scalar(std::int64_t{5}));
}

TEST_CASE("virtual view: a source that lacks a field or a finder is rejected") {
  auto system = make_system();
  system.views[shelves].source = desk;
  CHECK_THROWS_WITH(system.check(), Catch::Contains("'desk', which has no aggregates"));
  system.views[shelves].source = tallies;
  CHECK_THROWS_WITH(system.check(), Catch::Contains("no field 'phone'"));
  system.views[shelves].source = cups;
  CHECK_NOTHROW(system.check());
  system.contexts[cups].resource->finders.clear();
  CHECK_THROWS_WITH(system.check(), Catch::Contains("no finder like 'findByPhone'"));
}

}  // namespace small::virtual_view_test
