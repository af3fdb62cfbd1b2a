#include "tests/sim/campaign.hpp"

#include <algorithm>
#include <iomanip>
#include <map>
#include <stdexcept>

#include "testkit/sim/shrink.hpp"
#include "tests/sim/isolation.hpp"
#include "tests/sim/outage.hpp"

namespace crema::sim {

namespace {

struct tally {
  std::uint64_t runs = 0, requests = 0, granted = 0, records = 0, faults = 0, steps = 0, process_starts = 0, crossing = 0;
  std::map<std::string, std::uint64_t> cases;
  void add(const run_result& r) {
    ++runs;
    requests += r.requests;
    granted += r.granted;
    records += r.records;
    faults += r.fired_faults.size();
    steps += r.steps;
    process_starts += r.process_starts;
    for (const auto& [between, asks] : r.cross_shard_asks) crossing += asks;
    for (const auto& [what, times] : r.cases) cases[what] += times;
  }
};

void tell(std::ostream& out, const tally& all, double seconds) {
  for (const auto& [what, times] : all.cases) out << std::setw(8) << times << ' ' << what << '\n';
  if (all.crossing > 0) out << std::setw(8) << all.crossing << " asks to another shard\n";
  out << all.runs << " runs, " << all.requests << " requests (" << all.granted << " changes granted), " << all.records << " records, "
      << all.faults << " faults, " << all.process_starts << " starts of a node: all is well (" << std::fixed << std::setprecision(1)
      << seconds << " s)\n";
}

// Reports a failed run: the reason, the faults, and how to reproduce it.
void tell_failure(std::ostream& out, const campaign& c, const workload& s, const run_plan& plan, const run_result& r) {
  out << "seed " << plan.seed << " of " << s.system << " fails:\n";
  for (const auto& text : r.found.all()) out << "  " << text << '\n';
  out << "limits:";
  for (const auto& limit : r.limits) out << ' ' << limit;
  out << "\nfaults: " << to_text(plan.faults) << '\n' << "again:  " << replay_command(c, s, plan) << std::endl;
  auto fewer = plan;
  fewer.faults = shrink(plan.faults, [&](const fault_list& some) {
    auto other = plan;
    other.faults = some;
    return !run(s, other).found.none();
  });
  if (fewer.faults.size() < plan.faults.size()) out << "with fewer faults: " << replay_command(c, s, fewer) << std::endl;
}

place place_of_one_node(const campaign& c, std::uint64_t seed) {
  const bool on_files = c.broken ? needs_files(*c.broken) : c.on_files || (place_of_seed(seed, 1) == place::on_files && !c.microservices);
  return on_files ? place::on_files : place::in_memory;
}

std::string refs(const std::vector<storage::outbox_ref>& all) {
  std::string out;
  for (const auto& r : all) out += " " + std::to_string(r.id.sequence) + "-" + std::to_string(r.id.index);
  return out;
}

void tell_journal(std::ostream& out, const final_state& end) {
  for (const auto& r : end.journal) {
    out << r.at.ms % 100000000 << ' ' << r.sequence << ' ' << end.system.contexts[r.subject.context].name << '/' << r.subject.id << " v"
        << r.version << " request " << request_record::number_of(r.trace.trace_id) << (r.is_asked() ? " asked" : "")
        << (r.intent ? " intent" : "");
    for (const auto& e : r.decided_events()) out << ' ' << e.type().name;
    if (r.coordinator) out << "; coordinator " << r.coordinator->sequence;
    if (!r.consumed.empty()) out << "; consumes" << refs(r.consumed);
    if (!r.messages.empty()) out << "; sends";
    for (const auto& m : r.messages) out << ' ' << m.payload.type().name << '>' << end.system.contexts[m.to.context].name << '/' << m.to.id;
    if (r.dead_lettered) out << "; gives up " << r.dead_lettered->message.payload.type().name;
    out << '\n';
  }
  for (const auto& line : end.of_services) out << line << '\n';
}

// Eleven has no factor in common with the number of systems, so each gets its share.
bool passes_isolation(const campaign& c, const workload& s, std::uint64_t seed, std::ostream& out) {
  constexpr std::uint64_t one_in = 11;
  if (seed % one_in != 0 || c.nodes > 1 || !s.services.empty() || c.unplaced || c.microservices || c.faults || c.broken) return true;
  const auto found = run_isolation(s, seed);
  if (found.none()) return true;
  out << "seed " << seed << " of " << s.system << " fails:\n";
  for (const auto& text : found.all()) out << "  " << text << '\n';
  out << "again:  crema-sim --system " << s.system << " --replay " << seed << std::endl;
  return false;
}

bool passes_outages(const campaign& c, const workload& s, std::uint64_t seed, std::ostream& out) {
  if (!c.microservices || c.nodes <= 1 || !s.services.empty() || c.faults || c.broken) return true;
  const auto found = run_outage(s, seed);
  if (found.none()) return true;
  out << "seed " << seed << " of " << s.system << " fails:\n";
  for (const auto& text : found.all()) out << "  " << text << '\n';
  out << "again:  crema-sim --microservices --nodes 3 --system " << s.system << " --replay " << seed << std::endl;
  return false;
}

}  // namespace

workload workload_of(const campaign& c, std::uint64_t seed) {
  const auto found = c.system.empty() ? c.workloads.begin() + static_cast<std::ptrdiff_t>(seed % c.workloads.size())
                                      : std::ranges::find(c.workloads, c.system, &workload::system);
  if (found == c.workloads.end()) throw std::invalid_argument("there is no system '" + c.system + "'; the café needs --payments");
  auto s = *found;
  if (!c.broken_rule.empty())
    s.declare = [declare = s.declare, break_rule = s.canaries.at(c.broken_rule)] {
      auto system = declare();
      break_rule(system);
      return system;
    };
  return s;
}

run_plan plan_of(const campaign& c, std::uint64_t seed) {
  const auto nodes = c.broken && needs_cluster(*c.broken) ? std::max<std::size_t>(3, c.nodes) : c.nodes;
  const auto where = nodes > 1 ? place::on_cluster : place_of_one_node(c, seed);
  const bool has_services = !workload_of(c, seed).services.empty();
  auto drawn = faults_of(seed, where);
  if (has_services) drawn = with_service_faults(with_skips_to_timers(std::move(drawn), seed), seed);
  if (has_services && where == place::in_memory && c.shards <= 1 && !c.microservices) drawn = with_restore(std::move(drawn), seed);
  run_plan plan{seed, c.faults.value_or(drawn), c.broken, where == place::on_files, nodes};
  plan.shards = std::max<shard_id>(1, c.shards);
  plan.ignores_placements = c.unplaced;
  plan.splits = c.microservices;
  if (has_services && nodes == 1 && seed % 2 == 0)
    plan.stretch = 3;  // so that more orders are refunded while the dashboard and the bank act
  return plan;
}

std::string replay_command(const campaign& c, const workload& s, const run_plan& plan) {
  auto command = "crema-sim --system " + std::string(s.system) + " --replay " + std::to_string(plan.seed);
  if (!s.services.empty()) command += " --payments";
  if (plan.shards > 1) command += " --shards " + std::to_string(plan.shards);
  if (plan.ignores_placements) command += " --unplaced";
  if (plan.splits) command += " --microservices";
  if (plan.on_files) command += " --on-files";
  if (plan.nodes > 1) command += " --nodes " + std::to_string(plan.nodes);
  command += " --faults " + to_text(plan.faults);
  if (plan.broken) command.append(" --canary ").append(name_of(*plan.broken));
  if (!c.broken_rule.empty()) command += " --canary " + c.broken_rule;
  return command;
}

std::optional<std::uint64_t> run_campaign(const campaign& c, std::ostream& out) {
  const stretch time(c);
  tally all;
  for (auto seed = c.first; time.has(seed); ++seed) {
    const auto s = workload_of(c, seed);
    const auto plan = plan_of(c, seed);
    auto shown = plan;
    if (c.journal) shown.show = [&](const final_state& end) { tell_journal(out, end); };
    auto r = run(s, shown);
    if (r.found.none() && c.twice_one_in > 0 && seed % c.twice_one_in == 0) {
      const auto again = run(s, plan).hash;
      r.found.expect(again == r.hash, "the same run came to another hash: ", again, " after ", r.hash);
    }
    all.add(r);
    if (c.verbose)
      out << s.system << " seed " << seed << (plan.on_files ? " on files: " : ": ") << r.requests << " requests, " << r.records
          << " records, hash " << std::hex << r.hash << std::dec << ", struck by " << to_text(r.fired_faults) << std::endl;
    if (!r.found.none()) tell_failure(out, c, s, plan, r);
    if (!r.found.none() || !passes_isolation(c, s, seed, out) || !passes_outages(c, s, seed, out)) return seed;
  }
  tell(out, all, time.seconds());
  return std::nullopt;
}

}  // namespace crema::sim
