#include "app/cli/cli.hpp"

// A program may link another version of CLI11, so this copy has a namespace of its own (docs/adr/0095).
#define CLI crema_cli11
#include <CLI/CLI.hpp>
#undef CLI

#include <algorithm>
#include <fstream>
#include <iterator>
#include <list>
#include <map>
#include <nlohmann/json.hpp>
#include <ostream>
#include <sstream>

#include <crema/text.hpp>
#include "app/cli/node_announcer.hpp"
#include "app/cli/remote.hpp"
#include "app/cli/sql_export.hpp"
#include "config/registry.hpp"
#include "config/text_formats.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/backlog.hpp"

namespace crema::cli {

namespace CLI = crema_cli11;

namespace {

constexpr auto examples = R"(Examples:
  crema serve                                       {system} on http://127.0.0.1:8080, data in ./data
  crema serve --set log.level=debug
  crema launch --services                           one process for each context, and a gateway
  crema config explain                              every setting: meaning, default, bounds, value, origin
  crema events --follow                             print new events as they are recorded
  crema supervisors                                 the supervision tree, with circuits, slots and restarts
  crema actors --watch                              the active actors and their mailboxes, worst first
  crema outbox                                      waiting messages, with reason and age; crema holds: pending steps
  crema calls list                                  external services, and their pending calls
  crema books                                       check that the totals of the contexts balance
  crema trace {context}/1                           the causal tree of an aggregate, with timings
  crema context stop {other}                        its requests are refused, and its durable messages wait
  crema context start {other}
  crema fault add {other} --kind slow --delay 400-620 --for 30s
  crema backup /var/backups/crema-1                 a consistent backup while the node serves
  crema restore /var/backups/crema-1 --data ./data-restored --to 2021-02-25T04:28:24.716Z

`crema COMMAND --help` shows a command's options. Exit codes: 0 done, 1 failed, 2 usage or settings.)";

// By their placeholders in the examples.
using example_names = std::map<std::string, std::string>;

// From the default system. What it does not have stays a word in capitals.
example_names example_names_of(const actions& does) {
  example_names names{{"{system}", does.systems.front()}};
  const auto systems = does.declarations();
  for (std::size_t i = 0; !systems.empty() && i < systems.front().contexts.size(); ++i) {
    const auto& c = systems.front().contexts[i];
    if (c.service) names.try_emplace("{service}", c.name);
    if (!c.resource) continue;
    if (!names.try_emplace("{context}", c.name).second) names.try_emplace("{other}", c.name);
    names.try_emplace("{collection}", c.resource->collection);
    if (!c.events.empty()) names.try_emplace("{event}", c.events.front().type->name);
    for (const auto& f : c.state->fields)
      if (f.personal && f.kind == field_kind::text) names.try_emplace("{personal}", f.name);
  }
  names.insert(
      {{"{context}", "CONTEXT"}, {"{collection}", "COLLECTION"}, {"{event}", "EVENT"}, {"{service}", "SERVICE"}, {"{personal}", "FIELD"}});
  names.try_emplace("{other}", names.at("{context}"));
  return names;
}

// A comment behind an example keeps its column.
std::string with_names(std::string text, const example_names& names) {
  for (const auto& [placeholder, name] : names)
    for (auto at = text.find(placeholder); at != std::string::npos; at = text.find(placeholder, at + name.size())) {
      if (const auto gap = text.find("   ", at); gap < text.find('\n', at)) {
        const auto width = text.find_first_not_of(' ', gap) - gap;
        text.replace(gap, width, std::max(width + placeholder.size(), name.size() + 3) - name.size(), ' ');
      }
      text.replace(at, placeholder.size(), name);
    }
  return text;
}

// A copy of all data takes as long as it takes; stopping a context waits for what is in flight there.
constexpr std::chrono::seconds backup_limit{4 * 3600}, switch_limit{120};

int switch_context(const remote& node, const std::string& name, bool running) {
  return node.change(
      node.request("POST", "/actuator/contexts/" + encoded(name) + (running ? "/start" : "/stop"), "{}", switch_limit),
      name +
          (running ? " runs." : with_program_name(" is stopped. Its durable messages wait; start it with: crema context start ") + name));
}

struct cluster_change {
  std::string name, help, done;
};

int change_node(const remote& node, const std::string& name, const cluster_change& what) {
  const auto target = "/actuator/cluster/" + encoded(name);
  return node.change(what.name == "remove" ? node.request("DELETE", target) : node.request("POST", target + "/" + what.name, "{}"),
                     name + what.done);
}

struct call_options {
  std::string id, service, body_file;
  std::optional<unsigned> status;
  bool unknown = false;
};

int resume_calls(const remote& node, const std::string& service) {
  const auto query = service.empty() ? "" : "?service=" + encoded(service);
  return node.change(node.request("POST", "/actuator/calls/resume" + query, "{}"), "Calls are sent again.");
}

int resolve_call(const remote& node, const call_options& o) {
  if (!o.unknown && !o.status) throw usage_error("specify the result of the call: --status with --body-file, or --unknown");
  nlohmann::json wanted{{"result", "unknown"}};
  if (o.status) {
    std::ifstream file(o.body_file, std::ios::binary);
    if (!o.body_file.empty() && !file) throw usage_error("--body-file " + o.body_file + ": cannot be read");
    wanted = {{"response", {{"status", *o.status}, {"body", std::string(std::istreambuf_iterator<char>(file), {})}}}};
  }
  return node.change(node.request("POST", "/actuator/calls/" + encoded(o.id) + "/resolve", dump_json(wanted)),
                     "Call " + o.id + (o.unknown ? " has ended as unknown." : " has ended with this response."));
}

int clear_faults(const remote& node, std::optional<std::uint64_t> id, std::optional<std::uint32_t> shard) {
  const auto remove = [&](const std::string& one) { return node.request("DELETE", of_shard("/actuator/faults" + one, shard)); };
  if (!id) return node.change(remove(""), shard ? "No faults are left in that shard." : "No faults are left.");
  return node.change(remove("/" + std::to_string(*id)), "Fault " + std::to_string(*id) + " is removed.");
}

// `directory` is on the node's machine; a relative one is taken from here.
int backup(const remote& node, const std::string& directory) {
  const bool is_url = directory.find("://") != std::string::npos;  // which the node refuses
  const auto absolute = is_url ? directory : std::filesystem::absolute(directory).lexically_normal().string();
  const nlohmann::json wanted{{"directory", absolute}};
  return node.change(
      node.request("POST", "/actuator/backup", dump_json(wanted), backup_limit),
      "The backup is in " + absolute + with_program_name(". Restore it with: crema restore ") + absolute + " --data NEW_DIRECTORY");
}

// What the options of all commands are parsed into.
struct arguments {
  std::string system, config_file, data, listen;
  std::vector<std::string> sets;
  std::string node_name, node_listen, timeout = "30m";
  std::vector<std::string> join, names, roles, claims, subjects;
  std::string erasures;
  bool list = false;
  std::string noted, certificate;
  std::int64_t hours = 8, days = 0;
  std::string url = "http://127.0.0.1:8080", token;
  bool json = false, all = false, live = false, watch = false;

