// crema-sim: the simulator's command line. Exit codes: 0 success, 1 a run failed, 2 usage error.
#include <CLI/CLI.hpp>
#include <charconv>
#include <cstdio>
#include <iomanip>
#include <iostream>
#include <optional>
#include <set>

#include "core/base/telemetry/log.hpp"
#include "tests/sim/backup.hpp"
#include "tests/sim/cafe/workload.hpp"
#include "tests/sim/campaign.hpp"
#include "tests/sim/ledger.hpp"
#include "tests/sim/liveness.hpp"
#include "tests/sim/market.hpp"
#include "tests/sim/probes.hpp"
#include "tests/sim/recovery.hpp"
#include "tests/sim/shards.hpp"
#include "tests/sim/wholesale.hpp"

namespace {

using namespace crema::sim;

constexpr auto explanation = R"(Runs whole nodes in virtual time: random people, a random schedule, random faults, each run from one seed.
A seed that fails is printed with what was found, the command that makes the run again, and the faults that it needs.

Examples:
  crema-sim                                       1,000 seeds over all systems
  crema-sim --system hotel --seeds 200            the first 200 of one system
  crema-sim --seeds 5000-6000 --verbose           a line for each run
  crema-sim --minutes 60                          goes on for an hour
  crema-sim --on-files --minutes 60               the same on files only
  crema-sim --nodes 3 --seeds 200                 whole clusters, with the network between them
  crema-sim --shards 3 --seeds 500                asks and messages between shards, and restores into other numbers of them
  crema-sim --nodes 5 --shards 3 --seeds 50       the same on replicas that move, and reads under leases
  crema-sim --nodes 3 --shards 3 --unplaced       the five systems, with transactions that cross nodes
  crema-sim --microservices                       the five systems, split at random; also with --shards and --payments
  crema-sim --microservices --nodes 3             each microservice on nodes of its own: random faults, then each is killed in turn
  crema-sim --liveness --seeds 84 --verbose       what still works while nodes are down, deaf, slow or cut off
  crema-sim --backup --seeds 50                   restores of a continuous backup, after maintenance and with a store that fails
  crema-sim --recovery --seeds 50 --verbose       the bank loses disks under load, and is recovered or restored
  crema-sim --payments                            orders that are paid at providers that lie; also with --nodes and --shards
  crema-sim --system market --shards 3 --unplaced wrong declarations of overlap, and lookups of a catalogue that changes
  crema-sim --system wholesale --shards 3         searches, unique values and references
  crema-sim --system ledger --nodes 3 --shards 3  lists, totals, views and exports, each of which must show one state
  crema-sim --probes                              fails unless its seeds reach each rare branch of transactions
  crema-sim --system hotel --replay 17            one seed, with the faults that it draws, twice
  crema-sim --system hotel --replay 17 --faults crash@300:1,kill-entity@512:7
  crema-sim --canary consume-twice                breaks a rule on purpose: it must be found
  crema-sim --shards 3 --canary forget-arrivals   the last eight canaries are those of shards

A fault is KIND@STEP:PICK: what, at which step of the schedule, and a number that chooses whom or for how long.
Kinds: )";

std::string footer() {
  std::string all = explanation;
  for (const auto kind : all_fault_kinds()) all.append(kind == all_fault_kinds().front() ? "" : ", ").append(name_of(kind));
  return all + ".";
}

std::uint64_t number_in(const std::string& text) {
  std::uint64_t n = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), n).ptr != text.data() + text.size() || text.empty() || n == 0)
    throw std::invalid_argument("--seeds: '" + text + "' is no number of seeds (200) and no range of them (7-90)");
  return n;
}

void take_seeds(campaign& c, const std::string& text) {
  const auto dash = text.find('-');
  c.first = dash == std::string::npos ? 1 : number_in(text.substr(0, dash));
  c.last = number_in(dash == std::string::npos ? text : text.substr(dash + 1));
  if (c.last < c.first) throw std::invalid_argument("--seeds: the range " + text + " is empty");
}

void tell(std::ostream& out, const shards_run& r, std::size_t nodes) {
  out << r.calls << " calls, " << r.transactions << " transactions committed during faults, " << r.kills << " kills, " << r.restored
      << " restores, " << r.crossing << " asks to another shard";
  if (nodes == 1) out << ", " << r.lost << " messages lost and " << r.doubled << " doubled on their way";
  if (nodes > 1)
    out << ", " << r.leased_reads << " reads under a lease, " << r.moves << " moves of replicas, " << r.power_cuts << " power cuts, "
        << r.lost_disks << " disks lost";
}

