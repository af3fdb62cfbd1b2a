// The program of test_warehouse_crash.py.
#include "tests/support/warehouse.hpp"

#include <crema/serve.hpp>

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "warehouse", .systems = {crema::warehouse::declare}}); }
