#include "app/drill/drills.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <sstream>

#include "app/drill/definition.hpp"
#include "app/drill/deployment.hpp"
#include "app/drill/report.hpp"
#include "app/drill/supervision.hpp"
#include "app/drill/workload.hpp"
#include "core/base/process/process.hpp"

namespace crema::drill {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t cluster_size = 3;
constexpr int seconds_max = 600;
// A step timeout that no drill reaches. The drill `breaker` makes a handler hang, and the node must not abandon that handler before the
// drill clears the fault.
constexpr int long_step_timeout_ms = 1000 * seconds_max;
// A steady load of about 100 requests per second. For comparison, the Spring project that the cafeteria example reimplements handled 89 per
// second during its rolling update.
constexpr int steady_customers = 100;
constexpr milliseconds steady_pause_max{2000};
// Success rates are compared only after this many requests, so that chance changes the result by a few percent at most.
constexpr std::size_t sample_requests_min = 200;

// Waits for `time`, and then until `has_effect` returns true. So a slow machine makes a drill longer, but does not make it fail.
bool run_phase(deployment& nodes, milliseconds time, const std::function<bool()>& has_effect) {
  nodes.wait_until(steady_clock::now() + time);
  return nodes.eventually(has_effect);
}

bool keep_accepting(deployment& nodes, const workload& load, milliseconds time) {
  const auto before = load.current_tally().accepted;
  return run_phase(nodes, time, [&] { return load.current_tally().accepted > before; });
}

void describe_overload(const std::string& participant, const definition::overload& overload) {
  const auto& slow = overload.settings.at("slow");
  print_line("Calls to " + participant + " take " + slow.at("minMs").dump() + " to " + slow.at("maxMs").dump() + " ms, at most " +
             overload.settings.at("bulkhead").at("maxConcurrent").dump() + " at a time (as in config/" + overload.config + ")");
}

json circuit_of(const deployment& nodes, const std::string& context) {
  return nodes.request("GET", "/actuator/circuitbreakers").at("circuitBreakers").at(context);
}

bool has_opened(const deployment& nodes, const std::string& context) { return circuit_of(nodes, context).contains("opened"); }

// The calls per second that the participant completes while all its slots are busy.
double capacity_per_s(const definition::overload& overload) {
  const auto& slow = overload.settings.at("slow");
  const auto mean_call_ms = (slow.at("minMs").get<double>() + slow.at("maxMs").get<double>()) / 2;
  return 1000 * overload.settings.at("bulkhead").at("maxConcurrent").get<double>() / mean_call_ms;
}

std::string share_of_capacity(const std::string& participant, const definition::overload& overload, const tally& counted) {
  const auto capacity = capacity_per_s(overload);
  return decimal(100 * counted.accepted_per_second() / capacity, 0) + " % of the capacity of " + participant + ": " +
         decimal(counted.accepted_per_second(), 1) + " of " + decimal(capacity, 1) + " requests per second";
}

// Requests arrive at random times, so even a healthy node leaves some slots idle. The check therefore asks for only two thirds of the
// capacity.
void check_capacity(const std::string& participant, const definition::overload& overload, const tally& counted, report& out) {
  out.check(counted.accepted_per_second() >= capacity_per_s(overload) * 2 / 3,
            "The node uses at least two thirds of its capacity (" + share_of_capacity(participant, overload, counted) + ")");
}

void describe_load(const definition::overload& overload, report& out) {
  out.add_note("The success rate depends on the load. These customers pause for up to " + std::to_string(overload.pause_max.count()) +
               " ms, and their orders are spread over many keys.");
  if (!overload.original_load.empty())
    out.add_note("The original's load was `" + overload.original_load + "`, which repeats one order without a pause.");
  out.add_note(
      "Without pauses, a rejected customer sends again at once. The success rate is then far lower, but the capacity is the same.");
}

void overload_participant(deployment& nodes, workload& load, const definition& system, milliseconds time, report& out) {
  const auto& overload = system.breaker;
  const bool is_compared = system.original.contains(json::json_pointer("/breaker/0/percent"));
  for (const int customers : overload.customers) {
    const auto has_effect = [&] {
      const auto current_tally = load.current_tally();
      if (customers == 1) return current_tally.requests() > 0;
      if (is_compared && current_tally.requests() < sample_requests_min) return false;
      return current_tally.rejected > 0 && (overload.times_out ? has_opened(nodes, system.participant) : current_tally.accepted > 0);
    };
    const auto counted =
        load.run(customers, overload.pause_max, [&] { run_phase(nodes, time / std::ssize(overload.customers), has_effect); });
    const auto label = std::to_string(customers) + (customers == 1 ? " customer" : " customers");
    out.add_row(label, counted);
    out.add_note("Accepted from " + label + ": " + share_of_capacity(system.participant, overload, counted) + ".");
    if (customers == 1) {
      out.check(counted.all_accepted(), "All requests of a single customer are accepted");
      continue;
    }
    out.check(counted.rejected > 0, "Excess requests are rejected with 503");
    if (is_compared) check_capacity(system.participant, overload, counted, out);
  }
}

void hang_participant(deployment& nodes, workload& load, const definition& system, milliseconds phase, report& out) {
  const auto& participant = system.participant;
  const auto measure = [&](const std::string& label, const std::function<bool()>& has_effect, const std::string& expectation) {
    out.add_row(label, load.run(system.breaker.customers.back(), system.breaker.pause_max, [&] {
      out.check(nodes.eventually(has_effect), expectation);
      nodes.wait_until(steady_clock::now() + phase);
    }));
  };
  print_line("Injecting a fault: " + participant + " hangs");
  nodes.request("POST", "/actuator/faults", {{"target", participant}, {"kind", "hang"}});
  measure(
      participant + " hangs", [&] { return circuit_of(nodes, participant).at("state") == "OPEN"; },
      "The circuit opens, because calls to " + participant + " time out");
  print_line("Clearing the fault");
  nodes.request("DELETE", "/actuator/faults");
  measure(
      participant + " works again",
      [&] { return circuit_of(nodes, participant).at("state") == "CLOSED" && load.current_tally().accepted > 0; },
      "The circuit closes, and requests are accepted again");
}

void breaker(const definition& system, milliseconds time, report& out) {
  const auto& participant = system.participant;
  describe_overload(participant, system.breaker);
  deployment nodes(system.system, 1, {{participant, system.breaker.settings}, {"runtime", {{"stepTimeoutMs", long_step_timeout_ms}}}});
  workload load(nodes, system, workload::kind::participant_calls);
  if (system.breaker.times_out) {
    overload_participant(nodes, load, system, time, out);
    out.check(has_opened(nodes, participant), "The circuit opens, because calls to " + participant + " time out");
  } else {
    overload_participant(nodes, load, system, time * 4 / 5, out);
    out.check(!has_opened(nodes, participant), "The circuit stays closed, because " + participant + " is only busy");
    hang_participant(nodes, load, system, time / 10, out);
  }
  load.verify(out);
  describe_load(system.breaker, out);
  out.add_note("Each time the circuit opens, it rejects all requests for " +
               circuit_of(nodes, participant).at("limits").at("openMs").dump() + " ms.");
}

json microservice_status(const json& cluster, const std::string& name) {
  for (const auto& status : cluster.at("microservices"))
    if (status.at("name") == name) return status;
  throw std::logic_error("definitions.json names the context " + name + ", which is no microservice");
}

bool is_spread_over_nodes(const deployment& nodes, const std::string& microservice) {
  const auto cluster = nodes.request("GET", "/actuator/cluster"), status = microservice_status(cluster, microservice);
  std::set<json> leaders;
  for (const auto& shard : status.at("shards")) leaders.insert(cluster.at("shards").at(shard.get<std::size_t>()).at("leader"));
  return leaders == status.at("nodes").get<std::set<json>>() && leaders.size() == cluster_size;
}

// Returns whether the current leader of each shard has executed a call. Calls to earlier leaders do not count, because a new leader's
// counters start at zero.
bool is_called_in_every_shard(const deployment& nodes, const std::string& context) {
  const auto status = microservice_status(nodes.request("GET", "/actuator/cluster"), context);
  return std::ranges::all_of(status.at("shards"), [&](const json& shard) {
    const auto circuits = nodes.request("GET", "/actuator/circuitbreakers?shard=" + shard.dump());
    return circuits.at("circuitBreakers").at(context).at("total").at("passed") > 0;
  });
}

tally measure_overload(deployment& nodes, workload& load, const definition::overload& overload, milliseconds time) {
  return load.run(overload.customers.back(), overload.pause_max,
                  [&] { run_phase(nodes, time, [&] { return load.current_tally().requests() >= sample_requests_min; }); });
}

std::string name_of_added(const std::string& microservice, std::size_t number) { return microservice + "-" + std::to_string(number); }

void scale_out(deployment& nodes, const std::string& microservice, report& out) {
  for (std::size_t i = 2; i <= cluster_size; ++i) {
    print_line("Adding the node " + name_of_added(microservice, i) + " to the microservice " + microservice);
    nodes.add_node(name_of_added(microservice, i), microservice);
  }
  out.check(nodes.eventually([&] { return is_spread_over_nodes(nodes, microservice); }),
            "Each of the " + std::to_string(cluster_size) + " nodes of " + microservice + " leads one of its shards");
}

// Overloads a microservice, and then adds nodes to it. Of the projects that the examples reimplement, only the cafeteria has published
// figures for scaling out, so this drill uses the cafeteria's limits and load for every system.
void scale_under_overload(const definition& system, milliseconds time, report& out) {
  const auto overload = definition("cafeteria").breaker;
  const auto& participant = system.participant;
  const auto count = std::to_string(cluster_size);
  describe_overload(participant, overload);
  deployment nodes(system, {{participant, overload.settings}, {"cluster", {{"shards", cluster_size}}}});
  workload load(nodes, system, workload::kind::participant_calls);
  const auto one_node = measure_overload(nodes, load, overload, time / 2);
  out.add_row("1 node", one_node);
  // Check that the single node already works at its full capacity. Otherwise a higher throughput with more nodes would prove nothing.
  out.check(!has_opened(nodes, participant), "The circuit of the single node stays closed");
  check_capacity(participant, overload, one_node, out);
  out.add_row("while nodes join", load.run(overload.customers.back(), overload.pause_max, [&] { scale_out(nodes, participant, out); }));
  const auto cpu_before = nodes.cpu_time();
  const auto scaled = measure_overload(nodes, load, overload, time / 2);
  const auto cores = decimal((nodes.cpu_time() - cpu_before) / scaled.duration, 2);
  out.add_row(count + " nodes", scaled);
  out.check(is_called_in_every_shard(nodes, participant), "Every shard of " + participant + " executes calls");
  out.check(scaled.accepted_percent() > one_node.accepted_percent(), count + " nodes accept a larger share than the single node");
  load.verify(out);
  out.add_note("The rows count the nodes of " + participant + ". Each other microservice has one node throughout.");
  out.add_note("Only one node executes the commands of each shard, so this drill sets cluster.shards to " + count + ".");
  out.add_note("The limit here is the bulkhead of " + participant + ". Each node has its own bulkhead.");
  out.add_note(count + " nodes have more capacity than these customers need, so the gain is less than the number of nodes.");
  out.add_note("This drill does not measure CPU scaling: with " + count + " nodes, all processes together used " + cores + " of the " +
               std::to_string(process::available_cores()) + " cores that they share.");
}

void grow_and_shrink(const definition& system, milliseconds time, report& out) {
  // The cluster removes a node that has been unreachable for this long. The time is long, so that an added node can leave the cluster only
  // through its own orderly stop, and never through this timeout.
  constexpr int remove_after_ms = 1000 * seconds_max;
  const auto& participant = system.participant;
  print_line("A new deployment follows, in which " + participant + " is not slow");
  deployment nodes(system, {{"cluster", {{"shards", cluster_size}, {"removeAfterMs", remove_after_ms}}}});
  workload load(nodes, system, workload::kind::participant_calls);
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    keep_accepting(nodes, load, time / 4);
    scale_out(nodes, participant, out);
    for (auto i = cluster_size; i > 1; --i) {
      keep_accepting(nodes, load, time / 4);
      print_line("Stopping the node " + name_of_added(participant, i) + " with SIGTERM");
      nodes.remove_node(name_of_added(participant, i));
    }
    const auto has_one_node = [&] {
      return microservice_status(nodes.request("GET", "/actuator/cluster"), participant).at("nodes").size() == 1;
    };
    out.check(nodes.eventually(has_one_node) && keep_accepting(nodes, load, time / 4),
              participant + " keeps serving with only its first node");
  });
  out.add_row("to " + std::to_string(cluster_size) + " nodes and back", counted);
  out.check(counted.all_accepted(), "All requests are accepted");
  load.verify(out);
}

