#include "http/resources/paging.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <tuple>

namespace crema::http::paging_test {

namespace {

struct visit {
  static constexpr std::string_view type_name = "visit";
  timestamp at;
  static field_list fields() { return {field<&visit::at>("at")}; }
};

// For the moment before a day, its first, its last, and the one after it: "x" if the filter selects it.
std::string selected(const std::string& name, const std::string& day, const std::string& zone, std::int64_t begin_s, std::int64_t hours) {
  resource_declaration visits;
  visits.row = &type_of<visit>();
  uri target;
  target.parameters.emplace_back(name, day);
  const auto paged = parse_paging(target, visits, nullptr, 20, 20, [&] { return zone; });
  REQUIRE(paged);
  const std::int64_t begin_ms = begin_s * 1000, end_ms = begin_ms + hours * 3'600'000;
  std::string marks;
  for (const auto ms : {begin_ms - 1, begin_ms, end_ms - 1, end_ms})
    marks += std::ranges::all_of(paged->filters, [ms](const row_filter& f) { return f.accepts(ms); }) ? 'x' : '.';
  return marks;
}

}  // namespace

TEST_CASE("paging: a date selects the times of that day in the zone, also when the clocks change") {
  for (const auto& [day, zone, begin_s, hours] :
       {std::tuple("2020-12-31", "Asia/Seoul", 1609340400, 24), std::tuple("2021-10-31", "Europe/Berlin", 1635631200, 25),
        std::tuple("2018-11-04", "America/Sao_Paulo", 1541300400, 23)}) {  // it had no midnight
    std::string all;
    for (const auto* name : {"at", "at[gt]", "at[gte]", "at[lt]", "at[lte]"}) all += selected(name, day, zone, begin_s, hours) + " ";
    CHECK(all == ".xx. ...x .xxx x... xxx. ");
  }
}

}  // namespace crema::http::paging_test
