// The whole test kit: link Crema::testing, and see docs/testing.md. It works with any test framework, or with none.
#pragma once

#include <crema/testing/expect.hpp>
#include <crema/testing/given_when_then.hpp>
#include <crema/testing/simulation.hpp>
#include <crema/testing/test_node.hpp>
