#include "app/drill/drills.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <iostream>

#include "app/drill/definition.hpp"
#include "app/drill/deployment.hpp"
#include "app/drill/report.hpp"
#include "app/drill/workload.hpp"
#include "base/process/process.hpp"

namespace crema::drill {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t cluster_size = 3;
constexpr int seconds_max = 600;
// About 100 requests per second. The cafeteria's original handled 89 during its rolling update.
constexpr int steady_customers = 100;
constexpr milliseconds steady_pause_max{2000};

// A phase lasts for its time, and then until it has shown its effect. So a slow machine makes a drill longer, but does not fail it.
bool run_phase(deployment& nodes, milliseconds time, const std::function<bool()>& has_effect) {
  nodes.wait_until(steady_clock::now() + time);
  return nodes.eventually(has_effect);
}

bool keep_accepting(deployment& nodes, const workload& load, milliseconds time) {
  const auto before = load.so_far().accepted;
  return run_phase(nodes, time, [&] { return load.so_far().accepted > before; });
}

void describe_overload(const std::string& partner, const definition::overload& overload) {
  const auto& slow = overload.settings.at("slow");
  print_line("Calls to " + partner + " take " + slow.at("minMs").dump() + " to " + slow.at("maxMs").dump() + " ms, at most " +
             overload.settings.at("bulkhead").at("maxConcurrent").dump() + " at a time (as in config/" + overload.config + ")");
}

void breaker(const definition& system, milliseconds time, report& out) {
  const auto& overload = system.breaker;
  describe_overload(system.partner, overload);
  deployment nodes(system.system, 1, {{system.partner, overload.settings}});
  workload load(nodes, system, workload::kind::partner_calls);
  const auto has_opened = [&] {
    return nodes.request("GET", "/actuator/circuitbreakers").at("circuitBreakers").at(system.partner).contains("opened");
  };
  for (const int customers : overload.customers) {
    const auto counted = load.run(customers, overload.pause_max, [&] {
      run_phase(nodes, time / std::ssize(overload.customers), [&] {
        return customers == 1 ? load.so_far().requests() > 0 : load.so_far().rejected > 0 && (!overload.opens_circuit || has_opened());
      });
    });
    out.add_row(std::to_string(customers) + (customers == 1 ? " customer" : " customers"), counted);
    if (customers == 1)
      out.check(counted.all_accepted(), "All requests of a single customer are accepted");
    else
      out.check(counted.rejected > 0, "Excess requests are rejected with 503");
  }
  if (overload.opens_circuit) out.check(has_opened(), "The circuit breaker of " + system.partner + " has opened");
  load.verify(out);
  if (overload.opens_circuit)
    out.add_note("Each time the circuit opens, it rejects all requests for " + overload.settings.at("bulkhead").at("openMs").dump() +
                 " ms.");
  out.add_note("The success rate follows from the configured limits and the customers' pauses. It is not a benchmark.");
}

// Figures for scaling out are known only of the cafeteria's original, so all systems use its limits and its load.
void scale(const definition& system, milliseconds time, report& out) {
  const auto overload = definition("cafeteria").breaker;
  describe_overload(system.partner, overload);
  std::vector<std::string> cores;
  for (const auto count : {std::size_t{1}, cluster_size}) {
    deployment nodes(system.system, count, {{system.partner, overload.settings}});
    workload load(nodes, system, workload::kind::partner_calls);
    const auto uses_all_shards = [&] { return load.shards_used(count) == count; };
    const auto cpu_before = nodes.cpu_time();
    const auto counted = load.run(overload.customers.back(), overload.pause_max, [&] { run_phase(nodes, time / 2, uses_all_shards); });
    cores.push_back(decimal((nodes.cpu_time() - cpu_before) / counted.duration, 2));
    out.add_row(count == 1 ? "1 node" : std::to_string(count) + " nodes and shards", counted);
    out.check(uses_all_shards(), "Every shard accepts requests");
    load.verify(out);
  }
  out.add_note("The limit here is the bulkhead of " + system.partner + ". Each shard has its own, and each node leads one shard.");
  out.add_note("An overloaded shard opens its circuit and rejects all requests, so the gain can exceed the number of shards.");
  out.add_note("A larger bulkhead on one node would also raise the limit. This drill does not measure CPU scaling:");
  out.add_note("the single node used " + cores.front() + " cores and the cluster " + cores.back() + ", of the " +
               std::to_string(process::available_cores()) + " that all nodes share.");
}

void rolling(const definition& system, milliseconds time, report& out) {
  deployment nodes(system.system, cluster_size);
  workload load(nodes, system, workload::kind::orders);
  const auto phase = time / static_cast<int>(cluster_size + 1);
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    keep_accepting(nodes, load, phase);
    for (std::size_t i = 0; i < cluster_size; ++i) {
      print_line("Restarting n" + std::to_string(i + 1) + " with SIGTERM");
      nodes.restart(i, SIGTERM);
      keep_accepting(nodes, load, phase);
    }
  });
  out.add_row(std::to_string(cluster_size) + " nodes restarted", counted);
  out.check(counted.all_accepted(), "All requests are accepted");
  load.verify(out);
  out.add_note("Requests went to the nodes whose readiness probe was UP. The customers' pauses limit the rate.");
}

