// The commands that only read a running node: health, supervisors, actors, locks, schedules, invariants, events and trace.
#include "app/cli/command_line/commands.hpp"

namespace crema::cli {

namespace {

struct inspection_arguments {
  std::string context, actors, traced;
  bool live = false, all = false, watch = false, mermaid = false;
  event_options events;
};

void add_health(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "health", "List what is wrong in the whole system, and what to do",
                            [&] { return show_health(args.live ? line.node() : line.any_node(), args.live); });
  c.add_flag("--live", args.live, "Check only the liveness of this node; a node that fails this check needs a restart");
  c.footer(
      "Every node reports the same list. Exit code 0: UP. 1: DEGRADED, or no response.\n"
      "The problem may be in another process, so a probe of one process should use --live or /actuator/health.\n"
      "Examples:\n  crema health\n  crema health --live --url http://127.0.0.1:8081");
}

void add_supervisors(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "supervisors", "Show a running node's supervision tree, with circuits, slots and restarts",
                            [&] { return show_supervisors(line.node(), args.all); });
  c.add_flag("--all", args.all, "Also list the children that have nothing to report");
  c.footer("Examples:\n  crema supervisors\n  crema supervisors --all --json");
}

void add_actors(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "actors", "List a running node's active actors and stuck steps, worst first",
                            [&] { return show_actors(line.node(), args.actors, args.watch, line.err()); });
  c.add_option("WHAT", args.actors, "Only the actors of this context, or one aggregate with its mailbox")->type_name("CONTEXT|CONTEXT/ID");
  c.add_flag("--watch", args.watch, "Refresh every second");
  c.footer(
      "The actor with the oldest unfinished message comes first. Its mailbox includes the message that it is handling.\n"
      "States:\n"
      "  stuck       its step has held a thread for over 2 s; the stack shows where\n"
      "  running     it is in a step, and may be waiting for a participant\n"
      "  queued      it has messages, and waits for a thread\n"
      "  restarting  it has failed, and waits for its restart\n"
      "  idle        its mailbox is empty\n"
      "A step is abandoned after runtime.stepTimeoutMs: the node stops waiting for its thread, and its message becomes a dead letter.\n"
      "Examples:\n"
      "  crema actors --watch\n"
      "  crema actors {other}\n"
      "  crema actors {other}/17\n"
      "  crema actors --json | jq .stuck");
}

void add_locks(command_line& line, inspection_arguments& args) {
  auto& h = line.add_remote(line.root(), "locks", "List a running node's locks, with their transaction, age and waiters",
                            [&] { return show_locks(line.node(), args.context); });
  h.add_option("--context", args.context, "Only the locks in this context");
  h.footer(
      "A transaction locks each aggregate that it changes until it commits or aborts. Conflicting commands for the aggregate wait.\n"
      "Each line names the aggregate, the coordinator of the transaction, and the waiting messages.\n"
      "Examples:\n"
      "  crema locks\n"
      "  crema locks --context {other}");
}

void add_schedules(command_line& line) {
  line.add_remote(line.root(), "schedules", "List the schedules of a running node, with their last and next due time",
                  [&] {
                    return line.node().list("/actuator/schedules", "schedules", {"name", "cron", "timeZone", "lastDue", "nextDue"},
                                            "This system has no schedules.");
                  })
      .footer("The settings NAME.cron and NAME.timeZone change a schedule.\nExamples:\n  crema schedules");
}

void add_invariants(command_line& line) {
  auto& c = line.add_remote(line.root(), "invariants", "Show whether a running node's invariants hold",
                            [&] { return show_invariants(line.node()); });
  c.footer(
      "An invariant compares two totals that must be equal. While they differ, it is pending, because work may be in progress.\nIt is "
      "violated when they differ for longer than invariants.pendingSeconds.\n"
      "Exit code 1: an invariant is violated, or a comparison with outside records is overdue.\n"
      "Examples:\n"
      "  crema invariants\n"
      "  crema invariants --json | jq .status");
}

void add_events(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "events", "Print the event stream of a running node",
                            [&] { return print_events(line.node(), args.events, line.err()); });
  c.add_option("--from", args.events.from, "The first offset, optionally prefixed with its timeline id: 0123456789abcdef-17");
  c.add_flag("--follow", args.events.follow, "Keep printing new events");
  c.add_option("--type", args.events.type, "Only events of this type");
  c.add_option("--context", args.events.context, "Only events of this context");
  c.add_option("--id", args.events.id, "Only events of the aggregate with this id");
  c.footer("Examples:\n  crema events --follow\n  crema events --type {event} --json | jq .\n  crema events --context {context} --id 1");
}

void add_trace(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "trace", "Print the causal tree of an aggregate, or the spans of a recent request", [&] {
    return show_trace(line.node(), terminal_of_stdout(), args.traced, args.mermaid, line.callbacks().declarations);
  });
  c.add_option("WHAT", args.traced, "An aggregate, or the traceId of a response; add the system prefix if the node serves several systems")
      ->required()
      ->type_name("CONTEXT/ID|TRACE_ID");
  c.add_flag("--mermaid", args.mermaid, "A sequence diagram of an aggregate, as Mermaid text");
  c.footer(
      "Examples:\n"
      "  crema trace {context}/1\n"
      "  crema trace {system}/{context}/1    on a node that serves every system\n"
      "  crema trace 4bf92f3577b34da6a3ce929d0e0e4736    also works for a rejected request\n"
      "  crema trace {context}/1 --mermaid > {context}-1.mmd\n"
      "  crema trace {context}/1 --json | jq .steps[0]");
}

}  // namespace

void add_inspection_commands(command_line& line) {
  auto& args = line.make_arguments<inspection_arguments>();
  add_health(line, args);
  add_supervisors(line, args);
  add_actors(line, args);
  add_locks(line, args);
  add_schedules(line);
  add_invariants(line);
  add_events(line, args);
  add_trace(line, args);
}

}  // namespace crema::cli