  std::string context;
  event_options events;
  std::string traced, actors;
  bool mermaid = false;
  bool rebuild_views = false, dry_run = false, yes = false, replay = false;
  std::string directory, restore_to;
  std::uint32_t shards = 0;
  std::string contexts;
  std::vector<std::string> microservices;
  std::vector<std::string> recovered;
  std::optional<std::uint32_t> shard;
  std::string action = "list";
  backlog_options backlog;
  settlement_options settlement;
  call_options call;
  fault_options fault;
  launch_options launch;
  bool as_services = false;
  std::optional<std::uint64_t> fault_id;
};

class command_line {
 public:
  command_line(const actions& does, std::ostream& out, std::ostream& err) : actions_(does), out_(out), err_(err) {
    args_.system = does.systems.at(0);
    args_.config_file = does.presets.file.string();
    app_.require_subcommand(1);
    add_serve();
    add_launch();
    add_context();
    add_health();
    add_supervisors();
    add_actors();
    add_cluster();
    add_certs();
    add_token();
    add_key();
    add_audit();
    add_waiting();
    add_calls();
    add_schedules();
    add_books();
    add_events();
    add_export();
    add_trace();
    add_verify();
    add_backup();
    add_recover();
    add_check_upgrade();
    add_forget();
    add_dead_letters();
    add_losses();
    add_faults();
    add_config();
    for (const auto& command : does.module_commands) add_of_module(command);
    for (const auto& command : does.own_commands) add_own(command);
    add_command(app_, "version", "Print the version", [this] {
      out_ << actions_.version << '\n';
      return ok;
    });
    for (auto* const command : remote_commands_) {  // behind their own options
      command->add_option("--url", args_.url, "URL of the node")->envname("CREMA_URL")->capture_default_str();
      if (command->get_option_no_throw("--token") == nullptr)
        command->add_option("--token", args_.token, "An operator's token, or the node's http.managementToken")->envname("CREMA_TOKEN");
      command->add_flag("--json", args_.json, "Print JSON");
    }
    for (auto* const command : app_.get_subcommands([](CLI::App*) { return true; })) command->group(heading_of(command->get_name()));
    app_.footer(examples);  // last: a command begins with the footer that its parent has by then
  }

  bool has_command(const std::string& name) const {
    return !app_.get_subcommands([&](const CLI::App* command) { return command->get_name() == name; }).empty();
  }

  int run(int argc, const char* const* argv) {
    args_.launch.typed.assign(argv, argv + argc);
    if (const auto unknown = unknown_command(argc, argv)) return complain(*unknown);
    try {
      app_.parse(argc, argv);
    } catch (const CLI::ParseError& e) {
      if (const auto unknown = unknown_option(); unknown && e.get_exit_code() != 0) return complain(*unknown);
      fill_in_footers(app_, example_names_of(actions_));
      return app_.exit(e, out_, err_) == 0 ? ok : usage;
    }
    if (const auto empty = empty_option()) return complain(*empty);
    try {
      return chosen_();
    } catch (const usage_error& e) { return complain(e.what()); } catch (const config::config_error& e) {
      return complain(e.what());
    } catch (const command_failed& e) { return complain(e.what(), failed); }
  }

 private:
  int complain(const std::string& why, exit_code code = usage) {
    err_ << program_name() << ": " << why << '\n';
    return code;
  }

  std::optional<std::string> unknown_command(int argc, const char* const* argv) const {
    if (argc < 2 || argv[1][0] == '-' || argv[1][0] == '\0') return std::nullopt;
    std::vector<std::string> names;
    for (const auto* sub : app_.get_subcommands([](const CLI::App*) { return true; })) names.push_back(sub->get_name());
    if (std::find(names.begin(), names.end(), argv[1]) != names.end()) return std::nullopt;
    if (std::string_view(argv[1]) == "drill")
      return "drills exist only for Crema's example systems; to inject failures into this system, " +
             with_program_name("see crema fault --help");
    const auto near = nearest(argv[1], {names.begin(), names.end()});
    return std::string(argv[1]) + " is not a command; " +
           (near.empty() ? with_program_name("see crema --help") : with_program_name("did you mean: crema ") + std::string(near));
  }

  // After a command line that could not be read: CLI11 first complains of what stands behind such an option.
  std::optional<std::string> unknown_option() const {
    const auto left = app_.remaining(true);
    const auto at = std::find_if(left.begin(), left.end(), [](const auto& word) { return word.starts_with('-'); });
    if (at == left.end()) return std::nullopt;
    const auto* command = &app_;
    std::string path = program_name();
    for (auto subs = app_.get_subcommands(); !subs.empty(); subs = command->get_subcommands()) {
      command = subs.front();
      path += " " + command->get_name();
    }
    std::vector<std::string> names;
    for (const auto* o : command->get_options())
      for (const auto& name : o->get_lnames()) names.push_back("--" + name);
    const auto option = at->substr(0, at->find('='));
    const auto near = nearest(option, {names.begin(), names.end()});
    return option + " is not an option of " + path + "; " +
           (near.empty() ? "see " + path + " --help" : "did you mean " + std::string(near));
  }

  // An unset "$VARIABLE" gives an empty option, which would make the command apply to everything.
  std::optional<std::string> empty_option() const {
    for (const auto* command = &app_; command != nullptr;) {
      for (const auto* o : command->get_options())
        for (const auto& value : o->results())
          if (value.empty()) return o->get_name() + " is empty; give it a value, or leave it out";
      const auto chosen = command->get_subcommands();
      command = chosen.empty() ? nullptr : chosen.front();
    }
    return std::nullopt;
  }

  CLI::App& add_command(CLI::App& to, const char* name, const char* help, const std::function<int()>& what) {
    auto& sub = *to.add_subcommand(name, help);
    // Not callback(): with that, CLI11 takes the environment's values for all other commands, too, and these come after the flags.
    sub.parse_complete_callback([this, what] { chosen_ = what; });
    return sub;
  }

  // Adds a command that talks to a running node.
  CLI::App& add_remote(CLI::App& to, const char* name, const char* help, const std::function<int()>& what) {
    return *remote_commands_.emplace_back(&add_command(to, name, help, what));
  }

  CLI::App& add_group(const char* name, const char* help) { return *app_.add_subcommand(name, help)->require_subcommand(1); }

