// The commands that run and configure nodes: serve, launch, ps, restart, scale, cluster and config.
#include <nlohmann/json.hpp>

#include "app/cli/command_line/commands.hpp"
#include "app/cli/launched_system.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

struct setup_arguments {
  launch_options launch;
  bool as_services = false;
  std::string node_name, timeout = "30m";
  std::vector<std::string> names;
  std::uint32_t count = 0;
  bool watch = false;
};

struct cluster_change {
  std::string name, help, done;
};

int change_node(const remote& node, const std::string& name, const cluster_change& what) {
  const auto target = "/actuator/cluster/" + percent_encoded(name);
  return node.change(what.name == "remove" ? node.request("DELETE", target) : node.request("POST", target + "/" + what.name, "{}"),
                     name + what.done);
}

launch_options launch_options_from(const command_line& line, const setup_arguments& args) {
  const auto declared = line.callbacks().settings(line.common().system);
  config::registry unchecked;
  for (const auto& d : declared.all()) unchecked.add(d.name, d, d.meaning, d.default_value);
  auto o = args.launch;
  o.invocation = line.invocation();
  o.system = line.common().system;
  o.settings = config::load(unchecked, line.sources());
  if (!args.as_services && o.nodes == 0) throw usage_error("choose a layout: --services, or --cluster 3");
  o.serve_command = {o.invocation.front(), "serve", o.system};
  if (!line.common().config_file.empty()) o.serve_command.insert(o.serve_command.end(), {"--config", line.common().config_file});
  for (const auto& s : line.common().sets) o.serve_command.insert(o.serve_command.end(), {"--set", s});
  return o;
}

void add_serve(command_line& line) {
  auto& c = line.add_command(line.root(), "serve", "Run a node", [&] {
    return line.callbacks().serve({line.common().system, line.settings(), [&] { return line.settings(); }, line.sources()});
  });
  line.add_system_or_all_options(c);
  line.add_settings_options(c);
  c.add_option("--listen", line.common().listen, "Address of the HTTP API (http.listen)")->type_name("HOST:PORT");
  c.add_option("--node", line.common().node_name, "This node's name in a cluster (cluster.node)")->type_name("NAME");
  c.add_option("--cluster-listen", line.common().node_listen, "Address for peer connections (cluster.listen)")->type_name("HOST:PORT");
  c.add_option("--join", line.common().join, "Peer address of a cluster node; repeat for each node (cluster.join)")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  c.add_option("--contexts", line.common().contexts, "Run only these contexts, as a microservice; none: a gateway (cluster.contexts)")
      ->type_name("NAME,…");
  c.footer(
      "Examples:\n  crema serve {system} --config settings.json --data ./data\n"
      "  crema serve --listen 0.0.0.0:8080 --set log.level=debug\n"
      "  crema serve --all                                 each system below /SYSTEM, with data in ./data/SYSTEM\n"
      "  CREMA_LOG__LEVEL=debug crema serve\n"
      "  crema serve --node n2 --cluster-listen 10.0.0.2:7000 --join 10.0.0.1:7000 --join 10.0.0.3:7000\n"
      "                                                  one of several nodes: docs/how-to/run-a-cluster.md\n"
      "  crema serve --contexts {other} --node {other} --cluster-listen 10.0.0.4:7000 --join 10.0.0.1:7000 …\n"
      "                                                  one context in a process of its own: docs/how-to/microservices.md\n"
      "Stop it with SIGTERM: requests in flight finish first.");
}

void add_launch(command_line& line, setup_arguments& args) {
  auto& c = line.add_command(line.root(), "launch", "Run microservices or a cluster on this machine, and supervise the processes",
                             [&] { return line.callbacks().launch(launch_options_from(line, args)); });
  auto& o = args.launch;
  line.add_system_option(c, "SYSTEM");
  auto* const services = c.add_flag("--services", args.as_services, "One node for each microservice, and a gateway");
  c.add_option("--cluster", o.nodes, "This many nodes, each with all contexts")->check(CLI::Range(1, 9))->excludes(services);
  c.add_option("--only", o.only, "Start only this node, while the other nodes run under another launcher")->type_name("NAME");
  c.add_flag_callback(
      "--no-restart", [&o] { o.restarts = false; }, "Do not restart a process that has exited or hangs");
  c.add_flag("--dry-run", o.dry_run, "Print the name, URL and directory of each node, and start nothing");
  line.add_settings_options(c);
  c.get_option("--data")->description("The parent of the nodes' data directories; default: SYSTEM/LAYOUT in data.directory");
  c.add_option("--listen", line.common().listen, "The first node's HTTP address; the other nodes use the following ports")
      ->type_name("HOST:PORT");
  c.add_option("--cluster-listen", line.common().node_listen, "The first node's peer address; the other nodes use the following ports")
      ->type_name("HOST:PORT");
  c.footer(
      "A process that crashes, freezes or fails its liveness probe is restarted with a backoff. After SIGTERM, it is restarted at once,\n"
      "from the program's current file. Ctrl-C, or closing the terminal, stops all nodes. See docs/reference/launcher.md.\n"
      "Examples:\n"
      "  crema launch --services\n"
      "  crema launch --cluster 3 --listen 127.0.0.1:9090 --cluster-listen 127.0.0.1:9100\n"
      "  crema launch --services --no-restart              a process that you kill stays down\n"
      "  crema launch --services --only {other}            start it again");
}