std::optional<std::uint64_t> run_shards_campaign(const campaign& c, const std::string& canary_name, std::ostream& out) {
  const stretch time(c);
  shards_plan plan{c.first, c.shards, c.nodes};
  if (!canary_name.empty()) plan.broken = shards_canaries.at(canary_name);
  if (plan.broken == shards_canary::hold_lease_too_long) plan.nodes = std::max<std::size_t>(3, c.nodes);
  if (plan.broken > shards_canary::hold_lease_too_long) plan.nodes = 1;
  shards_run all;
  for (; time.has(plan.seed); ++plan.seed) {
    run_shards(plan, all);
    if (!all.found.none()) {
      out << "seed " << plan.seed << " fails:\n";
      for (const auto& text : all.found.all()) out << "  " << text << '\n';
      out << "again:  crema-sim --nodes " << plan.nodes << " --shards " << c.shards << " --replay " << plan.seed
          << (plan.broken ? " --canary " : "") << canary_name << std::endl;
      return plan.seed;
    }
    if (!c.verbose) continue;
    out << "up to seed " << plan.seed << ": ";
    tell(out, all, plan.nodes);
    out << std::endl;
  }
  out << plan.seed - c.first << " runs of " << c.shards << " shards, ";
  tell(out, all, plan.nodes);
  out << ": all is well (" << std::fixed << std::setprecision(1) << time.seconds() << " s)\n";
  return std::nullopt;
}

std::optional<std::uint64_t> run_liveness_campaign(const campaign& c, std::ostream& out) {
  const stretch time(c);
  std::uint64_t seed = c.first, orders = 0, required = 0;
  for (; time.has(seed); ++seed) {
    const auto r = run_liveness(seed);
    orders += r.requests;
    required += r.required;
    if (c.verbose || !r.found.none())
      out << "seed " << seed << ": " << r.workload << ": " << r.granted << " of " << r.requests << " orders taken" << std::endl;
    if (r.found.none()) continue;
    for (const auto& text : std::set(r.found.all().begin(), r.found.all().end())) out << "  " << text << '\n';
    out << "again:  crema-sim --liveness --replay " << seed << std::endl;
    return seed;
  }
  out << seed - c.first << " runs, " << orders << " orders, of which " << required << " had to succeed: all is well (" << std::fixed
      << std::setprecision(1) << time.seconds() << " s)\n";
  return std::nullopt;
}

std::optional<std::uint64_t> run_backup_campaign(const campaign& c, std::ostream& out) {
  const stretch time(c);
  backup_run all;
  auto seed = c.first;
  for (; time.has(seed); ++seed) {
    run_backup(seed, all);
    if (all.found.none()) continue;
    for (const auto& text : all.found.all()) out << "  " << text << '\n';
    out << "again:  crema-sim --backup --replay " << seed << std::endl;
    return seed;
  }
  out << seed - c.first << " runs, " << all.orders << " orders, " << all.erasures << " erasures, " << all.restores
      << " restores: all is well (" << std::fixed << std::setprecision(1) << time.seconds() << " s)\n";
  return std::nullopt;
}

std::optional<std::uint64_t> run_recovery_campaign(const campaign& c, std::ostream& out) {
  const stretch time(c);
  std::uint64_t seed = c.first, transfers = 0, losses = 0, items = 0;
  for (; time.has(seed); ++seed) {
    auto r = run_recovery(seed);
    if (seed % c.twice_one_in == 0) r.found.expect(run_recovery(seed).hash == r.hash, "a second run of this seed ends differently");
    transfers += r.transfers;
    losses += r.losses;
    items += r.open_items;
    if (c.verbose || !r.found.none()) out << "seed " << seed << ": " << r.story << std::flush;
    if (r.found.none()) continue;
    for (const auto& text : r.found.all()) out << "  FAULT: " << text << '\n';
    out << "again:  crema-sim --recovery --replay " << seed << std::endl;
    return seed;
  }
  out << seed - c.first << " runs, " << transfers << " transfers, " << losses << " losses, " << items << " open items: all is well ("
      << std::fixed << std::setprecision(1) << time.seconds() << " s)\n";
  return std::nullopt;
}

void check_combination(const campaign& c, const std::string& canary_name, bool is_system_of_shards) {
  if (!canary_name.empty() && shards_canaries.contains(canary_name) != is_system_of_shards)
    throw std::invalid_argument("--canary " + canary_name +
                                (is_system_of_shards ? " does not go with --shards" : " needs --shards, without --payments or --unplaced"));
  if (is_system_of_shards && (!c.system.empty() || c.faults || c.on_files))
    throw std::invalid_argument("--shards without --payments or --unplaced does not go with --system, --faults or --on-files");
}

