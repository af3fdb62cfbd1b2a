// The program of test_constraints.py, and of the benchmark `searches`.
#include "tests/support/wholesale.hpp"

#include <crema/serve.hpp>

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "wholesale", .systems = {crema::wholesale::declare}}); }