json context_status(const deployment& nodes, const std::string& context) {
  for (const auto& status : nodes.request("GET", "/actuator/contexts"))
    if (status.value("name", "") == context) return status;
  throw std::logic_error("definitions.json names the context " + context + ", which does not exist");
}

void set_running(deployment& nodes, const std::string& context, bool running) {
  print_line((running ? "Starting the context " : "Stopping the context ") + context);
  nodes.request("POST", "/actuator/contexts/" + context + (running ? "/start" : "/stop"), json::object());
  const std::string wanted = running ? "running" : "stopped";
  if (!nodes.eventually([&] { return context_status(nodes, context).value("state", "") == wanted; }))
    throw std::runtime_error("the context " + context + " is still not " + wanted);
}

tally measure_stopped(deployment& nodes, workload& load, const std::string& context, milliseconds time, report& out) {
  set_running(nodes, context, false);
  const auto counted =
      load.run(steady_customers, steady_pause_max, [&] { run_phase(nodes, time, [&] { return load.so_far().requests() > 0; }); });
  out.add_row(context + " stopped", counted);
  return counted;
}

void partner_down(const definition& system, milliseconds phase, report& out) {
  const auto& partner = system.stopped_partner;
  deployment nodes(system.system, 1);
  workload load(nodes, system, workload::kind::partner_calls);
  const auto stopped = measure_stopped(nodes, load, partner, phase, out);
  out.check(stopped.accepted == 0 && stopped.rejected > 0, "Requests are rejected, because they call " + partner + " synchronously");
  set_running(nodes, partner, true);
  const auto started = load.run(steady_customers, steady_pause_max, [&] { keep_accepting(nodes, load, phase); });
  out.add_row(partner + " started again", started);
  out.check(started.accepted > 0, "Requests are accepted again");
  if (started.rejected > 0) out.add_note("A circuit breaker that opens during an outage rejects requests for some seconds after it.");
  load.verify(out);
}

void receiver_down(const definition& system, milliseconds phase, report& out) {
  deployment nodes(system.system, 1);
  workload load(nodes, system, workload::kind::orders);
  const auto waiting = [&] { return context_status(nodes, system.later).at("outbox").get<std::size_t>(); };
  const auto stopped = measure_stopped(nodes, load, system.later, phase, out);
  out.check(stopped.all_accepted(), "All requests are accepted, because " + system.later + " works asynchronously");
  const bool queued = nodes.eventually([&] { return waiting() >= stopped.accepted; });
  out.check(queued, "Their messages wait in the outbox (" + std::to_string(waiting()) + ")");
  set_running(nodes, system.later, true);
  out.check(nodes.eventually([&] { return waiting() == 0; }), "All messages are delivered");
  load.verify(out);
}

void down(const definition& system, milliseconds time, report& out) {
  partner_down(system, time / 3, out);
  receiver_down(system, time / 3, out);
}