  void take_settings(CLI::App& to) {
    to.add_option("--config", args_.config_file, "A settings file (JSON, comments allowed)")->envname("CREMA_CONFIG");
    to.add_option("--data", args_.data, "The data directory (data.directory)");
    to.add_option("--set", args_.sets, "Override a setting of the file or environment; may be repeated")
        ->type_name("NAME=VALUE")
        ->allow_extra_args(false);
  }

  void take_system(CLI::App& to, const char* option) {
    to.add_option(option, args_.system, "The system: " + CLI::detail::join(actions_.systems, ", "))->check(CLI::IsMember(actions_.systems));
  }

  void take_system_or_all(CLI::App& to) {
    take_system(to, "SYSTEM");
    to.add_flag_callback(
          "--all", [this] { args_.system.clear(); }, "All systems, each under its name as a path prefix")
        ->excludes("SYSTEM");
  }

  // Groups the commands by task in --help. The manuals and the shell's completion find them under headings that end with "commands:".
  static std::string heading_of(std::string_view command) {
    const auto is_one_of = [&](std::initializer_list<std::string_view> names) { return std::ranges::count(names, command) > 0; };
    if (is_one_of({"serve", "launch", "config", "cluster", "new", "version"})) return "Setup commands";
    if (is_one_of({"health", "supervisors", "actors", "holds", "schedules", "books", "events", "trace"})) return "Inspection commands";
    if (is_one_of({"context", "outbox", "calls", "deadletters", "losses"})) return "Repair commands";
    if (is_one_of({"export", "verify", "backup", "restore", "recover", "check-upgrade", "forget"})) return "Data commands";
    if (is_one_of({"certs", "token", "key", "audit"})) return "Security commands";
    if (is_one_of({"fault", "drill"})) return "Testing commands";
    return "Other commands";
  }

  static void fill_in_footers(CLI::App& command, const example_names& names) {
    command.footer(with_program_name(with_names(command.get_footer(), names)));
    for (auto* const sub : command.get_subcommands([](CLI::App*) { return true; })) fill_in_footers(*sub, names);
  }

  void add_own(const program_command& own) {
    auto& values = own_values_.emplace_back(own.arguments.size());
    auto& c = add_command(app_, own.name.c_str(), own.help.c_str(), [&own, &values] { return own.run(values); });
    take_arguments(c, own.arguments, values);
    c.footer(own.footer);
  }

  void add_of_module(const module_command& added) {
    auto& values = own_values_.emplace_back(added.arguments.size());
    const auto known = app_.get_subcommands([&](CLI::App* group) { return group->get_name() == added.group; });
    auto& group = known.empty() ? *add_group(added.group.c_str(), added.help.c_str()).footer(added.footer) : *known.front();
    auto& c = add_remote(group, added.name.c_str(), added.help.c_str(),
                         [this, &added, &values] { return run_module_command(node(), added, values); });
    take_arguments(c, added.arguments, values);
    c.add_option("--token", args_.token, "A manager's token")->envname("CREMA_TOKEN");
    c.footer(added.footer);
  }

  static void take_arguments(CLI::App& c, const std::vector<program_command::argument>& declared, std::vector<std::string>& values) {
    for (std::size_t i = 0; i < values.size(); ++i) {
      const auto& argument = declared[i];
      values[i] = argument.default_value.value_or("");
      auto* const option = c.add_option(argument.name, values[i], argument.help)->required(!argument.default_value)->capture_default_str();
      if (!argument.choices.empty()) option->check(CLI::IsMember(argument.choices));
    }
  }

  void add_serve() {
    auto& c = add_command(app_, "serve", "Run a node", [this] {
      return actions_.serve({args_.system, settings(), [this] { return settings(); }, sources()});
    });
    take_system_or_all(c);
    take_settings(c);
    c.add_option("--listen", args_.listen, "Address of the HTTP API (http.listen)")->type_name("HOST:PORT");
    c.add_option("--node", args_.node_name, "This node's name in a cluster (cluster.node)")->type_name("NAME");
    c.add_option("--cluster-listen", args_.node_listen, "Address for peer connections (cluster.listen)")->type_name("HOST:PORT");
    c.add_option("--join", args_.join, "Peer address of a cluster node; repeat for each node (cluster.join)")
        ->type_name("HOST:PORT")
        ->allow_extra_args(false);
    c.add_option("--contexts", args_.contexts, "Run only these contexts, as a microservice; none: a gateway (cluster.contexts)")
        ->type_name("NAME,…");
    c.footer(
        "Examples:\n  crema serve {system} --config settings.json --data ./data\n"
        "  crema serve --listen 0.0.0.0:8080 --set log.level=debug\n"
        "  crema serve --all                                 each system below /SYSTEM, with data in ./data/SYSTEM\n"
        "  CREMA_LOG__LEVEL=debug crema serve\n"
        "  crema serve --node n2 --cluster-listen 10.0.0.2:7000 --join 10.0.0.1:7000 --join 10.0.0.3:7000\n"
        "                                                  one of several nodes: docs/cluster.md\n"
        "  crema serve --contexts {other} --node {other} --cluster-listen 10.0.0.4:7000 --join 10.0.0.1:7000 …\n"
        "                                                  one context in a process of its own: docs/microservices.md\n"
        "Stop it with SIGTERM: requests in flight finish first.");
  }

  void add_launch() {
    auto& c = add_command(app_, "launch", "Run microservices or a cluster on this machine, and supervise the processes",
                          [this] { return actions_.launch(launching()); });
    auto& o = args_.launch;
    take_system(c, "SYSTEM");
    auto* const services = c.add_flag("--services", args_.as_services, "One node for each microservice, and a gateway");
    c.add_option("--cluster", o.nodes, "This many nodes, each with all contexts")->check(CLI::Range(1, 9))->excludes(services);
    c.add_option("--only", o.only, "Start only this node, beside the others")->type_name("NAME");
    c.add_flag_callback(
        "--no-restart", [&o] { o.restarts = false; }, "Leave a process down when it has ended");
    c.add_flag("--dry-run", o.dry_run, "Print the name, URL and directory of each node, and start nothing");
    take_settings(c);
    c.get_option("--data")->description("The directory that has those of the nodes; default: SYSTEM/LAYOUT in data.directory");
    c.add_option("--listen", args_.listen, "The first node's HTTP address; the others have the next ports")->type_name("HOST:PORT");
    c.add_option("--cluster-listen", args_.node_listen, "The same for peer connections")->type_name("HOST:PORT");
    c.footer(
        "A process that crashes is restarted with a backoff. After SIGTERM, it is restarted at once, from the program's current file.\n"
        "Ctrl-C, or closing the terminal, stops all. See docs/launcher.md.\n"
        "Examples:\n"
        "  crema launch --services\n"
        "  crema launch --cluster 3 --listen 127.0.0.1:9090 --cluster-listen 127.0.0.1:9100\n"
        "  crema launch --services --no-restart              a process that you kill stays down\n"
        "  crema launch --services --only {other}            start it again");
  }