void scale(const definition& system, milliseconds time, report& out) {
  scale_under_overload(system, time * 3 / 4, out);
  grow_and_shrink(system, time / 4, out);
}

void restart_cluster(const definition& system, milliseconds time, report& out) {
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

void redeploy_microservices(const definition& system, milliseconds time, report& out) {
  deployment nodes(system);
  workload load(nodes, system, workload::kind::orders);
  const auto phase = time / static_cast<int>(system.contexts.size() + 1);
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    keep_accepting(nodes, load, phase);
    for (const auto& name : system.contexts) {
      print_line("Restarting the only node of " + name + " with SIGTERM");
      nodes.restart(name, SIGTERM);
      keep_accepting(nodes, load, phase);
    }
  });
  out.add_row(std::to_string(system.contexts.size()) + " services restarted", counted);
  out.check(counted.all_accepted(), "All requests are accepted, because they wait for a microservice that restarts");
  load.verify(out);
}

void rolling(const definition& system, milliseconds time, report& out) {
  restart_cluster(system, time / 2, out);
  redeploy_microservices(system, time / 2, out);
}

json context_status(const deployment& nodes, const std::string& context) {
  for (const auto& status : nodes.request("GET", "/actuator/contexts"))
    if (status.value("name", "") == context) return status;
  throw std::logic_error("definitions.json names the context " + context + ", which does not exist");
}