void add_launcher_commands(command_line& line, setup_arguments& args) {
  const auto system = [&] { return launched_system(line.common().url, args.timeout, line.out(), line.err()); };
  auto& ps = line.add_command(line.root(), "ps", "List the processes of a launched system",
                              [&, system] { return system().list(line.common().json); });
  ps.add_flag("--json", line.common().json, "Print JSON");
  ps.footer("Examples:\n  crema ps\n  crema ps --url http://127.0.0.1:9090 --json");

  auto& restart = line.add_command(line.root(), "restart", "Restart launched processes with the current program and settings",
                                   [&, system] { return system().restart(args.names); });
  restart.add_option("NAME", args.names, "Microservices or nodes; default: all, one at a time");
  restart.footer(
      "The running process is kept if the new program or settings fail a check. If the new process exits before it is ready, the node\n"
      "rolls back to the previous program and settings. In both cases the exit code is 1.\n"
      "Examples:\n  crema restart {other}\n  crema restart");

  auto& scale = line.add_command(line.root(), "scale", "Set the number of nodes of a launched microservice",
                                 [&, system] { return system().scale(args.node_name, args.count, line.common().token); });
  scale.add_option("MICROSERVICE", args.node_name, "The name of the microservice, or gateway")->required();
  scale.add_option("COUNT", args.count, "The number of nodes that it should have")
      ->required()
      ->check(CLI::Range(1U, launched_node::per_microservice_max));
  scale.add_option("--token", line.common().token, "An operator's token, or the node's http.managementToken")->envname("CREMA_TOKEN");
  scale.footer(
      "Later launches start the same number of nodes. A node that is removed is drained first, and its directory is deleted.\n"
      "Examples:\n  crema scale {other} 3\n  crema scale {other} 1");

  for (auto* const c : {&restart, &scale})
    c->add_option("--timeout", args.timeout, "How long to wait for each step: 30s, 10m, 2h")->capture_default_str();
  for (auto* const c : {&ps, &restart, &scale})
    c->add_option("--url", line.common().url, "URL of the launcher's first node")->envname("CREMA_URL")->capture_default_str();
}

void add_cluster(command_line& line, setup_arguments& args) {
  auto& group = line.add_group("cluster", "Inspect and manage the nodes of a cluster");
  auto& s = line.add_remote(group, "status", "Show leaders, followers and problems",
                            [&] { return args.watch ? watch_cluster(line.any_node(), line.err()) : show_cluster(line.any_node()); });
  s.add_flag("--watch", args.watch, "Refresh every second");
  auto& d = line.add_remote(group, "drain", "Take a node out of service, and wait until it can be stopped",
                            [&] { return drain_node(line.node(), args.node_name, args.timeout, line.err()); });
  d.add_option("NODE", args.node_name, "Name of the node")->required();
  d.add_option("--timeout", args.timeout, "How long to wait: 30s, 10m, 2h")->capture_default_str();
  d.footer(
      "Exit code 0: the node can be stopped. 1: a shard would lose its majority, or the timeout expired.\n"
      "Examples:\n"
      "  crema cluster drain n2 --timeout 2h");
  const cluster_change changes[] = {
      {"add", "Undo 'drain' or 'lead' for a node. Not needed for a new node, which joins when it starts", " is back in service."},
      {"lead", "Transfer leadership to a node", " leads."},
      {"remove", "Remove a permanently lost node from the cluster", " was removed from the cluster."}};
  for (const auto& what : changes) {
    auto& c =
        line.add_remote(group, what.name.c_str(), what.help.c_str(), [&, what] { return change_node(line.node(), args.node_name, what); });
    c.add_option("NODE", args.node_name, "Name of the node")->required();
  }
  group.footer("Examples:\n  crema cluster status --watch\n  crema cluster drain n2");
}

void add_config(command_line& line) {
  auto& group = line.add_group("config", "Inspect settings");
  auto& c = line.add_command(group, "explain", "Print every setting: meaning, default, bounds, value and source", [&] {
    const auto v = line.settings();
    line.out() << (line.common().json ? dump_json(config::explain_json(v), 2) + '\n' : config::explain_text(v));
    return ok;
  });
  line.add_system_or_all_options(c);
  line.add_settings_options(c);
  c.add_option("--listen", line.common().listen, "Address of the HTTP API (http.listen)")->type_name("HOST:PORT");
  c.add_flag("--json", line.common().json, "Print JSON");
  c.footer("Examples:\n  crema config explain --config settings.json\n  crema config explain | grep -A3 bulkhead.openMs");
}

}  // namespace

void add_setup_commands(command_line& line) {
  auto& args = line.make_arguments<setup_arguments>();
  add_serve(line);
  add_launch(line, args);
  add_launcher_commands(line, args);
  add_cluster(line, args);
  add_config(line);
}

}  // namespace crema::cli
