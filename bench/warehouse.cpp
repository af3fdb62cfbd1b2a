// The program of the row `crossing`, and of tests/crash/test_warehouse_crash.py.
#include "tests/support/warehouse.hpp"

#include <crema/serve.hpp>

int main(int argc, char** argv) {
  using crema::warehouse::declare;
  return crema::serve(argc, argv, {.name = "warehouse", .systems = {[] { return declare(true); }, [] { return declare(false); }}});
}
