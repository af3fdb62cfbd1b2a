// The commands that resolve stuck work: context, outbox, calls, deadletters, losses and senders.
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "app/cli/command_line/commands.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/backlog.hpp"

namespace crema::cli {

namespace {

struct call_options {
  std::string id, service, body_file;
  std::optional<unsigned> status;
  bool unknown = false;
};

struct repair_arguments {
  std::string context, sender, action = "list";
  backlog_options backlog;
  call_options call;
  settlement_options settlement;
};

// The time limit for stopping or starting a bounded context. It is long, because a stop waits for the messages that are being handled.
constexpr std::chrono::seconds switch_limit{120};

int switch_context(const remote& node, const std::string& name, bool running) {
  return node.change(
      node.request("POST", "/actuator/contexts/" + percent_encoded(name) + (running ? "/start" : "/stop"), "{}", switch_limit),
      name + (running ? " is running."
                      : with_program_name(" is stopped. Its durable messages wait; start it with: crema context start ") + name));
}

int resume_calls(const remote& node, const std::string& service) {
  const auto query = service.empty() ? "" : "?service=" + percent_encoded(service);
  return node.change(node.request("POST", "/actuator/calls/resume" + query, "{}"), "The pause has ended, and calls are sent again.");
}

int resolve_call(const remote& node, const call_options& o) {
  if (!o.unknown && !o.status) throw usage_error("specify the result of the call: --status with --body-file, or --unknown");
  nlohmann::json wanted{{"result", "unknown"}};
  if (o.status) {
    std::ifstream file(o.body_file, std::ios::binary);
    if (!o.body_file.empty() && !file)
      throw usage_error("--body-file " + o.body_file + ": cannot be read; check the path and the file's permissions");
    wanted = {{"response", {{"status", *o.status}, {"body", std::string(std::istreambuf_iterator<char>(file), {})}}}};
  }
  return node.change(node.request("POST", "/actuator/calls/" + percent_encoded(o.id) + "/resolve", dump_json(wanted)),
                     "Call " + o.id + (o.unknown ? " is resolved: its result is unknown." : " is resolved with the given response."));
}

void add_filter_options(repair_arguments& args, CLI::App& c) {
  auto& o = args.backlog;
  c.add_option("ID", o.ids, "Only the entries with these ids");
  c.add_option("--context", o.context, "Only entries for this context or external service");
  c.add_option("--aggregate", o.aggregate, "Only entries from or to this aggregate, as CONTEXT/ID");
  c.add_option("--kind", o.kind, "Only entries of this kind: " + CLI::detail::join(backlog_kinds, ", "));
  c.add_option("--message", o.message, "Only commands or calls of this name");
  c.add_option("--error", o.error, "Only entries whose last error contains this text");
  c.add_option("--older-than", o.older_than, "Only entries of at least this age: 30s, 10m, 2h, 7d");
  c.add_option("--newer-than", o.newer_than, "Only entries of less than this age");
}

void add_change_options(repair_arguments& args, CLI::App& c) {
  add_filter_options(args, c);
  c.add_flag("--all", args.backlog.all, "Allow a replay or a drop without a filter");
  c.add_flag("--dry-run", args.backlog.dry_run, "Report what would be done, and change nothing");
}

CLI::App& add_change(command_line& line, repair_arguments& args, CLI::App& group, const char* action, const char* help) {
  auto& c =
      line.add_remote(group, action, help, [&, action] { return change_backlog(line.node(), group.get_name(), action, args.backlog); });
  add_change_options(args, c);
  return c;
}

void add_context(command_line& line, repair_arguments& args) {
  auto& group = line.add_group("context", "List, stop and start the contexts of a running node");
  line.add_remote(group, "list", "List the contexts and their states", [&] {
    return line.node().list("/actuator/contexts", "contexts", {"name", "state", "active", "outbox"}, "This node has no contexts.");
  });
  for (const bool running : {false, true}) {
    auto& c = line.add_remote(group, running ? "start" : "stop",
                              running ? "Start a stopped context" : "Stop a context; its durable messages wait",
                              [&, running] { return switch_context(line.node(), args.context, running); });
    c.add_option("NAME", args.context, "The name of the bounded context")->required();
  }
  group.footer("Examples:\n  crema context list\n  crema context stop {other}\n  crema context start {other}");
}

void add_outbox(command_line& line, repair_arguments& args) {
  auto& o = line.add_remote(line.root(), "outbox", "List, retry and drop a running node's waiting durable messages", [&] {
    return args.action == "list" ? show_outbox(line.node(), args.backlog)
                                 : change_backlog(line.node(), "outbox", args.action, args.backlog);
  });
  o.add_option("ACTION", args.action, "What to do")->check(CLI::IsMember({"list", "retry", "drop"}))->capture_default_str();
  add_change_options(args, o);
  o.footer(
      "Problems are listed first, then the oldest messages. 'retry' sends the matching messages now, without waiting for their\nbackoff. "
      "'drop' moves them to the dead letters.\n"
      "Examples:\n"
      "  crema outbox\n"
      "  crema outbox --context {other} --json | jq .messages[0]\n"
      "  crema outbox drop --context {other} --older-than 1d --dry-run");
}

void add_calls(command_line& line, repair_arguments& args) {
  auto& group = line.add_group("calls", "List, retry, drop and resolve the calls to external services; resume them after a restore");
  auto& o = args.call;
  auto& list =
      line.add_remote(group, "list", "List the services and their pending calls", [&] { return show_calls(line.node(), args.backlog); });
  add_filter_options(args, list);
  list.footer(
      "Problems are listed first, then the oldest calls; at most 100 calls of each shard.\nTo see what the service did with a call, search "
      "the service's dashboard for the call's key.");

  auto& retry = add_change(line, args, group, "retry", "Retry the matching calls now");
  retry.footer(
      "This only ends the backoff, and is always safe: the key and the request stay the same. An open circuit, the rate limit and\n"
      "the pause after a restore still apply.\n"
      "Examples:\n"
      "  crema calls retry 4711-1\n"
      "  crema calls retry --context {service}");

  auto& drop = add_change(line, args, group, "drop", "Move the matching calls to the dead letters");
  drop.footer(
      "The aggregate that made a dropped call gets no result. To give it a result, use 'resolve' instead.\nThe service may already have "
      "executed an earlier attempt of the call.\n"
      "Examples:\n"
      "  crema calls drop --context {service} --older-than 2d --dry-run");

  auto& resolve =
      line.add_remote(group, "resolve", "Set the result of a call manually", [&] { return resolve_call(line.node(), args.call); });
  resolve.add_option("ID", o.id, "Id of the call")->required();
  auto* const status = resolve.add_option("--status", o.status, "The HTTP status of the response that the service gave");
  resolve.add_option("--body-file", o.body_file, "A file with the body of that response")->type_name("FILE")->needs(status);
  resolve.add_flag("--unknown", o.unknown, "Record the result as unknown")->excludes(status);
  resolve.footer(
      "This cannot be undone, and the call is never sent again. First search the service's dashboard or request log for the call's key.\n"
      "Your response is handled as if the service had sent it. It is rejected if it does not determine the call's result.\n"
      "With --unknown the aggregate receives an unknown result; if it has no command for that, the call becomes a dead letter.\n"
      "Examples:\n"
      "  crema calls resolve 4711-1 --status 200 --body-file response.json\n"
      "  crema calls resolve 4711-1 --unknown");

  auto& resume = line.add_remote(group, "resume", "Resume the calls that were paused after a restore",
                                 [&] { return resume_calls(line.node(), args.call.service); });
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

void add_dead_letters(command_line& line, repair_arguments& args) {
  auto& group = line.add_group("deadletters", "List, replay and drop dead letters (messages that could not be handled)");
  add_filter_options(args, line.add_remote(group, "list", "List the oldest 1,000 dead letters of each shard, with their errors",
                                           [&] { return show_dead_letters(line.node(), args.backlog); }));
  add_change(line, args, group, "replay", "Replay the matching dead letters, oldest first");
  add_change(line, args, group, "drop", "Discard the matching dead letters permanently");
  group.footer(
      "Examples:\n"
      "  crema deadletters list\n"
      "  crema deadletters list 3    its whole error, with the stack trace of a crash\n"
      "  crema deadletters replay 3\n"
      "  crema deadletters replay --context {other} --error timeout --dry-run\n"
      "  crema deadletters drop --older-than 30d");
}

void add_losses(command_line& line, repair_arguments& args) {
  auto& group = line.add_group("losses", "List and settle the open items that remain after a loss of data");
  auto& o = args.settlement;
  line.add_remote(group, "list", "List the open items and the settlements", [&] { return show_losses(line.node()); });
  auto& resolve =
      line.add_remote(group, "resolve", "Close an item whose invariants hold, so that its fenced aggregates accept commands again",
                      [&] { return settle_losses(line.node(), "resolve", args.settlement); });
  resolve.add_option("ID", o.id, "The item, as the list shows it")->required();
  resolve.add_option("--reason", o.reason, "What was done to correct the item; this text is recorded");
  auto& write_off = line.add_remote(group, "write-off", "Close an item, and accept its differences in the invariants",
                                    [&] { return settle_losses(line.node(), "write-off", args.settlement); });
  write_off.add_option("ID", o.id, "The item, as the list shows it; may also be a settled item whose difference has changed");
  write_off.add_flag("--all", o.all, "All open items")->excludes("ID");
  write_off.add_option("--reason", o.reason, "Why the difference is accepted; this text is recorded")->required();
  group.footer(
      "Examples:\n"
      "  crema losses list\n"
      "  crema losses write-off --all --reason 'Lost with a disk'");
}

void add_senders(command_line& line, repair_arguments& args) {
  auto& group =
      line.add_group("senders", "List the users and guests that are rejected because their commands keep failing, and accept them again");
  line.add_remote(group, "list", "List the rejected senders of all nodes", [&] {
    return line.node().list("/actuator/senders", "senders", {"id", "name", "remainingMs", "reason"}, "No sender is rejected.");
  });
  auto& lift = line.add_remote(group, "lift", "Accept the commands of a rejected sender again", [&] {
    const auto& node = line.node();
    return node.change(node.request("DELETE", "/actuator/senders/" + percent_encoded(args.sender)),
                       "The rejection of sender " + args.sender + " is lifted.");
  });
  lift.add_option("ID", args.sender, "The sender, as the list shows it")->required();
  group.footer(
      "A rejection ends by itself, one minute after the sender's last failure.\n"
      "Examples:\n"
      "  crema senders list\n"
      "  crema senders lift d1c0b7a95e000001");
}

}  // namespace

void add_repair_commands(command_line& line) {
  auto& args = line.make_arguments<repair_arguments>();
  add_context(line, args);
  add_outbox(line, args);
  add_calls(line, args);
  add_dead_letters(line, args);
  add_losses(line, args);
  add_senders(line, args);
}

}  // namespace crema::cli
