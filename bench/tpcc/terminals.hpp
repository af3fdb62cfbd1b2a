// Crema's terminals: the inputs of clauses 2.4 to 2.8, without keying and think times. suite/tpcc/postgresql_side.py has the same inputs
// for pgbench.
#pragma once

#include <string>
#include <vector>

#include "bench/tpcc/scale.hpp"

namespace tpcc {

struct run_plan {
  std::string only;  ///< the name of one transaction, or "mix"
  int clients = 0, seconds = 0;
  int count = 0;           ///< transactions of each client; if it is not 0, it replaces `seconds`
  std::vector<int> ports;  ///< the clients are spread over these nodes
};

/// Prints the counts and latencies as JSON, and some of the failures to standard error.
void run_terminals(const scale& size, const run_plan& plan);

}  // namespace tpcc