void zombie(const definition& system, milliseconds time, report& out) {
  deployment nodes(system.system, 1);
  workload load(nodes, system, workload::kind::orders);
  const auto probes_return = [&](unsigned healthy, unsigned liveness) {
    return nodes.send("GET", "/isHealthy").status == healthy && nodes.send("GET", "/actuator/health/liveness").status == liveness;
  };
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    print_line("Sending GET /makeZombie");
    nodes.request("GET", "/makeZombie");
    out.check(keep_accepting(nodes, load, time / 2), "The zombie still accepts requests");
    out.check(probes_return(500, 503), "/isHealthy returns 500, and liveness is DOWN");
    print_line("Restarting the node with SIGKILL");
    const auto killed_at = steady_clock::now();
    nodes.restart(0, SIGKILL);
    out.add_note("The only node was ready " + decimal(elapsed(steady_clock::now() - killed_at).count(), 1) +
                 " s after SIGKILL. Requests fail while it is down.");
    out.check(probes_return(200, 200), "/isHealthy returns 200, and liveness is UP");
    out.check(keep_accepting(nodes, load, time / 2), "Requests are accepted again");
  });
  out.add_row("1 node restarted", counted);
  load.verify(out);
}

struct experiment {
  std::string_view name;
  int default_seconds;
  void (*run)(const definition&, milliseconds, report&);
};
constexpr experiment experiments[] = {
    {"breaker", 20, breaker}, {"scale", 24, scale}, {"rolling", 8, rolling}, {"down", 9, down}, {"zombie", 8, zombie}};

int run_drill(const std::string& name, const std::string& system_name, const std::string& seconds_text) {
  const auto& chosen = *std::ranges::find(experiments, std::string_view(name), &experiment::name);
  int seconds = seconds_text.empty() ? chosen.default_seconds : 0;
  const auto* const end = seconds_text.data() + seconds_text.size();
  if (std::from_chars(seconds_text.data(), end, seconds).ptr != end || seconds < 1 || seconds > seconds_max) {
    std::cerr << "crema: --seconds " << seconds_text << ": must be a whole number from 1 to " << seconds_max << '\n';
    return 2;
  }
  process::raise_descriptor_limit();
  const definition system(system_name);
  report out;
  chosen.run(system, std::chrono::seconds(seconds), out);
  out.print(system.original.value(name, json::array()));
  return out.passed() ? 0 : 1;
}

constexpr const char* help_footer = R"(Drills:
  breaker   Overload a slow context. Its bulkhead or circuit breaker rejects requests.
  scale     Overload a slow context on one node, then on three nodes with three shards.
  rolling   Restart the three nodes of a cluster under load, one at a time.
  down      Stop a context that is called synchronously, then one that works asynchronously.
  zombie    Make the liveness probe fail, then kill and restart the node.

The example systems reimplement projects that were built with Spring and Kafka: the originals.
A drill starts its own nodes and customers, and prints its results next to the original's.
The nodes use free loopback ports and a directory in TMPDIR, and ignore CREMA_ variables.
The nodes and the directory are removed at the end, also after Ctrl-C or kill.
Exit code 1: a check failed, or the drill could not run.
Examples:
  crema drill breaker
  crema drill down hotel
  crema drill rolling --seconds 60)";

}  // namespace

}  // namespace crema::drill

crema::program_command crema::drill_command() {
  std::vector<std::string> names;
  for (const auto& e : drill::experiments) names.emplace_back(e.name);
  return {"drill",
          "Run a failure or load experiment on temporary nodes",
          {{.name = "DRILL", .help = "The experiment", .choices = names},
           {.name = "SYSTEM", .help = "The example system", .default_value = "cafeteria", .choices = drill::defined_systems()},
           {.name = "--seconds", .help = "Minimum duration of the load; by default 8 to 24, depending on the drill", .default_value = ""}},
          [](const std::vector<std::string>& values) { return drill::run_drill(values[0], values[1], values[2]); },
          drill::help_footer};
}