  void add_context() {
    auto& group = add_group("context", "List, stop and start the contexts of a running node");
    add_remote(group, "list", "List the contexts and their states", [this] {
      return node().list("/actuator/contexts", "contexts", {"name", "state", "active", "outbox"}, "This node has no contexts.");
    });
    for (const bool running : {false, true}) {
      auto& c =
          add_remote(group, running ? "start" : "stop", running ? "Start a stopped context" : "Stop a context; its durable messages wait",
                     [this, running] { return switch_context(node(), args_.context, running); });
      c.add_option("NAME", args_.context, "The context")->required();
    }
    group.footer("Examples:\n  crema context list\n  crema context stop {other}\n  crema context start {other}");
  }

  void add_health() {
    auto& c = add_remote(app_, "health", "List what is wrong in the whole system, and what to do",
                         [this] { return show_health(args_.live ? node() : any_node(), args_.live); });
    c.add_flag("--live", args_.live, "Check only the liveness of this node; a node that fails this check needs a restart");
    c.footer(
        "Every node gives the same list. Exit code 0: UP. 1: DEGRADED, or no response.\nThe fault may be in another process, so a probe "
        "should use --live or /actuator/health.\nExamples:\n  crema health\n  crema health --live --url "
        "http://127.0.0.1:8081");
  }

  void add_supervisors() {
    auto& c = add_remote(app_, "supervisors", "Show a running node's supervision tree, with circuits, slots and restarts",
                         [this] { return show_supervisors(node(), args_.all); });
    c.add_flag("--all", args_.all, "Also list the children that have nothing to report");
    c.footer("Examples:\n  crema supervisors\n  crema supervisors --all --json");
  }

  void add_actors() {
    auto& c = add_remote(app_, "actors", "List a running node's active actors and stuck steps, worst first",
                         [this] { return show_actors(node(), args_.actors, args_.watch, err_); });
    c.add_option("WHAT", args_.actors, "Only the actors of this context, or one aggregate with its mailbox")
        ->type_name("CONTEXT|CONTEXT/NUMBER");
    c.add_flag("--watch", args_.watch, "Refresh every second");
    c.footer(
        "The actor with the oldest unfinished message comes first. Its mailbox includes the message that it is handling.\n"
        "States:\n"
        "  stuck       its step has held a thread for over 2 s; the stack shows where\n"
        "  running     it is in a step, and may be waiting for a partner\n"
        "  queued      it has messages, and waits for a thread\n"
        "  restarting  it has failed, and waits for its restart\n"
        "  idle        its mailbox is empty\n"
        "A step is abandoned after runtime.stepTimeoutMs: its thread is lost, and its message becomes a dead letter.\n"
        "Examples:\n"
        "  crema actors --watch\n"
        "  crema actors {other}\n"
        "  crema actors {other}/17\n"
        "  crema actors --json | jq .stuck");
  }

  void add_cluster() {
    auto& group = add_group("cluster", "Inspect and manage the nodes of a cluster");
    auto& s = add_remote(group, "status", "Show leaders, followers and problems",
                         [this] { return args_.watch ? watch_cluster(any_node(), err_) : show_cluster(any_node()); });
    s.add_flag("--watch", args_.watch, "Refresh every second");
    auto& d = add_remote(group, "drain", "Take a node out of service, and wait until it can be stopped",
                         [this] { return drain_node(node(), args_.node_name, args_.timeout, err_); });
    d.add_option("NODE", args_.node_name, "Name of the node")->required();
    d.add_option("--timeout", args_.timeout, "How long to wait: 30s, 10m, 2h")->capture_default_str();
    d.footer(
        "Exit code 0: the node can be stopped. 1: a shard would lose its majority, or the timeout expired.\n"
        "Examples:\n"
        "  crema cluster drain n2 --timeout 2h");
    const cluster_change changes[] = {{"add", "Undo drain or lead for a node; a new node joins when it starts", " is back in service."},
                                      {"lead", "Transfer leadership to a node", " leads."},
                                      {"remove", "Remove a permanently lost node from the cluster", " was removed from the cluster."}};
    for (const auto& what : changes) {
      auto& c =
          add_remote(group, what.name.c_str(), what.help.c_str(), [this, what] { return change_node(node(), args_.node_name, what); });
      c.add_option("NODE", args_.node_name, "Name of the node")->required();
    }
    group.footer("Examples:\n  crema cluster status --watch\n  crema cluster drain n2");
  }

  void add_certs() {
    auto& c = add_command(app_, "certs", "Create development certificates",
                          [this] { return actions_.make_certificates(args_.directory, args_.names); });
    c.add_option("DIR", args_.directory, "Output directory; its certificate authority is reused, or created if missing")->required();
    c.add_option("NAME", args_.names, "Host names, addresses or cluster node names")->required()->check([](const std::string& name) {
      return config::is_host(name) ? std::string() : name + " is neither a host name nor an address";
    });
    c.footer(
        "Examples:\n  crema certs ./certificates localhost\n"
        "  crema serve --set http.certificateFile=certificates/localhost.pem --set http.keyFile=certificates/localhost-key.pem\n"
        "  curl --cacert certificates/authority.pem https://localhost:8080/");
  }

  // Adds the options for the claims of a token or key.
  void take_identity(CLI::App& c) {
    c.add_option("--role", args_.roles, "A role: manager, operator, or one that the system names")->required()->allow_extra_args(false);
    c.add_option("--claim", args_.claims, "A claim that identifies the principal's own rows, by field name")
        ->type_name("NAME=VALUE")
        ->allow_extra_args(false)
        ->check([](const std::string& text) { return config::is_assignment(text) ? std::string() : text + " is not NAME=VALUE"; });
  }
  std::vector<std::pair<std::string, std::string>> claims() const {
    std::vector<std::pair<std::string, std::string>> all;
    for (const auto& text : args_.claims) all.emplace_back(text.substr(0, text.find('=')), text.substr(text.find('=') + 1));
    return all;
  }

  void add_token() {
    auto& c = add_command(app_, "token", "Print a development token, without an authorization server", [this] {
      return actions_.make_token({args_.directory, args_.roles, claims(), args_.hours});
    });
    c.add_option("DIR", args_.directory, "Directory of the signing key, which is created on first use. A node needs DIR/tokens.json")
        ->required();
    take_identity(c);
    c.add_option("--hours", args_.hours, "Validity period")->capture_default_str()->check(CLI::Range(1, 87600));
    c.footer(
        "Examples:\n  crema token ./secrets --role customer --claim FIELD=VALUE\n"
        "  crema serve --set security.keysFile=secrets/tokens.json\n"
        "  curl -H \"Authorization: Bearer $(crema token ./secrets --role manager)\" http://127.0.0.1:8080/{collection}");
  }

