// Includes the whole test kit, which works with any test framework, or without one. Link the CMake target Crema::testing, and see
// docs/how-to/test-a-system.md.
#pragma once

#include <crema/testing/expect.hpp>
#include <crema/testing/given_when_then.hpp>
#include <crema/testing/simulation.hpp>
#include <crema/testing/test_node.hpp>