// Without this, only warnings and errors reach standard error.
struct console_log {
  console_log() {
    crema::telemetry::log_settings settings;
    settings.access_log = false;
    settings.format = crema::telemetry::log_settings::style::text;
    crema::telemetry::start_logging(settings);
  }
  ~console_log() { crema::telemetry::stop_logging(); }
};

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Simulates nodes of Crema under faults.", "crema-sim");
  campaign c;
  std::string seeds, faults, broken;
  std::uint64_t replay = 0;
  bool log = false, payments = false, liveness = false, backup = false, recovery = false, probes = false;
  const auto paying = cafe::paying_workload();
  std::vector<std::string> systems{"cafe", "ledger", "market", "wholesale"};
  for (const auto& s : all_workloads()) systems.emplace_back(s.system);
  auto canaries = canary_names();
  for (const auto& [name, rule] : paying.canaries) canaries.push_back(name);
  for (const auto& [name, rule] : shards_canaries) canaries.push_back(name);
  app.add_option("--system", c.system, "One system; without it the seeds take them in turn")->check(CLI::IsMember(systems));
  app.add_option("--seeds", seeds, "How many (N), or which (A-B); 1000 by default");
  app.add_option("--minutes", c.minutes, "Go on with further seeds until so many minutes are over")->check(CLI::Range(0, 100000));
  app.add_option("--replay", replay, "One seed, run twice")->excludes("--seeds", "--minutes");
  app.add_option("--faults", faults, "These faults instead of those that the seed draws; 'none' for none");
  app.add_option("--canary", broken, "Break a rule on purpose")->check(CLI::IsMember(canaries));
  app.add_flag("--on-files", c.on_files, "All runs on files that fail; else one in seven");
  app.add_option("--nodes", c.nodes, "All runs on clusters of so many nodes, with links that fail; 1 by default")
      ->check(CLI::IsMember({1, 3, 5}));
  app.add_flag("--payments", payments, "The café, with a fake Stripe or Toss that lies");
  app.add_option("--shards", c.shards, "So many shards: with --payments or --unplaced; else of a system whose every step crosses them")
      ->check(CLI::Range(2, 16));
  app.add_flag("--unplaced", c.unplaced, "Ignore the systems' placements, so that their transactions, views and invariants cross shards")
      ->needs("--shards");
  app.add_flag("--microservices", c.microservices, "Split the systems at random. With --nodes, each microservice is killed in turn")
      ->excludes("--on-files", "--canary");
  app.add_flag("--liveness", liveness, "Clusters under one lasting trouble each: what has a majority must go on")
      ->excludes("--system", "--faults", "--canary", "--on-files", "--nodes", "--payments", "--shards");
  app.add_flag("--backup", backup, "Clusters with a continuous backup, which must restore what health has reported")
      ->excludes("--system", "--faults", "--canary", "--on-files", "--nodes", "--payments", "--shards", "--liveness");
  app.add_flag("--recovery", recovery, "The bank loses disks: after 'recover' or 'restore', each transfer must be whole, absent or fenced")
      ->excludes("--system", "--faults", "--canary", "--on-files", "--nodes", "--payments", "--shards", "--liveness", "--backup");
  app.add_flag("--probes", probes, "Fixed seeds in several layouts, which must reach each rare branch of transactions")
      ->excludes("--system", "--seeds", "--minutes", "--replay", "--faults", "--canary", "--on-files", "--nodes", "--payments", "--shards",
                 "--microservices", "--liveness", "--backup", "--recovery");
  app.add_flag("--verbose", c.verbose, "A line for each run, and how often the runs have reached each rare branch of transactions");
  app.add_flag("--journal", c.journal, "A line for each record of each run");
  app.add_flag("--log", log, "What the nodes log, too (standard error)");
  app.footer(footer());
  CLI11_PARSE(app, argc, argv);
  try {
    if (!seeds.empty()) take_seeds(c, seeds);
    if (!faults.empty()) c.faults = parse_faults(faults);
    c.broken = find_canary(broken);
    if (paying.canaries.contains(broken)) c.broken_rule = broken;
    if (!c.broken_rule.empty() || (c.broken && needs_services(*c.broken))) payments = true;
    if (c.system == "ledger" && c.nodes < 3) throw std::invalid_argument("--system ledger needs --nodes 3 or 5");
    if (c.system == "ledger") c.workloads = {ledger::simulated_workload()};
    if (c.system == "market") c.workloads = {market::simulated_workload()};
    if (c.system == "wholesale") c.workloads = {wholesale_workload()};
    if (payments) c.workloads = {paying};
    const bool is_system_of_shards =
        c.shards > 0 && !payments && !c.unplaced && !c.microservices && c.system != "wholesale" && c.system != "ledger";
    check_combination(c, broken, is_system_of_shards);
    if (replay > 0) {
      c.first = c.last = replay;
      c.twice_one_in = 1;
      c.verbose = true;
    }
    if (!log && std::freopen("/dev/null", "w", stderr) == nullptr) throw std::runtime_error("the log cannot be silenced");
    std::optional<console_log> console;
    if (log) console.emplace();
    if (probes) return reaches_all_probes(std::cout) ? 0 : 1;
    const auto failed_seed = liveness              ? run_liveness_campaign(c, std::cout)
                             : backup              ? run_backup_campaign(c, std::cout)
                             : recovery            ? run_recovery_campaign(c, std::cout)
                             : is_system_of_shards ? run_shards_campaign(c, broken, std::cout)
                                                   : run_campaign(c, std::cout);
    if (c.verbose && !failed_seed) report_probes(std::cout);
    return failed_seed ? 1 : 0;
  } catch (const std::invalid_argument& e) {
    std::cout << "crema-sim: " << e.what() << '\n';
    return 2;
  }
}