bool reports_as_down(const deployment& nodes, const std::vector<std::string>& expected) {
  const auto cluster = nodes.request("GET", "/actuator/cluster");
  std::vector<std::string> names;
  for (const auto& status : cluster.at("microservices"))
    if (status.at("status") != "UP") names.push_back(status.at("name"));
  return names == expected;
}

void kill_microservice(deployment& nodes, const std::string& name, report& out) {
  print_line("Killing the process of " + name + " with SIGKILL");
  nodes.kill(name);
  out.check(nodes.eventually([&] { return reports_as_down(nodes, {name}); }), "The gateway reports " + name + " as down, and no other");
}

void start_microservice(deployment& nodes, const std::string& name, report& out) {
  print_line("Starting the process of " + name + " again");
  nodes.start(name);
  out.check(nodes.eventually([&] { return reports_as_down(nodes, {}); }), "All microservices are up");
}

void participant_down(const definition& system, milliseconds phase, report& out) {
  const auto& participant = system.stopped_participant;
  deployment nodes(system);
  workload load(nodes, system, workload::kind::participant_calls);
  kill_microservice(nodes, participant, out);
  const auto killed =
      load.run(steady_customers, steady_pause_max, [&] { run_phase(nodes, phase, [&] { return load.current_tally().rejected > 0; }); });
  out.add_row(participant + " killed", killed);
  out.check(killed.accepted == 0 && killed.rejected > 0, "Requests are rejected, because they call " + participant + " synchronously");
  start_microservice(nodes, participant, out);
  const auto started = load.run(steady_customers, steady_pause_max, [&] { keep_accepting(nodes, load, phase); });
  out.add_row(participant + " started again", started);
  out.check(started.accepted > 0, "Requests are accepted again");
  if (started.rejected > 0) out.add_note("A circuit breaker that opens during an outage rejects requests for some time after it.");
  load.verify(out);
}