  void add_key() {
    auto& c = add_command(app_, "key", "Authorize a program: print an API key for it, or register its certificate", [this] {
      return actions_.make_key({args_.directory, args_.names.front(), args_.roles, claims(), args_.certificate, args_.days});
    });
    c.add_option("FILE", args_.directory, "The list of machines, security.machinesFile. It stores only the key's digest")->required();
    c.add_option("NAME", args_.names, "Name of the machine; replaces an entry of the same name")->required()->expected(1);
    take_identity(c);
    c.add_option("--certificate", args_.certificate, "Common name (CN) of a client certificate to accept instead of a key");
    c.add_option("--days", args_.days, "Validity period; unlimited by default")->check(CLI::Range(1, 36500));
    c.footer(
        "A node reads the list when it starts, and on SIGHUP.\n"
        "Examples:\n  crema key machines.json reports --role manager > reports.key\n"
        "  crema serve --set security.machinesFile=machines.json\n"
        "  curl -H \"Authorization: Bearer $(cat reports.key)\" http://127.0.0.1:8080/{collection}");
  }

  void add_audit() {
    auto& group = add_group("audit", "Check the audit log of management actions and denied requests");
    auto& c = add_command(group, "verify", "Check the audit log for tampering", [this] {
      return actions_.verify_audit(std::filesystem::path(settings().get_text("data.directory")) / "logs" / "audit.log", args_.noted);
    });
    c.add_option("--noted", args_.noted, "A digest from an earlier run; proves that the log up to that line was not replaced");
    take_settings(c);
    group.footer("Exit code 1: the log was modified.\nExamples:\n  crema audit verify --data /var/lib/crema");
  }

  void add_waiting() {
    auto& h = add_remote(app_, "holds", "List a running node's pending steps, with their chain, age and waiters",
                         [this] { return show_holds(node(), args_.context); });
    h.add_option("--context", args_.context, "Only steps of this context");
    h.footer(
        "A step that an ask causes is pending until its chain commits. Nobody sees it, and other commands for its aggregate wait.\n"
        "Each line names the aggregate, the root of the chain, and who waits.\n"
        "Examples:\n"
        "  crema holds\n"
        "  crema holds --context {other}");
    auto& o = add_remote(app_, "outbox", "List, retry and drop a running node's waiting durable messages", [this] {
      return args_.action == "list" ? show_outbox(node(), args_.backlog) : change_backlog(node(), "outbox", args_.action, args_.backlog);
    });
    o.add_option("ACTION", args_.action, "What to do")->check(CLI::IsMember({"list", "retry", "drop"}))->capture_default_str();
    take_change(o);
    o.footer(
        "Problems are listed first, then the oldest messages. retry ends their back-off. drop moves them to the dead letters.\n"
        "Examples:\n"
        "  crema outbox\n"
        "  crema outbox --context {other} --json | jq .messages[0]\n"
        "  crema outbox drop --context {other} --older-than 1d --dry-run");
  }

  void take_filter(CLI::App& c) {
    auto& o = args_.backlog;
    c.add_option("ID", o.ids, "Only the entries with these ids");
    c.add_option("--context", o.context, "Only entries for this context or external service");
    c.add_option("--aggregate", o.aggregate, "Only entries from or to this aggregate, as CONTEXT/NUMBER");
    c.add_option("--kind", o.kind, "Only entries of this kind: " + CLI::detail::join(backlog_kinds, ", "));
    c.add_option("--message", o.message, "Only commands or calls of this name");
    c.add_option("--error", o.error, "Only entries whose last error contains this text");
    c.add_option("--older-than", o.older_than, "Only entries of at least this age: 30s, 10m, 2h, 7d");
    c.add_option("--newer-than", o.newer_than, "Only entries of less than this age");
  }

  void take_change(CLI::App& c) {
    take_filter(c);
    c.add_flag("--all", args_.backlog.all, "Allow a replay or a drop without a filter");
    c.add_flag("--dry-run", args_.backlog.dry_run, "Report what would be done, and change nothing");
  }

  CLI::App& add_change(CLI::App& group, const char* action, const char* help) {
    auto& c =
        add_remote(group, action, help, [this, &group, action] { return change_backlog(node(), group.get_name(), action, args_.backlog); });
    take_change(c);
    return c;
  }

  void add_calls() {
    auto& group = add_group("calls", "List, retry, drop and resolve the calls to external services; resume them after a restore");
    auto& o = args_.call;
    auto& list =
        add_remote(group, "list", "List the services and their pending calls", [this] { return show_calls(node(), args_.backlog); });
    take_filter(list);
    list.footer(
        "Problems are listed first, then the oldest calls; at most 100 calls of each shard. Search the service's dashboard for a key.");

    auto& retry = add_change(group, "retry", "Retry the matching calls now");
    retry.footer(
        "This only ends the back-off, and is always safe: the key and the request stay the same. An open circuit, the rate limit and\n"
        "the pause after a restore still apply.\n"
        "Examples:\n"
        "  crema calls retry 4711-1\n"
        "  crema calls retry --context {service}");

    auto& drop = add_change(group, "drop", "Move the matching calls to the dead letters");
    drop.footer(
        "Their aggregates get no result; to give them one, resolve the calls instead. An earlier attempt may have been executed.\n"
        "Examples:\n"
        "  crema calls drop --context {service} --older-than 2d --dry-run");

    auto& resolve = add_remote(group, "resolve", "Set the result of a call manually", [this] { return resolve_call(node(), args_.call); });
    resolve.add_option("ID", o.id, "Id of the call")->required();
    auto* const status = resolve.add_option("--status", o.status, "The HTTP status of the response that the service gave");
    resolve.add_option("--body-file", o.body_file, "A file with the body of that response")->type_name("FILE")->needs(status);
    resolve.add_flag("--unknown", o.unknown, "Record the result as unknown")->excludes(status);
    resolve.footer(
        "This cannot be undone, and the call is never sent again. First search the service's dashboard or request log for its key.\n"
        "The system reads your response as it would read the service's, and refuses one that does not settle the call.\n"
        "With --unknown the aggregate receives an unknown result; if it has no command for that, the call becomes a dead letter.\n"
        "Examples:\n"
        "  crema calls resolve 4711-1 --status 200 --body-file response.json\n"
        "  crema calls resolve 4711-1 --unknown");

    auto& resume =
        add_remote(group, "resume", "End the pause after a restore", [this] { return resume_calls(node(), args_.call.service); });
    resume.add_option("--service", o.service, "Only the calls to this service");
    resume.footer(
        "After a restore, a service may have made changes that the restored data lacks, so calls that change something are\n"
        "paused. A system that reconciles with the service resumes them automatically. Otherwise compare the waiting calls with the\n"
        "service's records, resolve those that must not be sent, and then resume. It applies to all shards.\n"
        "Examples:\n"
        "  crema calls list\n"
        "  crema calls resume --service {service}");
    group.footer("Examples:\n  crema calls list\n  crema calls retry 4711-1\n  crema calls resolve --help\n  crema calls resume --help");
  }

