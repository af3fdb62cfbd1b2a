// The commands that only read a running node: health, supervisors, actors, holds, schedules, books, events and trace.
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
      "Every node gives the same list. Exit code 0: UP. 1: DEGRADED, or no response.\nThe fault may be in another process, so a probe "
      "should use --live or /actuator/health.\nExamples:\n  crema health\n  crema health --live --url "
      "http://127.0.0.1:8081");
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
  c.add_option("WHAT", args.actors, "Only the actors of this context, or one aggregate with its mailbox")
      ->type_name("CONTEXT|CONTEXT/NUMBER");
  c.add_flag("--watch", args.watch, "Refresh every second");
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

void add_holds(command_line& line, inspection_arguments& args) {
  auto& h = line.add_remote(line.root(), "holds", "List a running node's pending steps, with their chain, age and waiters",
                            [&] { return show_holds(line.node(), args.context); });
  h.add_option("--context", args.context, "Only steps of this context");
  h.footer(
      "A step that an ask causes is pending until its chain commits. Nobody sees it, and other commands for its aggregate wait.\n"
      "Each line names the aggregate, the root of the chain, and who waits.\n"
      "Examples:\n"
      "  crema holds\n"
      "  crema holds --context {other}");
}

void add_schedules(command_line& line) {
  line.add_remote(line.root(), "schedules", "List the schedules of a running node, with their last and next due time",
                  [&] {
                    return line.node().list("/actuator/schedules", "schedules", {"name", "cron", "timeZone", "lastDue", "nextDue"},
                                            "This system has no schedules.");
                  })
      .footer("The settings NAME.cron and NAME.timeZone change a schedule.\nExamples:\n  crema schedules");
}

void add_books(command_line& line) {
  auto& c = line.add_remote(line.root(), "books", "Show whether a running node's books (double-entry checks) balance",
                            [&] { return show_books(line.node()); });
  c.footer(
      "A book is pending while work may be in progress, and broken when its sides differ for longer than books.pendingSeconds.\n"
      "Exit code 1: a book is broken.\n"
      "Examples:\n"
      "  crema books\n"
      "  crema books --json | jq .status");
}

void add_events(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "events", "Print the event stream of a running node",
                            [&] { return print_events(line.node(), args.events, line.err()); });
  c.add_option("--from", args.events.from, "The first offset, optionally prefixed with its history id: 0123456789abcdef-17");
  c.add_flag("--follow", args.events.follow, "Keep printing new events");
  c.add_option("--type", args.events.type, "Only events of this type");
  c.add_option("--context", args.events.context, "Only events of this context");
  c.add_option("--id", args.events.id, "Only events of the aggregate with this number");
  c.footer("Examples:\n  crema events --follow\n  crema events --type {event} --json | jq .\n  crema events --context {context} --id 1");
}

void add_trace(command_line& line, inspection_arguments& args) {
  auto& c = line.add_remote(line.root(), "trace", "Print the causal tree of an aggregate, or the spans of a recent request", [&] {
    return show_trace(line.node(), terminal_of_stdout(), args.traced, args.mermaid, line.does().declarations);
  });
  c.add_option("WHAT", args.traced, "An aggregate, or the traceId of a response; add the system prefix if the node serves several systems")
      ->required()
      ->type_name("CONTEXT/NUMBER|TRACE_ID");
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
  auto& args = line.keep<inspection_arguments>();
  add_health(line, args);
  add_supervisors(line, args);
  add_actors(line, args);
  add_holds(line, args);
  add_schedules(line);
  add_books(line);
  add_events(line, args);
  add_trace(line, args);
}

}  // namespace crema::cli