void receiver_down(const definition& system, milliseconds phase, report& out) {
  deployment nodes(system);
  workload load(nodes, system, workload::kind::orders);
  kill_microservice(nodes, system.async_receiver, out);
  const auto killed = load.run(steady_customers, steady_pause_max, [&] { keep_accepting(nodes, load, phase); });
  out.add_row(system.async_receiver + " killed", killed);
  out.check(killed.all_accepted(), "All requests are accepted, because " + system.async_receiver + " works asynchronously");
  // Poll the size of the outbox. pass_barrier() cannot be used here, because it waits for all microservices, and one is down.
  const auto waiting = [&] { return context_status(nodes, system.async_receiver).at("outbox").get<std::size_t>(); };
  const bool queued = nodes.eventually([&] { return waiting() >= killed.accepted; });
  out.check(queued, "Their messages wait in the outbox (" + std::to_string(waiting()) + ")");
  start_microservice(nodes, system.async_receiver, out);
  out.check(nodes.pass_barrier(), "All messages are delivered");
  load.verify(out);
}

void down(const definition& system, milliseconds time, report& out) {
  participant_down(system, time / 3, out);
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

// The number of restarts after which a supervisor escalates. It is low, because with the default, the growing backoff would spread the
// crashes over several seconds.
constexpr std::size_t restart_intensity = 3;

struct crash {
  std::string label, target;
  std::size_t count;
  std::vector<std::string> expected;  ///< the supervisors' decisions, as summary_of() writes them
  std::string expectation;
};

std::string summary_of(const supervisor_decision& d) { return (d.backoff_ms ? "restart " : "escalate ") + d.child; }

void print_decision(const supervisor_decision& d, const supervision_tree& tree, const std::string& context) {
  const auto reaction = d.backoff_ms ? " restarts it after " + *d.backoff_ms + " ms" : " has exceeded its restart intensity, and escalates";
  print_line("          " + (d.child == context ? context + "/supervisor" : d.child) + " ended: " + tree.supervisor_of(d.child) + reaction);
}

// Injects a crash, and checks how the supervisors react. The restart of an entity is not logged, so it is detected through the restart
// counter of its context.
void crash_and_observe(deployment& nodes, const std::string& context, const crash& c, report& out) {
  const auto restarts = [&] { return context_status(nodes, context).at("restarts").get<std::size_t>(); };
  const auto restarts_before = restarts(), logged_before = supervisor_decisions(nodes).size();
  print_line((c.target == context ? "Crashing an entity of " : "Crashing ") + c.target +
             (c.count > 1 ? " " + std::to_string(c.count) + " times" : ""));
  nodes.request("POST", "/actuator/faults", {{"target", c.target}, {"kind", "crash"}, {"count", c.count}});
  const bool recovered = nodes.eventually([&] {
    const bool has_reacted =
        c.expected.empty() ? restarts() > restarts_before : supervisor_decisions(nodes).size() >= logged_before + c.expected.size();
    return has_reacted && supervision_tree(nodes).is_running(context);
  });
  if (c.expected.empty())
    print_line("          Restarts in " + context + ": " + std::to_string(restarts_before) + " before, " + std::to_string(restarts()) +
               " now");
  const supervision_tree tree(nodes);
  const auto decisions = supervisor_decisions(nodes);
  std::vector<std::string> observed;
  for (auto i = logged_before; i < decisions.size(); ++i) {
    print_decision(decisions[i], tree, context);
    observed.push_back(summary_of(decisions[i]));
  }
  out.check(recovered && observed == c.expected, c.expectation);
}

void crash_actors(const definition& system, milliseconds time, report& out) {
  const auto& context = system.participant;
  const auto partition = context + "/partition-0", bulkhead = context + "/bulkhead";
  std::vector<std::string> escalation(restart_intensity, "restart " + partition);
  escalation.insert(escalation.end(), {"escalate " + partition, "restart " + bulkhead});
  // The order of these cases matters. Restarting the context's supervisor resets the restart counts of the supervisors below it, so the
  // last case, the escalation, starts counting from zero.
  const crash crashes[] = {
      {"entity", context, 1, {}, "The entity is restarted, and no supervisor is affected"},
      {"partition", partition, 1, {"restart " + partition}, "Only this partition is restarted"},
      {"bulkhead", bulkhead, 1, {"restart " + bulkhead}, "The bulkhead is restarted, with its partitions"},
      {"context's supervisor", context + "/supervisor", 1, {"restart " + context}, "Only this context is restarted"},
      {"escalation", partition, restart_intensity + 1, escalation, "The failure escalates by one level, and the bulkhead is restarted"}};
  // The calls are slow and the partitions are few, so that a crash is likely to interrupt calls.
  deployment nodes(system.system, 1,
                   {{context, {{"slow", {{"minMs", 50}, {"maxMs", 100}}}}},
                    {"node", {{"partitions", 2}}},
                    {"runtime", {{"restartIntensity", restart_intensity}}}});
  workload load(nodes, system, workload::kind::participant_calls);
  print_line("Each actor supervises those below it, and a partition supervises its entities:\n" + supervision_tree(nodes).text_of(context));
  print_line(
      "A supervisor allows " + std::to_string(restart_intensity) +
      " restarts in a short time (runtime.restartIntensity). At the next failure it escalates: it exits, and its parent restarts it.");
  const auto phase = time / (2 * std::ssize(crashes));
  for (const auto& c : crashes) {
    out.add_row(c.label, load.run(steady_customers, steady_pause_max, [&] {
      const bool was_accepting = keep_accepting(nodes, load, phase);
      crash_and_observe(nodes, context, c, out);
      out.check(was_accepting && keep_accepting(nodes, load, phase), "Requests are accepted before and after the crash");
    }));
  }
  load.verify(out);
}

// With this step timeout, a step is reported as stuck after two seconds, and abandoned a second later.
constexpr int short_step_timeout_ms = 3000;
constexpr int block_ms = 500;

void print_indented(const std::string& text) {
  constexpr int lines_max = 6;
  constexpr std::size_t columns_max = 130;
  std::istringstream lines(text);
  std::string line;
  for (int i = 0; i < lines_max && std::getline(lines, line); ++i) print_line("          " + line.substr(0, columns_max));
}

bool has_backlog(const deployment& node, const std::string& context) {
  return context_status(node, context).at("outbox") >= steady_customers;
}

void check_dead_letter(deployment& node, const std::string& context, const std::string& cause, report& out) {
  node.pass_barrier();
  const auto letters = node.request("GET", "/actuator/deadletters");
  for (const auto& letter : letters) print_indented(letter.at("error"));
  const std::string error = letters.size() == 1 && letters.front().at("context") == context ? letters.front().at("error") : "";
  const auto cause_at = error.find(cause);
  out.check(cause_at != std::string::npos && error.find('\n', cause_at) != std::string::npos,
            "Only this message is a dead letter, with its stack");
}

void replay_dead_letter(deployment& node, report& out) {
  print_line("Clearing the fault, and replaying the dead letter");
  node.request("DELETE", "/actuator/faults");
  const auto replayed = node.request("POST", "/actuator/deadletters/replay", json::object());
  out.check(replayed.at("done") == 1 && node.pass_barrier() && node.request("GET", "/actuator/deadletters").empty(),
            "The message is handled");
}

bool is_named_as_stuck(const deployment& node, const std::string& aggregate) {
  const auto stuck = node.send("GET", "/actuator/health").body.value(json::json_pointer("/components/threads/stuck"), json::array());
  const auto is_logged = [&](const json& line) {
    return line.value("message", "") == "a step is stuck" && line.value("step", "").ends_with(" of " + aggregate);
  };
  return stuck.size() == 1 && stuck.front().at("aggregate") == aggregate && std::ranges::any_of(node.log_of(0), is_logged);
}

// The node must have no data yet, so that one of the first orders creates the aggregate that the fault targets.
void loop_in_one_aggregate(deployment& node, workload& load, const std::string& context, milliseconds time, report& out) {
  const auto aggregate = context + "/5";
  print_line("Injecting a fault: a rule of " + aggregate + " never returns");
  node.request("POST", "/actuator/faults", {{"target", aggregate}, {"kind", "loop"}, {"count", 1}});
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    out.check(node.eventually([&] { return is_named_as_stuck(node, aggregate); }), "The log and the health endpoint name the step");
    check_dead_letter(node, context, "did not return", out);
    keep_accepting(node, load, time);
  });
  out.add_row(aggregate + " loops", counted);
  out.check(counted.all_accepted(), "All requests are accepted");
  out.check(node.pass_barrier(), "The other messages to " + context + " are handled");
  replay_dead_letter(node, out);
}

