// The program that the tests in this directory run. BOX_OFFICE lists the features of its edition: "sales,finder,fee,throws,tiers".
#include "tests/builds/box_office.hpp"

#include <cstdlib>

#include <crema/serve.hpp>

namespace {

crema::system_declaration chosen() {
  using crema::box_office::edition;
  const char* const set = std::getenv("BOX_OFFICE");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  const auto has = [&](std::string_view word) { return set != nullptr && std::string_view(set).find(word) != std::string_view::npos; };
  return crema::box_office::declaration({.orders_by = has("finder") ? edition::search::by_price : edition::search::none,
                                         .sales = has("sales"),
                                         .fee = has("fee") ? 100 : 0,
                                         .version = has("fee") ? 2U : 1U,
                                         .throws_at_price = has("throws") ? 2500 : -1,
                                         .tiers = has("tiers")});
}

}  // namespace

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "box_office", .systems = {chosen}}); }
