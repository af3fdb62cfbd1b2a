#include "app/cli/command_line/command_line.hpp"

#include <ostream>

#include "app/cli/command_line/commands.hpp"
#include "app/cli/command_line/help.hpp"
#include "app/cli/launcher_socket.hpp"
#include "core/base/text/program_name.hpp"

namespace crema::cli {

command_line::command_line(const actions& callbacks, std::ostream& out, std::ostream& err)
    : actions_(callbacks),
      out_(out),
      err_(err),
      app_("Serves and operates durable actors: " + CLI::detail::join(callbacks.systems, ", "), program_name()) {
  args_.system = callbacks.systems.at(0);
  args_.config_file = callbacks.presets.file.string();
  app_.require_subcommand(1);
  // --help shows the headings in this order.
  add_setup_commands(*this);
  add_repair_commands(*this);
  add_inspection_commands(*this);
  add_security_commands(*this);
  add_data_commands(*this);
  add_testing_commands(*this);
  add_program_commands(*this);
  for (auto* const command : remote_commands_) {  // added last, so that --help lists each command's own options first
    command->add_option("--url", args_.url, "URL of the node")->envname("CREMA_URL")->capture_default_str();
    if (command->get_option_no_throw("--token") == nullptr)
      command->add_option("--token", args_.token, "An operator's token, or the node's http.managementToken")->envname("CREMA_TOKEN");
    command->add_flag("--json", args_.json, "Print JSON");
  }
  add_overview(app_);
}

bool command_line::has_command(const std::string& name) const {
  return !app_.get_subcommands([&](const CLI::App* command) { return command->get_name() == name; }).empty();
}

int command_line::run(int argc, const char* const* argv) {
  invocation_.assign(argv, argv + argc);
  if (const auto unknown = unknown_command(app_, argc, argv)) return report_error(*unknown);
  try {
    app_.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    if (const auto unknown = unknown_option(app_); unknown && e.get_exit_code() != 0) return report_error(*unknown);
    fill_in_examples(app_, actions_);
    return app_.exit(e, out_, err_) == 0 ? ok : usage;
  }
  if (const auto empty = empty_option(app_)) return report_error(*empty);
  try {
    return chosen_();
  } catch (const usage_error& e) { return report_error(e.what()); } catch (const config::config_error& e) {
    return report_error(e.what());
  } catch (const command_failed& e) { return report_error(e.what(), failed); }
}

int command_line::report_error(const std::string& why, exit_code code) {
  err_ << program_name() << ": " << why << '\n';
  return code;
}

CLI::App& command_line::add_command(CLI::App& to, const char* name, const char* help, const std::function<int()>& what) {
  auto& sub = *to.add_subcommand(name, help);
  // Do not use callback() here. With callback(), CLI11 also reads the environment variables of all other commands, and their values would
  // overwrite the flags.
  sub.parse_complete_callback([this, what] { chosen_ = what; });
  return sub;
}

CLI::App& command_line::add_remote(CLI::App& to, const char* name, const char* help, const std::function<int()>& what) {
  return *remote_commands_.emplace_back(&add_command(to, name, help, what));
}

CLI::App& command_line::add_group(const char* name, const char* help) { return *app_.add_subcommand(name, help)->require_subcommand(1); }

void command_line::add_settings_options(CLI::App& to) {
  to.add_option("--config", args_.config_file, "A settings file (JSON, comments allowed)")->envname("CREMA_CONFIG");
  to.add_option("--data", args_.data, "The data directory (data.directory)");
  to.add_option("--set", args_.sets, "Override a setting of the file or environment; may be repeated")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
}

void command_line::add_system_option(CLI::App& to, const char* option) {
  to.add_option(option, args_.system, "The system: " + CLI::detail::join(actions_.systems, ", "))->check(CLI::IsMember(actions_.systems));
}

void command_line::add_system_or_all_options(CLI::App& to) {
  add_system_option(to, "SYSTEM");
  to.add_flag_callback(
        "--all", [this] { args_.system.clear(); }, "All systems, each under its name as a path prefix")
      ->excludes("SYSTEM");
}

config::values command_line::settings() const { return config::load(actions_.settings(args_.system), sources()); }

config::sources command_line::sources() const {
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

remote command_line::node() const { return {args_.url, args_.token, out_, args_.json}; }

remote command_line::any_node() const {
  static constexpr std::chrono::seconds limit{2};
  const auto answers = [](const remote& one) {
    try {
      one.send(one.request("GET", "/actuator/health/liveness", {}, limit));
      return true;
    } catch (const unreachable&) { return false; }
  };
  std::vector<std::string> urls;
  try {
    for (const auto& launched : ask_launcher(args_.url, {}, limit).value_or(std::vector<launched_node>())) urls.push_back(launched.url);
  } catch (const command_failed&) {}  // the launcher may be suspended; then only the node at --url is tried
  if (urls.empty() || answers(node())) return node();
  for (const auto& url : urls) {
    remote other(url, args_.token, out_, args_.json);
    if (!answers(other)) continue;
    err_ << args_.url << " does not respond, so this report comes from another node: " << url << ".\n";
    return other;
  }
  return node();
}

}  // namespace crema::cli
