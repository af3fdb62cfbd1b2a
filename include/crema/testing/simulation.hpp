// Runs a system under random commands, schedules and faults, in virtual time. The commands are generated from the declaration.
//
//   simulation(tickets).invariant("no seat is sold twice", [](const system_data& end) { … }).run();
//   simulation(tickets).nodes(3).seeds(10).run();
//   simulation(tickets).microservices().run();
//
// One seed is one run: eight clients send HTTP requests while actors are killed, disks fail, clocks jump and peer connections are cut. Then
// the faults end, all timers fire, and the run is checked: the runtime's guarantees, the system's books, and the invariants.
// docs/testing.md lists the checks. The same seed gives the same run. Only one simulation can run in a process at a time.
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

#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>
#include <crema/testing/fake_services.hpp>
#include <crema/testing/system_data.hpp>

namespace crema::testing {

/// The outcomes of the requests for one command, over all seeds. The others got no answer, or an error that a fault caused.
struct command_count {
  std::uint64_t sent = 0, accepted = 0, rejected = 0;
  std::string most_common_rejection;  ///< the most frequent one; "not found" or "stale" only if there was no other
};

struct simulation_report {
  std::uint64_t runs = 0, faults = 0;
  std::size_t nodes = 1;
  bool is_split = false;                             ///< see simulation::microservices()
  std::map<shard_id, std::uint64_t> runs_by_shards;  ///< by the number of shards
  /// By "asker -> partner": the asks that went to another shard. A placement that keeps both together would save each two commits.
  std::map<std::string, std::uint64_t> cross_shard_asks;
  /// By "context: command": the asks that waited for a pending step of another chain. If the command declared `overlaps`, they would not.
  std::map<std::string, std::uint64_t> conflicts;
  std::map<std::string, command_count> commands;   ///< by the command's name; each that has an HTTP verb or an action
  std::vector<std::string> events_never_recorded;  ///< rules that no run has reached
  std::map<std::string, std::uint64_t> cases;      ///< counts of the cases that external services saw: "response lost", "paid late"
  std::vector<std::string> violations;             ///< one sentence for each check that failed; empty if the simulation passed
  std::uint64_t seed = 0;                          ///< the seed that failed; 0 if none did
  std::string replay;                              ///< its smallest run that still fails, for replay() or CREMA_REPLAY
  std::vector<std::string> limits;                 ///< the limits and settings that the seed chose, where they are not the defaults
  std::vector<std::string> requests;               ///< the commands of that run, each with its answer
  std::vector<std::string> events;                 ///< that run's events
  std::vector<std::string> services;               ///< that run's traffic with external services

  bool passed() const noexcept { return violations.empty(); }
};

/// Formats the report as readable text.
std::string to_string(const simulation_report& report);

class simulation {
 public:
  /// `declare` is called for each node of each run.
  explicit simulation(std::function<system_declaration()> declare);
  ~simulation();

  /// Runs the seeds 1 to `count`; 50 by default.
  simulation& seeds(std::uint64_t count);
  /// 1 (the default), 3 or 5. Every second seed has three shards, and the others one. Each node has a replica of each.
  simulation& nodes(std::size_t count);
  /// Each seed splits the system into random microservices. Before its run with faults, it sends the same commands to that split and to one
  /// process, with the same times and outages. Their responses, events and rows must agree, but for the numbers.
  simulation& microservices();
  /// Runs only the run that a failure has printed. It is the same run as long as the declaration and Crema's version are the same.
  simulation& replay(std::string run);

  /// Each run first imports this file of JSON lines, as `crema import` does. The nodes crash meanwhile, and each line must take effect
  /// exactly once. Then the clients begin, and know the imported aggregates. Keep the file small, because every run imports it.
  simulation& starts_from(const std::string& file);

  /// Each seed takes one of these values for one of the system's own settings. Other settings have their defaults.
  simulation& setting(std::string name, std::initializer_list<setting_value> one_of);
  /// The currency of the money in generated commands. By default, each field's example decides.
  simulation& currency(std::string code);
  /// Every field with this name takes one of these JSON values, in place of generated ones: values("coupon", {R"("SPRING")", "null"}).
  simulation& values(std::string field_name, std::initializer_list<std::string_view> json_values);
  /// After the faults, virtual time passes until no timer is left, or for this long: 400 days by default. Shorten it for a system whose
  /// timers set further timers without end.
  simulation& runs_timers_for(std::chrono::milliseconds limit);

  /// Simulates an external service that the system declares. Each run in which the settings use the service makes a new fake.
  simulation& service(std::string name, std::function<std::unique_ptr<fake_service>(service_environment&)> make);
  template <class Fake>
  simulation& service(std::string name) {
    return service(std::move(name), [](service_environment& world) { return std::make_unique<Fake>(world); });
  }
  /// Simulates the services of a module, such as payments::fake_providers(). service(), setting() and currency() take precedence.
  simulation& services(fake_services of_module);

  /// Checked at the end of each run. `check` throws if the invariant does not hold, for example by expect().
  simulation& invariant(std::string name, std::function<void(const system_data&)> check);
  /// The simulation fails if a command was accepted in none of its runs, as its rule is then untested. This exempts a command.
  template <record Command>
  simulation& may_never_accept() {
    return may_never_accept(type_of<Command>());
  }

  /// Prints the report to standard output if the simulation passes. Otherwise throws a failure whose message is the report.
  simulation_report run(call_site where = call_site()) const;
  /// Prints nothing, and throws only for a mistake in the calls above, such as an unknown setting or field.
  simulation_report try_run() const;

 private:
  simulation& may_never_accept(const record_type& command);

  struct plan;
  std::unique_ptr<plan> plan_;
};

}  // namespace crema::testing
