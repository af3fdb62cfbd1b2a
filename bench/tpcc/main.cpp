// The population and the terminals of TPC-C. The row `tpcc` calls this program.
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "bench/tpcc/population.hpp"
#include "bench/tpcc/terminals.hpp"

namespace {

constexpr const char* usage = R"(usage: tpcc_driver WAREHOUSES ITEMS CUSTOMERS COMMAND
The specification has 100000 items, and 3000 customers in each district. COMMAND is one of:
  lines                                    prints the population for `tpcc import`
  copy TABLE                               prints one table for PostgreSQL's COPY
  run WHAT CLIENTS SECONDS COUNT PORT...   runs for SECONDS, or until each client has done COUNT transactions if that is not 0.
                                           WHAT is mix, new_order, payment, order_status, delivery or stock_level
)";

bool run(const std::vector<std::string>& words) {
  if (words.size() < 4) return false;
  const tpcc::scale size{std::stoi(words[0]), std::stoi(words[1]), std::stoi(words[2])};
  if (size.warehouses < 1 || size.items < 1 || size.customers < 1) return false;
  if (words[3] == "lines" && words.size() == 4) {
    tpcc::print_import_lines(size);
  } else if (words[3] == "copy" && words.size() == 5) {
    tpcc::print_copy_lines(words[4], size);
  } else if (words[3] == "run" && words.size() > 8) {
    tpcc::run_plan plan{words[4], std::stoi(words[5]), std::stoi(words[6]), std::stoi(words[7])};
    for (std::size_t i = 8; i < words.size(); ++i) plan.ports.push_back(std::stoi(words[i]));
    tpcc::run_terminals(size, plan);
  } else {
    return false;
  }
  return true;
}

}  // namespace

int main(int argc, char** argv) try {
  if (run({argv + 1, argv + argc})) return 0;
  std::fputs(usage, stderr);
  return 2;
} catch (const std::exception& e) {
  std::fprintf(stderr, "tpcc_driver: %s\n", e.what());
  return 1;
}
