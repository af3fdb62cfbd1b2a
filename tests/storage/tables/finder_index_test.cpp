// Which entries a row has in a finder's index.
#include "storage/layout/layout.hpp"

#include <catch2/catch.hpp>

#include <crema/system_builder.hpp>

namespace crema::finder_index_test {

using namespace storage;

namespace {

enum class lamp_status : std::uint8_t { off, on, broken };
constexpr auto texts(lamp_status) { return one_of("Off", "On", "Broken"); }
struct lamp : state<"lamp", status<lamp_status>> {};

}  // namespace

TEST_CASE("finder index: a finder among some statuses has entries of these only") {
  system_builder b("lamps");
  b.context<lamp>("lamp", "lamp", "lamps").finder_among("findByStatus", &lamp::status, {"Off", "On"});
  const auto system = std::move(b).build();
  const auto entries = [&](lamp_status s) {
    return index_keys(*system.contexts[0].resource, 1, value::of(compose<lamp>(status{s}))).size();
  };
  CHECK(entries(lamp_status::off) == 1);
  CHECK(entries(lamp_status::on) == 1);
  CHECK(entries(lamp_status::broken) == 0);
}

TEST_CASE("finder index: an index names each field once") {
  system_builder b("lamps");
  b.context<lamp>("lamp", "lamp", "lamps").index(&lamp::status, &lamp::status);
  CHECK_THROWS_WITH(std::move(b).build(), Catch::Contains("'status' twice"));
}

}  // namespace crema::finder_index_test
