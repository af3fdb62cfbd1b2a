// Deterministic simulation: runs a system in virtual time with random commands, random scheduling and injected faults. The commands are
// generated from the system's declaration.
//
//   simulation(tickets).final_check("no seat is sold twice", [](const system_data& end) { … }).run();
//   simulation(tickets).nodes(3).seeds(10).run();
//   simulation(tickets).microservices().run();
//
// Each seed gives one run, and the same seed always gives the same run. In a run, eight clients send HTTP requests while actors are killed,
// disks fail, clocks jump and connections between nodes are cut. Then the faults end, and all timers fire. Finally, the simulation checks
// the runtime's guarantees, the system's invariants and your final checks; simulate.md has the list. Only one simulation can run in a
// process at a time.
//
// Two environment variables take precedence over the code: CREMA_SEEDS=1-5000 chooses the seeds, and CREMA_REPLAY repeats one run.
// With CREMA_LOG=1, a repeated run also prints the warnings and errors of its nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <crema/bounded_duration.hpp>
#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>
#include <crema/testing/fake_services.hpp>
#include <crema/testing/system_data.hpp>

namespace crema::testing {

/// The outcomes of the requests with one type of command, over all seeds. Requests that are neither accepted nor rejected got no response,
/// or got an error that an injected fault caused.
struct command_count {
  std::uint64_t sent = 0, accepted = 0, rejected = 0;
  std::string most_common_rejection;  ///< the most frequent rejection; "not found" and "stale" count only if there was no other
};

struct simulation_report {
  std::uint64_t runs = 0, faults = 0;
  std::size_t nodes = 1;
  bool is_split = false;                             ///< see simulation::microservices()
  std::map<shard_id, std::uint64_t> runs_by_shards;  ///< the number of runs, by the number of shards that they had
  /// The number of asks that went to another shard. The keys have the form "asking context -> participant". Storing both aggregates in one
  /// shard (see context_builder::colocated_with) would save two commits for each of these asks.
  std::map<std::string, std::uint64_t> cross_shard_asks;
  /// The number of asks that had to wait for an uncommitted step (intent) of another transaction. The keys have the form "context:
  /// command". These asks would not wait if the command were declared with context_builder::overlaps.
  std::map<std::string, std::uint64_t> conflicts;
  std::map<std::string, command_count> commands;   ///< by command name, for each command that has an HTTP operation
  std::vector<std::string> events_never_recorded;  ///< the event types that no run recorded, so their rules are untested
  std::map<std::string, std::uint64_t> cases;      ///< how often external services saw each scenario, such as "response lost"
  std::vector<std::string> violations;             ///< one sentence for each check that failed; empty if the simulation passed
  std::uint64_t seed = 0;                          ///< the seed that failed, or 0 if all seeds passed
  std::string replay;                              ///< the smallest run of that seed that still fails; pass it to replay() or CREMA_REPLAY
  std::vector<std::string> limits;                 ///< the limits and settings that the failed seed changed from their defaults
  std::vector<std::string> requests;               ///< the commands of the failed run, each with its response
  std::vector<std::string> events;                 ///< the events of the failed run
  std::vector<std::string> services;               ///< the traffic of the failed run with external services

  bool passed() const noexcept { return violations.empty(); }
};

/// Formats the report as readable text.
std::string to_string(const simulation_report& report);

class simulation {
 public:
  /// `declare` is called for each node of each run.
  explicit simulation(std::function<system_declaration()> declare);
  ~simulation();

  /// Runs the seeds from 1 to `count`. The default is 50.
  simulation& seeds(std::uint64_t count);
  /// Sets the number of nodes: 1 (the default), 3 or 5. Every second seed uses three shards, and the other seeds use one shard. Each node
  /// has a replica of every shard.
  simulation& nodes(std::size_t count);
  /// Tests the system split into microservices, with a random split for each seed. Each seed first sends the same commands, with the same
  /// timing and outages, to the split system and to an unsplit system. Their responses, events and rows must be equal, except for ids. The
  /// normal run with faults follows.
  simulation& microservices();
  /// Repeats only the run whose description a failed simulation has printed. The run is identical as long as the declaration and the
  /// version of Crema have not changed.
  simulation& replay(std::string run);

  /// Makes each run begin by importing this file of JSON lines, as `crema import` does. The nodes crash during the import, and the
  /// simulation checks that each line takes effect exactly once. The clients start afterwards, and also send commands to the imported
  /// aggregates. Keep the file small, because every run imports it.
  simulation& starts_from(const std::string& file);

  /// Makes each seed choose one of these values for a setting that the system declares. The other settings keep their defaults.
  simulation& setting(std::string name, std::initializer_list<setting_value> one_of);
  /// Sets the currency of money in generated commands. By default, each field uses the currency of its example.
  simulation& currency(std::string code);
  /// Makes every field with this name use one of these JSON values instead of generated values: values("coupon", {R"("SPRING")", "null"}).
  simulation& values(std::string field_name, std::initializer_list<std::string_view> json_values);
  /// Limits the virtual time that passes after the faults, while the remaining timers fire. The default is 400 days. Shorten it for a
  /// system whose timers keep setting new timers.
  simulation& runs_timers_for(crema::detail::bounded_duration limit);

  /// Simulates an external service that the system declares. `make` creates a new fake for each run whose settings use the service.
  simulation& service(std::string name, std::function<std::unique_ptr<fake_service>(service_environment&)> make);
  template <class Fake>
  simulation& service(std::string name) {
    return service(std::move(name), [](service_environment& world) { return std::make_unique<Fake>(world); });
  }
  /// Simulates the external services of a module, such as payments::fake_providers(). Calls of service(), setting() and currency() override
  /// what the module provides.
  simulation& services(fake_services of_module);

  /// Adds a check that runs at the end of each run. `check` reports a violation by throwing, for example with expect().
  simulation& final_check(std::string name, std::function<void(const system_data&)> check);
  /// Exempts a command from the coverage check. By default, the simulation fails if a command was not accepted in any run, because its rule
  /// is then untested.
  template <record Command>
  simulation& may_never_accept() {
    return may_never_accept(type_of<Command>());
  }

  /// Runs the simulation. If it passes, prints the report to standard output. Otherwise throws a `failure` whose message is the report.
  simulation_report run(call_site where = call_site()) const;
  /// Like run(), but prints nothing, and returns the report even if the simulation fails. Throws only if the simulation is configured
  /// incorrectly, for example with an unknown setting or field.
  simulation_report try_run() const;

 private:
  simulation& may_never_accept(const record_type& command);

  struct plan;
  std::unique_ptr<plan> plan_;
};

}  // namespace crema::testing