  void add_schedules() {
    add_remote(app_, "schedules", "List the schedules of a running node, with their last and next due time", [this] {
      return node().list("/actuator/schedules", "schedules", {"name", "cron", "timeZone", "lastDue", "nextDue"},
                         "This system has no schedules.");
    }).footer("The settings NAME.cron and NAME.timeZone change a schedule.\nExamples:\n  crema schedules");
  }

  void add_books() {
    auto& c = add_remote(app_, "books", "Show whether a running node's books (double-entry checks) balance",
                         [this] { return show_books(node()); });
    c.footer(
        "A book is pending while work may be in progress, and broken when its sides differ for longer than books.pendingSeconds.\n"
        "Exit code 1: a book is broken.\n"
        "Examples:\n"
        "  crema books\n"
        "  crema books --json | jq .status");
  }

  void add_events() {
    auto& c =
        add_remote(app_, "events", "Print the event stream of a running node", [this] { return print_events(node(), args_.events, err_); });
    c.add_option("--from", args_.events.from, "The first offset, optionally prefixed with its history id: 0123456789abcdef-17");
    c.add_flag("--follow", args_.events.follow, "Keep printing new events");
    c.add_option("--type", args_.events.type, "Only events of this type");
    c.add_option("--context", args_.events.context, "Only events of this context");
    c.add_option("--id", args_.events.id, "Only events of the aggregate with this number");
    c.footer("Examples:\n  crema events --follow\n  crema events --type {event} --json | jq .\n  crema events --context {context} --id 1");
  }

  void add_export() {
    auto& c = add_remote(app_, "export", "Export the collections of a running node as tables for DuckDB",
                         [this] { return export_tables(node(), actions_.declarations(), args_.directory); });
    c.add_option("DIR", args_.directory, "A new or empty directory")->required();
    c.add_option("--token", args_.token, "A manager's token")->envname("CREMA_TOKEN");
    c.footer(
        "Each list is a table of its own. An export is not a snapshot: rows may change while it is written. See docs/sql.md.\n"
        "Examples:\n"
        "  crema export tables\n"
        "  duckdb -cmd \"IMPORT DATABASE 'tables'\"");
  }

  void add_trace() {
    auto& c = add_remote(app_, "trace", "Print the causal tree of an aggregate, or the spans of a recent request",
                         [this] { return show_trace(node(), terminal_of_stdout(), args_.traced, args_.mermaid, actions_.declarations); });
    c.add_option("WHAT", args_.traced,
                 "An aggregate, or the traceId of a response; add the system prefix if the node serves several systems")
        ->required()
        ->type_name("CONTEXT/NUMBER|TRACE_ID");
    c.add_flag("--mermaid", args_.mermaid, "A sequence diagram of an aggregate, as Mermaid text");
    c.footer(
        "Examples:\n"
        "  crema trace {context}/1\n"
        "  crema trace {system}/{context}/1    on a node that serves every system\n"
        "  crema trace 4bf92f3577b34da6a3ce929d0e0e4736    also works for a rejected request\n"
        "  crema trace {context}/1 --mermaid > {context}-1.mmd\n"
        "  crema trace {context}/1 --json | jq .steps[0]");
  }

  void add_verify() {
    auto& c = add_command(app_, "verify", "Check a data directory: format, checksums, state against journal", [this] {
      return actions_.verify({args_.system, settings(), args_.rebuild_views, args_.json});
    });
    c.add_flag("--rebuild-views", args_.rebuild_views, "Also rebuild every view from the journal and compare it");
    c.add_flag("--json", args_.json, "Print JSON");
    take_system(c, "--system");
    take_settings(c);
    c.footer(
        "Stop the node first. The data file's pages are checked first: if they are damaged, the report lists\n"
        "them and nothing else. Otherwise the journal is read once, and all derived data is compared with it.\n"
        "Exit code 1: problems were found; the report says where, and how to repair them.\n"
        "Examples:\n"
        "  crema verify --data ./data\n"
        "  crema verify --rebuild-views\n"
        "  crema verify --json | jq .faults");
  }

  void add_backup() {
    auto& b =
        add_remote(app_, "backup", "Take a consistent online backup of a running node", [this] { return backup(node(), args_.directory); });
    b.add_option("DIR", args_.directory, "A directory on the node's machine: new or empty")->required();
    b.footer(
        "For a continuous backup to a directory or a bucket, set backup.url.\n"
        "Examples:\n"
        "  crema backup /var/backups/crema-1");

    auto& r = add_command(app_, "restore", "Create a data directory from a backup", [this] { return actions_.restore(restoring()); });
    r.add_option("BACKUP", args_.directory, "The directory of a backup, or the backup.url of a continuous backup")->required();
    r.add_option("--to", args_.restore_to, "The last event to keep: its offset, or a time; by default all")->type_name("SEQ|TIME");
    r.add_flag("--dry-run", args_.dry_run, "Report what would be restored, and write nothing");
    r.add_flag("--replay", args_.replay, "Derive all rows from the journal again, instead of copying them");
    r.add_option("--erasures", args_.erasures, "Also repeat the erasures in this file: 'erasures' of a data directory or another backup")
        ->check(CLI::ExistingFile);
    r.add_option("--shards", args_.shards, "Number of shards to restore into (cluster.shards); default: unchanged")
        ->check(CLI::Range(1, 64));
    r.add_option("--microservices", args_.microservices,
                 "Split to restore into: each, none, or groups as in cluster.microservices; default: unchanged")
        ->type_name("SPLIT")
        ->delimiter(',')
        ->allow_extra_args(false);
    take_system(r, "--system");
    take_settings(r);
    r.footer(
        "A full backup is copied, and every checksum is checked. --to and other --shards replay its journal.\n"
        "With a time, the restore ends at the last record up to that time. If the clock was set back, a time can occur more than\n"
        "once: then the matching offsets are listed. An offset or a time that is not in the journal is refused, with the\n"
        "valid range. In a damaged backup, only the journal has to be readable up to --to: the rest is rebuilt.\n"
        "Examples:\n"
        "  crema restore /var/backups/crema-1 --data ./data-restored\n"
        "  crema restore s3://bucket/crema --data ./data --set backup.s3.credentialsFile=./key\n"
        "  crema restore /var/backups/crema-1 --data ./yesterday --to 2021-02-25T04:28:24Z\n"
        "  crema restore /var/backups/crema-1 --data ./before --to 4711\n"
        "  crema restore /var/backups/crema-1 --to 4711 --dry-run\n"
        "  crema restore /mnt/archive/crema-1 --data ./data-new --erasures ./data/erasures\n"
        "  crema restore ./data --data ./data-3 --shards 3            split one node's data into three shards\n"
        "  crema restore ./data --data ./split --microservices each   one directory for each context");
  }