void block_context(deployment& node, workload& load, const std::string& context, milliseconds time, report& out) {
  print_line("Injecting a fault: every rule of " + context + " blocks its thread for " + std::to_string(block_ms) + " ms");
  node.request("POST", "/actuator/faults", {{"target", context}, {"kind", "block"}, {"delayMinMs", block_ms}, {"delayMaxMs", block_ms}});
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    out.check(run_phase(node, time, [&] { return has_backlog(node, context); }), "Messages wait for " + context);
  });
  out.add_row(context + " blocks", counted);
  out.check(counted.all_accepted(), "All requests are accepted");
  print_line("Clearing the fault");
  node.request("DELETE", "/actuator/faults");
  out.check(node.pass_barrier(), "All messages are handled");
}

// Makes a rule crash the process, and checks that the message becomes a dead letter. That works only for a message that is already on disk,
// so the context is first stopped until messages wait for it.
void crash_process(deployment& node, workload& load, const std::string& context, milliseconds time, report& out) {
  const auto path = "/actuator/contexts/" + context;
  out.add_row(context + " crashes", load.run(steady_customers, steady_pause_max, [&] {
    print_line("Stopping " + context + " until messages wait for it");
    node.request("POST", path + "/stop", json::object());
    out.check(run_phase(node, time / 2, [&] { return has_backlog(node, context); }), "Messages wait for " + context);
    node.request("POST", path + "/stop", json::object());  // repeated as a barrier: it responds only when all earlier changes are durable
    print_line("Injecting a fault: a rule of " + context + " crashes the process. The drill starts it again");
    node.request("POST", "/actuator/faults", {{"target", context}, {"kind", "segfault"}, {"count", 1}});
    node.send("POST", path + "/start", json::object());  // the node may crash before it has stored this change
    node.restart_after_crash(0);
    node.request("POST", path + "/start", json::object());
    check_dead_letter(node, context, "crashed with SIGSEGV", out);
    out.check(keep_accepting(node, load, time / 2), "Requests are accepted again");
  }));
  replay_dead_letter(node, out);
}

