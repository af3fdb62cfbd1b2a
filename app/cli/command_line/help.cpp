#include "app/cli/command_line/help.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/text.hpp>
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"

namespace crema::cli {

namespace {

constexpr auto examples = R"(Examples:
  crema serve                                       {system} on http://127.0.0.1:8080, data in ./data
  crema serve --set log.level=debug
  crema launch --services                           one process for each context, and a gateway
  crema ps                                          those processes, with their status and restarts
  crema config explain                              every setting: meaning, default, bounds, value, origin
  crema events --follow                             print new events as they are recorded
  crema supervisors                                 the supervision tree, with circuits, slots and restarts
  crema actors --watch                              the active actors and their mailboxes, worst first
  crema outbox                                      waiting messages, with reason and age; crema locks: locked aggregates
  crema calls list                                  external services, and their pending calls
  crema invariants                                  check that the system's invariants hold
  crema trace {context}/1                           the causal tree of an aggregate, with timings
  crema context stop {other}                        its requests are rejected, and its durable messages wait
  crema context start {other}
  crema fault add {other} --kind slow --delay 400-620 --for 30s
  crema backup /var/backups/crema-1                 a consistent backup while the node serves
  crema restore /var/backups/crema-1 --data ./data-restored --to 2021-02-25T04:28:24.716Z

`crema COMMAND --help` shows a command's options. Exit codes: 0 success, 1 failure, 2 invalid arguments or settings.)";

// Maps a placeholder in the examples, such as "{context}", to the name that replaces it.
using example_names = std::map<std::string, std::string>;

// Chooses the names for the examples in --help from the program's default system. If that system has no suitable name, a word in capitals
// is used, such as SERVICE.
example_names example_names_of(const actions& callbacks) {
  example_names names{{"{system}", callbacks.systems.front()}};
  const auto systems = callbacks.declarations();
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

// Replaces the placeholders. Adjusts the spaces after each placeholder, so that the explanations next to the examples stay aligned.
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

// Groups the commands by task in --help. Every heading must end with "commands", because the generators of the manual pages and of the
// shell completion search for that word.
std::string heading_of(std::string_view command) {
  const auto is_one_of = [&](std::initializer_list<std::string_view> names) { return std::ranges::count(names, command) > 0; };
  if (is_one_of({"serve", "launch", "ps", "restart", "scale", "config", "cluster", "new", "version"})) return "Setup commands";
  if (is_one_of({"health", "supervisors", "actors", "locks", "schedules", "invariants", "events", "trace", "board"}))
    return "Inspection commands";
  if (is_one_of({"context", "outbox", "calls", "deadletters", "losses", "senders"})) return "Repair commands";
  if (is_one_of({"import", "export", "verify", "backup", "restore", "recover", "check-upgrade", "forget"})) return "Data commands";
  if (is_one_of({"certs", "token", "key", "audit"})) return "Security commands";
  if (is_one_of({"fault", "drill"})) return "Testing commands";
  return "Other commands";
}

void fill_in_footers(CLI::App& command, const example_names& names) {
  command.footer(with_program_name(with_names(command.get_footer(), names)));
  for (auto* const sub : command.get_subcommands([](CLI::App*) { return true; })) fill_in_footers(*sub, names);
}

}  // namespace

void add_overview(CLI::App& root) {
  for (auto* const command : root.get_subcommands([](CLI::App*) { return true; })) command->group(heading_of(command->get_name()));
  // The root's footer is set after all subcommands exist, because a new subcommand would inherit it.
  root.footer(examples);
}

void fill_in_examples(CLI::App& root, const actions& callbacks) { fill_in_footers(root, example_names_of(callbacks)); }

std::optional<std::string> unknown_command(const CLI::App& root, int argc, const char* const* argv) {
  if (argc < 2 || argv[1][0] == '-' || argv[1][0] == '\0') return std::nullopt;
  std::vector<std::string> names;
  for (const auto* sub : root.get_subcommands([](const CLI::App*) { return true; })) names.push_back(sub->get_name());
  if (std::find(names.begin(), names.end(), argv[1]) != names.end()) return std::nullopt;
  if (std::string_view(argv[1]) == "drill")
    return "drills exist only for Crema's example systems; to inject failures into this system, " +
           with_program_name("see crema fault --help");
  const auto near = nearest(argv[1], {names.begin(), names.end()});
  return std::string(argv[1]) + " is not a command; " +
         (near.empty() ? with_program_name("see crema --help") : with_program_name("did you mean: crema ") + std::string(near));
}

std::optional<std::string> unknown_option(const CLI::App& root) {
  const auto left = root.remaining(true);
  const auto at = std::find_if(left.begin(), left.end(), [](const auto& word) { return word.starts_with('-'); });
  if (at == left.end()) return std::nullopt;
  const auto* command = &root;
  std::string path = program_name();
  for (auto subs = root.get_subcommands(); !subs.empty(); subs = command->get_subcommands()) {
    command = subs.front();
    path += " " + command->get_name();
  }
  std::vector<std::string> names;
  for (const auto* o : command->get_options())
    for (const auto& name : o->get_lnames()) names.push_back("--" + name);
  const auto option = at->substr(0, at->find('='));
  const auto near = nearest(option, {names.begin(), names.end()});
  return option + " is not an option of " + path + "; " + (near.empty() ? "see " + path + " --help" : "did you mean " + std::string(near));
}

std::optional<std::string> empty_option(const CLI::App& root) {
  for (const auto* command = &root; command != nullptr;) {
    for (const auto* o : command->get_options())
      for (const auto& value : o->results())
        if (value.empty()) return o->get_name() + " is empty; give it a value, or leave it out";
    const auto chosen = command->get_subcommands();
    command = chosen.empty() ? nullptr : chosen.front();
  }
  return std::nullopt;
}

}  // namespace crema::cli
