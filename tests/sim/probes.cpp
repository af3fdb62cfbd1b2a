#include "tests/sim/probes.hpp"

#include <cstddef>
#include <cstdint>
#include <iomanip>

#include "kernel/probes.hpp"
#include "tests/sim/campaign.hpp"
#include "tests/sim/market.hpp"
#include "tests/sim/shards.hpp"
#include "tests/sim/wholesale.hpp"

namespace crema::sim {

namespace {

// A shard loses shared locks only if its leader changes between a read and its validation. Random faults seldom do that.
fault_list frequent_handovers() {
  fault_list all;
  for (std::uint64_t step = 150; step < 1500; step += 101) all.push_back({fault_kind::hand_over, step, 7 * step + 3});
  return all;
}

// The seeds follow those of CI (tests/CMakeLists.txt).
bool passes_campaigns(const workload& of, std::ostream& out) {
  for (auto c : {campaign{.first = 101, .last = 300}, campaign{.first = 41, .last = 300, .unplaced = true, .shards = 3},
                 campaign{.first = 21, .last = 100, .microservices = true},
                 campaign{.first = 11, .last = 50, .faults = frequent_handovers(), .nodes = 3, .unplaced = true, .shards = 3}}) {
    c.workloads = {of};
    if (run_campaign(c, out)) return false;
  }
  return true;
}

// These runs lose messages between shards, and keep single shards down for long.
bool passes_shards(std::ostream& out) {
  shards_run all;
  for (shards_plan plan; plan.seed <= 300; ++plan.seed) {
    run_shards(plan, all);
    if (all.found.none()) continue;
    for (const auto& text : all.found.all()) out << "  " << text << '\n';
    out << "again:  crema-sim --shards " << plan.shards << " --replay " << plan.seed << '\n';
    return false;
  }
  return true;
}

}  // namespace

void report_probes(std::ostream& out) {
  out << "Rare branches of transactions:\n";
  for (std::size_t i = 0; i < kernel::probe_names.size(); ++i)
    out << std::setw(8) << kernel::probe_counts.at(i).load() << ' ' << kernel::probe_names.at(i) << '\n';
}

bool reaches_all_probes(std::ostream& out) {
  if (!passes_campaigns(market::simulated_workload(), out) || !passes_campaigns(wholesale_workload(), out) || !passes_shards(out))
    return false;
  report_probes(out);
  bool has_reached_all = true;
  for (std::size_t i = 0; i < kernel::probe_names.size(); ++i) {
    if (kernel::probe_counts.at(i) > 0) continue;
    out << "No seed has reached the probe \"" << kernel::probe_names.at(i) << "\".\n";
    has_reached_all = false;
  }
  return has_reached_all;
}

}  // namespace crema::sim