// Injects bugs into the rules of a context that receives only durable messages. No order waits for that context, so no order may fail as
// long as the process keeps running.
void break_rules(const definition& system, milliseconds time, report& out) {
  deployment node(system.system, 1, {{"runtime", {{"stepTimeoutMs", short_step_timeout_ms}}}});
  workload load(node, system, workload::kind::orders);
  for (const auto step : {loop_in_one_aggregate, block_context, crash_process}) step(node, load, system.async_receiver, time / 3, out);
  load.verify(out);
}

void supervisor(const definition& system, milliseconds time, report& out) {
  crash_actors(system, time * 2 / 3, out);
  break_rules(system, time / 3, out);
  out.add_note("Each row covers the time around one fault. A request that a crash interrupts may fail, and then has no effect.");
}

// Deletes the data of all nodes, and checks the restored orders. Every order that the nodes had reported as backed up must be there. The
// drill does not assume a fixed backup delay, which would make it fail on a slow machine.
void lose_all_disks(const definition& system, milliseconds time, report& out) {
  constexpr std::size_t nodes = 3;
  deployment cluster(system.system, nodes, {{"backup", {{"url", deployment::backup_directory}}}});
  workload load(cluster, system, workload::kind::orders);
  steady_clock::time_point restorable_until, lost_at;
  const auto has_backup_of = [&](steady_clock::time_point moment) {
    const auto until = cluster.restorable_until();
    if (!until || !cluster.has_balanced_leaders()) return false;
    restorable_until = *until;
    return restorable_until > moment;
  };
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    const bool accepts = keep_accepting(cluster, load, milliseconds(0));
    print_line("Replacing n2 by an empty node");
    cluster.replace(1);
    print_line("Restarting one node after the other");
    for (std::size_t i = 0; i < nodes; ++i) cluster.restart(i, SIGTERM);
    out.check(accepts && run_phase(cluster, time, std::bind_front(has_backup_of, steady_clock::now())),
              "Orders are accepted and backed up");
    cluster.wait_until(restorable_until + milliseconds(850));  // wait until shortly before the next upload, when the loss is greatest
    print_line("Killing all nodes, and deleting their data directories");
    lost_at = steady_clock::now();
    cluster.lose_disks();
  });
  out.add_row("until the disks are lost", counted);
  print_line("Starting them with the same arguments");
  cluster.launch_all();
  const auto missing = load.write_off_missing();
  const auto first_missing = missing.empty() ? lost_at : std::min(lost_at, missing.front());
  out.check(first_missing >= restorable_until, "No order is missing that the nodes had reported as backed up");
  load.verify(out);
  out.add_note("Missing: " + std::to_string(missing.size()) + " of " + std::to_string(counted.accepted) +
               " accepted orders, from the last " + decimal(elapsed(lost_at - first_missing).count(), 2) + " s.");
}

