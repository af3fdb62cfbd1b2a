// crema-sim: the simulator's command line. Exit codes: 0 success, 1 a run failed, 2 usage error.
#include <CLI/CLI.hpp>
#include <charconv>
#include <cstdio>
#include <iostream>
#include <optional>

#include "core/base/telemetry/log.hpp"
#include "tests/sim/campaign.hpp"
#include "tests/sim/shards.hpp"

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
  crema-sim --nodes 3 --shards 3 --unplaced       the five systems, with chains that cross nodes
  crema-sim --microservices                       the five systems, split at random; also with --shards and --payments
  crema-sim --microservices --nodes 3             each microservice on nodes of its own: random faults, then each is killed in turn
  crema-sim --liveness --seeds 84 --verbose       what still works while nodes are down, deaf, slow or cut off
  crema-sim --backup --seeds 50                   restores of a continuous backup, after maintenance and with a store that fails
  crema-sim --payments                            orders that are paid at providers that lie; also with --nodes and --shards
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

void check_combination(const campaign& c, const std::string& canary_name) {
  const bool is_system_of_shards = c.runs_system_of_shards();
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
  bool log = false;
  std::vector<std::string> systems{"cafe"};
  for (const auto& s : all_workloads()) systems.emplace_back(s.system);
  auto canaries = canary_names();
  for (const auto& [name, rule] : shards_canaries) canaries.push_back(name);
  app.add_option("--system", c.system, "One system; without it the seeds take them in turn")->check(CLI::IsMember(systems));
  app.add_option("--seeds", seeds, "How many (N), or which (A-B); 1000 by default");
  app.add_option("--minutes", c.minutes, "Go on with further seeds until so many minutes are over")->check(CLI::Range(0, 100000));
  app.add_option("--replay", replay, "One seed, run twice")->excludes("--seeds", "--minutes");
  app.add_option("--faults", faults, "These faults instead of those that the seed draws; 'none' for none");
  app.add_option("--canary", broken, "Break a rule on purpose")->check(CLI::IsMember(canaries));
  app.add_flag("--on-files", c.on_files, "All runs on the store that nodes ship with, log and LMDB, on files that fail; else one in seven");
  app.add_option("--nodes", c.nodes, "All runs on clusters of so many nodes, with links that fail; 1 by default")
      ->check(CLI::IsMember({1, 3, 5}));
  app.add_flag("--payments", c.payments, "The café, with a fake Stripe or Toss that lies");
  app.add_option("--shards", c.shards, "So many shards: with --payments or --unplaced; else of a system whose every step crosses them")
      ->check(CLI::Range(2, 16));
  app.add_flag("--unplaced", c.unplaced, "Ignore the systems' placements, so that their chains, views and books cross shards")
      ->needs("--shards");
  app.add_flag("--microservices", c.microservices, "Split the systems at random. With --nodes, each microservice is killed in turn")
      ->excludes("--on-files", "--canary");
  app.add_flag("--liveness", c.liveness, "Clusters under one lasting trouble each: what has a majority must go on")
      ->excludes("--system", "--faults", "--canary", "--on-files", "--nodes", "--payments", "--shards");
  app.add_flag("--backup", c.backup, "Clusters with a continuous backup, which must restore what health has reported")
      ->excludes("--system", "--faults", "--canary", "--on-files", "--nodes", "--payments", "--shards", "--liveness");
  app.add_flag("--verbose", c.verbose, "A line for each run");
  app.add_flag("--journal", c.journal, "A line for each record of each run");
  app.add_flag("--log", log, "What the nodes log, too (standard error)");
  app.footer(footer());
  CLI11_PARSE(app, argc, argv);
  try {
    if (!seeds.empty()) take_seeds(c, seeds);
    if (!faults.empty()) c.faults = parse_faults(faults);
    c.broken = find_canary(broken);
    if (c.broken && is_of_services(*c.broken)) c.payments = true;
    check_combination(c, broken);
    if (shards_canaries.contains(broken)) c.broken_in_shards = broken;
    if (replay > 0) {
      c.first = c.last = replay;
      c.twice_one_in = 1;
      c.verbose = true;
    }
    if (!log && std::freopen("/dev/null", "w", stderr) == nullptr) throw std::runtime_error("the log cannot be silenced");
    std::optional<console_log> console;
    if (log) console.emplace();
    return run_campaign(c, std::cout) ? 1 : 0;
  } catch (const std::invalid_argument& e) {
    std::cout << "crema-sim: " << e.what() << '\n';
    return 2;
  }
}
