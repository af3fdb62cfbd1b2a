// The commands that a program and its modules declare, and the commands `board` and `version`.
#include "app/cli/command_line/commands.hpp"
#include "core/declaration/board.hpp"

namespace crema::cli {

namespace {

void add_declared_arguments(CLI::App& c, const std::vector<program_command::argument>& declared, std::vector<std::string>& values) {
  for (std::size_t i = 0; i < values.size(); ++i) {
    const auto& argument = declared[i];
    values[i] = argument.default_value.value_or("");
    auto* const option = c.add_option(argument.name, values[i], argument.help)->required(!argument.default_value)->capture_default_str();
    if (!argument.choices.empty()) option->check(CLI::IsMember(argument.choices));
  }
}

void add_program_command(command_line& line, const program_command& own) {
  auto& values = line.make_arguments<std::vector<std::string>>(own.arguments.size());
  auto& c = line.add_command(line.root(), own.name.c_str(), own.help.c_str(), [&own, &values] { return own.run(values); });
  add_declared_arguments(c, own.arguments, values);
  c.footer(own.footer);
}

void add_module_command(command_line& line, const module_command& added) {
  auto& values = line.make_arguments<std::vector<std::string>>(added.arguments.size());
  const auto known = line.root().get_subcommands([&](CLI::App* group) { return group->get_name() == added.group; });
  auto& group = known.empty() ? *line.add_group(added.group.c_str(), added.help.c_str()).footer(added.footer) : *known.front();
  auto& c = line.add_remote(group, added.name.c_str(), added.help.c_str(), [&] { return run_module_command(line.node(), added, values); });
  add_declared_arguments(c, added.arguments, values);
  c.add_option("--token", line.common().token, "A manager's token")->envname("CREMA_TOKEN");
  c.footer(added.footer);
}

void add_board(command_line& line) {
  auto& c = line.add_command(line.root(), "board", "Print a system's event-storming board, as a Mermaid diagram", [&] {
    for (const auto& system : line.callbacks().declarations())
      if (system.name == line.common().system) line.out() << mermaid_board(system);
    return ok;
  });
  line.add_system_option(c, "SYSTEM");
  c.footer(
      "Commands are blue, aggregates yellow, events orange, policies lilac, views green and external systems pink. GitHub and GitLab draw\n"
      "the diagram in a Markdown code block of the language mermaid.\n"
      "Example:\n"
      "  crema board > board.mmd");
}

}  // namespace

void add_program_commands(command_line& line) {
  for (const auto& command : line.callbacks().module_commands) add_module_command(line, command);
  for (const auto& command : line.callbacks().own_commands) add_program_command(line, command);
  add_board(line);
  line.add_command(line.root(), "version", "Print the version", [&] {
    line.out() << line.callbacks().version << '\n';
    return ok;
  });
}

}  // namespace crema::cli
