// The program of test_constraints.py, and of the benchmark `searches`.
#include <crema/serve.hpp>

#include "tests/support/wholesale.hpp"

namespace {

// The tests find a program by the name of its system, and "wholesale" is examples/wholesale.
crema::system_declaration declare() {
  auto system = crema::wholesale::declare();
  system.name = "searching";
  return system;
}

}  // namespace

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "searching", .systems = {declare}}); }
