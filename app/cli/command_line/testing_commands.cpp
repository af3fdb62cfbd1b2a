// The command that injects faults.
#include "app/cli/command_line/commands.hpp"

namespace crema::cli {

namespace {

struct testing_arguments {
  fault_options fault;
  std::optional<std::uint64_t> fault_id;
  std::optional<std::uint32_t> shard;
};

int clear_faults(const remote& node, std::optional<std::uint64_t> id, std::optional<std::uint32_t> shard) {
  const auto remove = [&](const std::string& one) { return node.request("DELETE", with_shard_parameter("/actuator/faults" + one, shard)); };
  if (!id) return node.change(remove(""), shard ? "No faults are left in that shard." : "No faults are left.");
  return node.change(remove("/" + std::to_string(*id)), "Fault " + std::to_string(*id) + " is removed.");
}

void add_faults(command_line& line, testing_arguments& args) {
  auto& group = line.add_group("fault", "Inject, list and clear faults on a running node");
  auto& a = line.add_remote(group, "add", "Add a fault", [&] { return add_fault(line.node(), args.fault, args.shard); });
  auto& f = args.fault;
  a.add_option("TARGET", f.target,
               "CONTEXT, CONTEXT/17, CONTEXT/partition-3, CONTEXT/supervisor, 'SENDER->RECEIVER', SERVICE/requests, journal, node, node/n2")
      ->required();
  a.add_option(
       "--kind", f.kind,
       "crash, throw, slow, block, hang, loop, segfault, drop, delay, repeat, reorder, full, stall, fail, torn, jump, kill, zombie; "
       "in a cluster: cut, pause, step-down, slow-disk, hung-disk, wrong-clock, damage, expired-certificate, duplicate")
      ->required();
  a.add_option("--rate", f.rate, "Probability that the fault fires, such as 0.1; default: always");
  a.add_option("--count", f.count, "Maximum number of times that the fault fires");
  a.add_option("--for", f.lasts, "Duration: 500ms, 30s, 2m; default: until the fault is removed");
  a.add_option("--delay", f.delay, "The delay in ms, such as 400-620; for the kinds slow, block, slow-disk, delay and reorder");
  a.add_option("--by", f.by, "The offset of the wall clock, such as 1h or --by=-90s; for the kinds jump and wrong-clock");
  a.add_option("--seed", f.seed, "Random seed, for repeatable faults");
  a.add_option("--note", f.note, "A note to show in the list of faults");
  a.add_option("--shard", args.shard, "Affect only this shard; default: all shards");
  a.footer(
      "Examples:\n  crema fault add {other} --kind slow --delay 400-620 --for 30s\n"
      "  crema fault add '{context}->{other}' --kind drop --rate 0.1\n  crema fault add {other}/17 --kind throw --count 3\n"
      "  crema fault add {other} --kind block --delay 500\n  crema fault add {other}/17 --kind loop --for 30s\n"
      "  crema fault add {other}/partition-3 --kind crash --count 2\n  crema fault add journal --kind slow --delay 50\n"
      "  crema fault add {service}/responses --kind drop --count 1\n  crema fault add node --kind kill");
  line.add_remote(group, "list", "List the faults and how often each fired", [&] {
    return line.node().list("/actuator/faults", "faults",
                            {"id", "shard", "target", "kind", "state", "fired", "rate", "count", "durationMs", "delayMinMs", "delayMaxMs",
                             "byMs", "seed", "note"},
                            "There are no faults.");
  });
  auto& c = line.add_remote(group, "clear", "Remove one fault or all faults",
                            [&] { return clear_faults(line.node(), args.fault_id, args.shard); });
  c.add_option("ID", args.fault_id, "Id of the fault; default: all faults");
  c.add_option("--shard", args.shard, "Remove faults only in this shard; default: all shards");
  group.footer(
      "The node must run with faults.enabled. If it has an http.managementToken, pass the token with --token or CREMA_TOKEN.\n"
      "Examples:\n  crema fault add {other} --kind slow --delay 400-620 --for 30s\n  crema fault list\n  crema fault clear");
}

}  // namespace

void add_testing_commands(command_line& line) {
  auto& args = line.make_arguments<testing_arguments>();
  add_faults(line, args);
}

}  // namespace crema::cli