  void add_recover() {
    auto& c = add_command(app_, "recover", "Bring back a shard or microservice whose data are damaged, lost or reverted", [this] {
      return actions_.recover({settings(), args_.directory, args_.recovered, args_.yes});
    });
    c.add_option("--from", args_.directory, "A single or continuous backup; default: backup.url")->type_name("BACKUP");
    c.add_option("--shard", args_.recovered,
                 "A microservice, a shard's number, or coordination; may be repeated. Default: those in the directory, or cluster.contexts")
        ->type_name("NAME|N")
        ->allow_extra_args(false);
    c.add_flag("--yes", args_.yes, "Recover. Without it, only print what would be kept and lost");
    take_system(c, "--system");
    take_settings(c);
    c.footer(
        "Stop this node first; other microservices and shards keep running. If a majority of the shard's replicas still runs,\n"
        "you do not need this command: start the node with an empty directory.\n"
        "It keeps the directory (its data file and the intact part of its log), unless the backup has changes that this lacks.\n"
        "The node becomes the only member of the shard, in a new history. The former files are kept in the folder 'replaced'.\n"
        "Then start the node as usual, and settle what was lost with crema losses. See docs/operate/recover.md.\n"
        "Exit code 1: nothing was recovered, also because --yes is missing.\n"
        "Examples:\n"
        "  crema recover --data ./data                   a damaged log, a reverted volume, or the last node of a cluster\n"
        "  crema recover --data ./data --yes\n"
        "  crema recover --data ./data --from s3://bucket/live --shard {other} --yes    a microservice has lost its disk\n"
        "  crema recover --data ./n3 --from /var/backups/crema-1 --shard 2 --yes");
  }

  void add_check_upgrade() {
    auto& c = add_command(app_, "check-upgrade", "Report what this build would change in the data of a backup", [this] {
      return actions_.check_upgrade({"", settings(), args_.directory, {}, {}, true, {}});
    });
    c.add_option("BACKUP", args_.directory, "The directory of a backup, or the backup.url of a continuous backup")->required();
    take_settings(c);
    c.footer(
        "Run it with the new build, before you deploy that. It changes nothing. It reports whether a node would start,\n"
        "what it would rebuild, and which states and view rows it computes differently, with counts and examples.\n"
        "Exit code 1: a node would not start, a function throws, or rows differ and their version was not raised.\n"
        "Examples:\n"
        "  crema check-upgrade /var/backups/crema-1\n"
        "  crema check-upgrade s3://bucket/crema --set backup.s3.credentialsFile=./key");
  }

  void add_forget() {
    auto& c = add_remote(app_, "forget", "Erase a person's data on a running node or cluster", [this] {
      if (args_.list) return node().list("/actuator/erasures", "erasures", {"id", "requestedAt", "state"}, "There are no erasures.");
      if (args_.subjects.empty()) throw usage_error("name the person, as in FIELD=TEXT or CONTEXT/NUMBER, or give --list");
      return forget(node(), args_.subjects, args_.dry_run, args_.timeout, err_);
    });
    auto* const subjects = c.add_option("SUBJECT", args_.subjects, "FIELD=TEXT of a personal field, or an aggregate as CONTEXT/NUMBER");
    auto* const list = c.add_flag("--list", args_.list, "List the erasures and their progress")->excludes(subjects);
    c.add_flag("--dry-run", args_.dry_run, "Print the person's data as JSON, and erase nothing")->excludes(list);
    c.add_option("--timeout", args_.timeout, "How long to wait: 30s, 10m, 2h")->capture_default_str();
    c.footer(
        "This cannot be undone. Amounts and books stay. Take a full backup afterwards: older ones still have the data.\n"
        "Exit code 0: the erasure is complete on all nodes. 1: no data matches, or the timeout expired.\n"
        "Examples:\n"
        "  crema forget {personal}=TEXT --dry-run >person.json\n"
        "  crema forget {personal}=TEXT {context}/17\n"
        "  crema forget --list");
  }

  void add_dead_letters() {
    auto& group = add_group("deadletters", "List, replay and drop dead letters (messages that could not be handled)");
    take_filter(add_remote(group, "list", "List the oldest 1,000 dead letters of each shard, with their errors",
                           [this] { return show_dead_letters(node(), args_.backlog); }));
    add_change(group, "replay", "Replay the matching dead letters, oldest first");
    add_change(group, "drop", "Discard the matching dead letters permanently");
    group.footer(
        "Examples:\n"
        "  crema deadletters list\n"
        "  crema deadletters list 3    its whole error, with the stack trace of a crash\n"
        "  crema deadletters replay 3\n"
        "  crema deadletters replay --context {other} --error timeout --dry-run\n"
        "  crema deadletters drop --older-than 30d");
  }

  void add_losses() {
    auto& group = add_group("losses", "List and settle the open items that a loss of records has left");
    auto& o = args_.settlement;
    add_remote(group, "list", "List the open items and the settlements", [this] { return show_losses(node()); });
    auto& resolve = add_remote(group, "resolve", "Close an item that has been corrected, so that its books balance",
                               [this] { return settle_losses(node(), "resolve", args_.settlement); });
    resolve.add_option("ID", o.id, "The item, as the list shows it")->required();
    resolve.add_option("--reason", o.reason, "What was done; it is recorded");
    auto& write_off = add_remote(group, "write-off", "Close an item, and accept its differences in the books",
                                 [this] { return settle_losses(node(), "write-off", args_.settlement); });
    write_off.add_option("ID", o.id, "The item, as the list shows it");
    write_off.add_flag("--all", o.all, "All open items")->excludes("ID");
    write_off.add_option("--reason", o.reason, "Why; it is recorded")->required();
    group.footer(
        "Examples:\n"
        "  crema losses list\n"
        "  crema losses write-off --all --reason 'Lost with a disk'");
  }