json open_items(const deployment& nodes) { return nodes.request("GET", "/actuator/losses").at("open"); }

// Returns the id in an aggregate's name, such as 7 for "order/7", or nullopt if the aggregate belongs to another context.
std::optional<std::uint64_t> id_in(const std::string& context, const std::string& aggregate) {
  if (!aggregate.starts_with(context + "/")) return std::nullopt;
  return std::stoull(aggregate.substr(context.size() + 1));
}

// Returns whether every aggregate that violates an invariant is listed in an open item (an inconsistency for an operator to settle). Such a
// violation arises if only a part of a saga was lost.
//
// An invariant's report counts all violations, but names only the oldest. To cover the unnamed violations, the function also checks that
// the open items list at least as many aggregates as the report counts.
bool are_all_differences_open_items(const deployment& nodes) {
  std::map<std::string, std::set<std::uint64_t>> ids;  // by invariant
  for (const auto& item : open_items(nodes))
    for (const auto& [invariant, of_item] : item.at("aggregateIds").items()) ids[invariant].merge(of_item.get<std::set<std::uint64_t>>());
  const auto report = nodes.request("GET", "/actuator/invariants");
  return std::ranges::all_of(report.at("invariants"), [&](const json& invariant) {
    const auto& open = ids[invariant.at("name")];
    return invariant.at("open") <= open.size() && std::ranges::all_of(invariant.at("differences"), [&](const json& difference) {
             const std::string of = difference.at("of");
             return open.contains(std::stoull(of.substr(of.rfind('/') + 1)));
           });
  });
}

void check_fences(const deployment& nodes, const definition::command& change, const json& items, report& out) {
  std::size_t named = 0, fenced = 0;
  for (const auto& item : items)
    for (const auto& aggregate : item.at("aggregates")) {
      const auto id = id_in(change.context, aggregate);
      if (!id) continue;
      const auto path = "/" + change.collection + "/" + std::to_string(*id);
      if (nodes.send("GET", path).status == 404) continue;  // the aggregate was lost
      ++named;
      if (nodes.send(change.method, path, change.body).is_fenced()) ++fenced;
    }
  if (named > 0)
    out.check(fenced == named, "Each " + change.context + " that an open item names rejects a change as fenced (" + std::to_string(fenced) +
                                   " of " + std::to_string(named) + ")");
}