  void add_faults() {
    auto& group = add_group("fault", "Inject, list and clear faults on a running node");
    auto& a = add_remote(group, "add", "Add a fault", [this] { return add_fault(node(), args_.fault, args_.shard); });
    auto& f = args_.fault;
    a.add_option(
         "TARGET", f.target,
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
    a.add_option("--delay", f.delay, "slow, block, slow-disk, delay, reorder: the delay in ms: 400-620");
    a.add_option("--by", f.by, "jump, wrong-clock: the offset of the wall clock: 1h, --by=-90s");
    a.add_option("--seed", f.seed, "Random seed, for repeatable faults");
    a.add_option("--note", f.note, "A note to show in the list of faults");
    a.add_option("--shard", args_.shard, "Affect only this shard; default: all shards");
    a.footer(
        "Examples:\n  crema fault add {other} --kind slow --delay 400-620 --for 30s\n"
        "  crema fault add '{context}->{other}' --kind drop --rate 0.1\n  crema fault add {other}/17 --kind throw --count 3\n"
        "  crema fault add {other} --kind block --delay 500\n  crema fault add {other}/17 --kind loop --for 30s\n"
        "  crema fault add {other}/partition-3 --kind crash --count 2\n  crema fault add journal --kind slow --delay 50\n"
        "  crema fault add {service}/responses --kind drop --count 1\n  crema fault add node --kind kill");
    add_remote(group, "list", "List the faults and how often each fired", [this] {
      return node().list("/actuator/faults", "faults",
                         {"id", "shard", "target", "kind", "state", "fired", "rate", "count", "durationMs", "delayMinMs", "delayMaxMs",
                          "byMs", "seed", "note"},
                         "There are no faults.");
    });
    auto& c =
        add_remote(group, "clear", "Remove one fault or all faults", [this] { return clear_faults(node(), args_.fault_id, args_.shard); });
    c.add_option("ID", args_.fault_id, "Number of the fault; default: all faults");
    c.add_option("--shard", args_.shard, "Only in this shard; default: all shards");
    group.footer(
        "The node must run with faults.enabled. If it has an http.managementToken, give that with --token or CREMA_TOKEN.\n"
        "Examples:\n  crema fault add {other} --kind slow --delay 400-620 --for 30s\n  crema fault list\n  crema fault clear");
  }

  void add_config() {
    auto& group = add_group("config", "Inspect settings");
    auto& c = add_command(group, "explain", "Print every setting: meaning, default, bounds, value and source", [this] {
      const auto v = settings();
      out_ << (args_.json ? dump_json(config::explain_json(v), 2) + '\n' : config::explain_text(v));
      return ok;
    });
    take_system_or_all(c);
    take_settings(c);
    c.add_option("--listen", args_.listen, "Address of the HTTP API (http.listen)")->type_name("HOST:PORT");
    c.add_flag("--json", args_.json, "Print JSON");
    c.footer("Examples:\n  crema config explain --config settings.json\n  crema config explain | grep -A3 bulkhead.openMs");
  }

  config::values settings() const { return config::load(actions_.settings(args_.system), sources()); }

  config::sources sources() const {
    config::sources from{args_.config_file, config::process_environment(), actions_.presets.flags};
    for (const auto& s : args_.sets) {
      const auto equals = s.find('=');
      if (equals == std::string::npos) throw usage_error("--set " + s + ": must be NAME=VALUE");
      from.flags.push_back({s.substr(0, equals), s.substr(equals + 1), "--set"});
    }
    if (!args_.data.empty()) from.flags.push_back({"data.directory", args_.data, "--data"});
    if (!args_.listen.empty()) from.flags.push_back({"http.listen", args_.listen, "--listen"});
    if (!args_.node_name.empty()) from.flags.push_back({"cluster.node", args_.node_name, "--node"});
    if (!args_.node_listen.empty()) from.flags.push_back({"cluster.listen", args_.node_listen, "--cluster-listen"});
    if (!args_.join.empty()) from.flags.push_back({"cluster.join", CLI::detail::join(args_.join, ","), "--join"});
    if (!args_.contexts.empty()) from.flags.push_back({"cluster.contexts", args_.contexts, "--contexts"});
    if (!actions_.inherited_address.empty()) from.flags.push_back({"http.listen", actions_.inherited_address, "LISTEN_FDS"});
    return from;
  }

  launch_options launching() const {
    const auto declared = actions_.settings(args_.system);
    config::registry unchecked;
    for (const auto& d : declared.all()) unchecked.add(d.name, d, d.meaning, d.default_value);
    auto o = args_.launch;
    o.system = args_.system;
    o.settings = config::load(unchecked, sources());
    if (!args_.as_services && o.nodes == 0) throw usage_error("choose a layout: --services, or --cluster 3");
    o.serve_command = {o.typed.front(), "serve", o.system};
    if (!args_.config_file.empty()) o.serve_command.insert(o.serve_command.end(), {"--config", args_.config_file});
    for (const auto& s : args_.sets) o.serve_command.insert(o.serve_command.end(), {"--set", s});
    return o;
  }

  restore_options restoring() const {
    const bool names_system = app_.get_subcommand("restore")->count("--system") > 0;
    restore_options o{names_system ? args_.system : "", settings(), args_.directory, {}, {}, args_.dry_run, args_.erasures, args_.shards};
    o.replay = args_.replay;
    o.microservices = args_.microservices;
    if (args_.restore_to.empty()) return o;
    timestamp time;
    if (const auto sequence = number_from<std::uint64_t>(args_.restore_to))
      o.to_sequence = *sequence;
    else if (parse_iso_text(args_.restore_to, time))
      o.to_time = time;
    else
      throw usage_error("--to " + args_.restore_to + ": must be an event's offset, or a time such as 2021-02-25T04:28:24.716Z");
    return o;
  }

  remote node() const { return {args_.url, args_.token, out_, args_.json}; }

  // For a report that every node gives. If the node at --url is down, another one of its launcher is asked.
  remote any_node() const {
    const auto answers = [](const remote& one) {
      constexpr std::chrono::seconds limit{2};
      try {
        one.send(one.request("GET", "/actuator/health/liveness", {}, limit));
        return true;
      } catch (const unreachable&) { return false; }
    };
    const auto urls = announced_nodes(args_.url);
    if (urls.empty() || answers(node())) return node();
    for (const auto& url : urls) {
      remote other(url, args_.token, out_, args_.json);
      if (!answers(other)) continue;
      err_ << args_.url << " does not answer. This is the report of " << url << ".\n";
      return other;
    }
    return node();
  }

  const actions& actions_;
  std::ostream& out_;
  std::ostream& err_;
  CLI::App app_{"Serves and operates durable actors: " + CLI::detail::join(actions_.systems, ", "), program_name()};
  std::list<std::vector<std::string>> own_values_;  ///< the arguments of the program's and its modules' commands
  arguments args_;
  std::vector<CLI::App*> remote_commands_;
  std::function<int()> chosen_;
};

}  // namespace

bool is_command(const std::string& word, const actions& does) {
  std::ostringstream unused;
  return command_line(does, unused, unused).has_command(word);
}

int run(int argc, const char* const* argv, const actions& does, std::ostream& out, std::ostream& err) {
  return command_line(does, out, err).run(argc, argv);
}

}  // namespace crema::cli