// Checks the open items (inconsistencies for an operator to settle) after a recovery. Their number depends on the moment of the loss, and
// may be zero. The list is already complete, because the other shards build it before a recovered shard serves requests.
void check_open_items(deployment& nodes, workload& load, const definition& system, report& out) {
  const bool are_covered = nodes.eventually([&] { return are_all_differences_open_items(nodes); });
  const auto items = open_items(nodes);
  out.check(are_covered, "Each order is whole, absent, or one of the " + std::to_string(items.size()) + " open items");
  check_fences(nodes, system.change, items, out);
  std::set<std::uint64_t> orders;
  for (const auto& item : items)
    if (const auto id = id_in(system.coordinator, item.at("id"))) orders.insert(*id);
  print_line("Repeating the accepted requests, each under its Idempotency-Key");
  load.repeat_accepted(orders, out);
}

void write_off_open_items(deployment& nodes, report& out) {
  print_line("Writing off the open items, as 'crema losses write-off --all' does");
  std::size_t written_off = 0;
  const bool is_settled = nodes.eventually([&] {
    if (open_items(nodes).empty()) return true;
    written_off += nodes.request("POST", "/actuator/losses/write-off", {{"all", true}, {"reason", "a drill"}}).at("settled").size();
    return false;
  });
  out.check(is_settled, "No item stays open (" + std::to_string(written_off) + " written off)");
}

void recover_microservice(deployment& nodes, workload& load, const definition& system, const std::string& name, milliseconds phase,
                          report& out) {
  const auto is_backed_up = [&, since = steady_clock::now()] { return nodes.restorable_until() > since; };
  const auto counted = load.run(steady_customers, steady_pause_max, [&] {
    out.check(nodes.eventually(is_backed_up) && keep_accepting(nodes, load, phase), "Orders are accepted, and " + name + " is backed up");
    kill_microservice(nodes, name, out);
    print_line("Deleting its data directory, and running: crema recover --shard " + name + " --yes");
    nodes.recover_from_backup(name);
    start_microservice(nodes, name, out);
    nodes.wait_until(steady_clock::now() + phase);
  });
  out.add_row(name + " loses its disk", counted);
  if (name == system.async_receiver)
    out.check(counted.all_accepted(), "All orders are accepted meanwhile, because they do not need " + name);
  check_open_items(nodes, load, system, out);
  write_off_open_items(nodes, out);
  out.check(nodes.pass_barrier(), "All messages are delivered");
}

void lose_microservice_disks(const definition& system, milliseconds time, report& out) {
  deployment nodes(system, {{"backup", {{"url", deployment::backup_directory}}}});
  workload load(nodes, system, workload::kind::orders);
  const auto phase = time / 6;
  recover_microservice(nodes, load, system, system.async_receiver, phase, out);
  if (system.follow_up.empty()) recover_microservice(nodes, load, system, system.participant, phase, out);
  out.check(load.write_off_missing().empty(), "No accepted order is missing, because " + system.coordinator + " has kept its disk");
  recover_microservice(nodes, load, system, system.coordinator, phase, out);
  load.write_off_missing();
  load.run(steady_customers, steady_pause_max,
           [&] { out.check(keep_accepting(nodes, load, milliseconds(0)), "Orders are accepted after the recoveries"); });
  load.verify(out);
}

void disk_loss(const definition& system, milliseconds time, report& out) {
  lose_all_disks(system, time, out);
  lose_microservice_disks(system, time / 2, out);
}

struct experiment {
  std::string_view name;
  int default_seconds;
  void (*run)(const definition&, milliseconds, report&);
};
constexpr experiment experiments[] = {{"breaker", 20, breaker},   {"scale", 24, scale},  {"rolling", 8, rolling},
                                      {"down", 9, down},          {"zombie", 8, zombie}, {"supervisor", 15, supervisor},
                                      {"disk-loss", 8, disk_loss}};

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
  breaker     Overload a slow context, then make it fail. Its bulkhead rejects the excess, and its circuit opens.
  scale       Overload a slow microservice, and add two nodes to it. Then add and remove nodes without a failed request.
  rolling     Restart the three nodes of a cluster under load, one at a time. Then do the same with each microservice.
  down        Kill the process of a microservice that is called synchronously, then of one that works asynchronously.
  zombie      Make the liveness probe fail, then kill and restart the node.
  supervisor  Crash actors under load, and watch their supervisors. Then let a rule loop, block, and crash the process.
  disk-loss   Delete the data of all nodes of a cluster under load, and count the missing orders. Then recover single microservices.

The example systems reimplement projects that were built with Spring and Kafka: the originals.
A drill starts its own nodes and customers, and prints its results next to the original's.
The nodes use free loopback ports and a directory in TMPDIR, and ignore the settings in CREMA_ variables.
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
