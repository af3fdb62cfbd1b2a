// The program around a node (running_node.hpp): its command line, its signals, its service manager and its exit code.
#include <crema/serve.hpp>

#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <functional>
#include <iostream>

#include <crema/node.hpp>
#include "app/cli/cli.hpp"
#include "app/cli/terminal.hpp"
#include "app/commands/audit.hpp"
#include "app/commands/check_upgrade.hpp"
#include "app/commands/credentials.hpp"
#include "app/commands/recover.hpp"
#include "app/commands/restore.hpp"
#include "app/commands/system_catalog.hpp"
#include "app/commands/verify.hpp"
#include "app/launch/launcher.hpp"
#include "app/serve/running_node.hpp"
#include "core/base/process/crash_report.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/values/used_types.hpp"

namespace crema {

namespace {

using std::chrono::steady_clock;

// Returns "crema 0.1.0" for the program `crema`, and a text such as "tickets 2.3 (Crema 0.1.0)" for another program.
std::string name_and_version(const program& p) {
  if (p.name == "crema") return "crema " CREMA_VERSION;
  return p.name + (p.version.empty() ? "" : " " + p.version) + " (Crema " CREMA_VERSION ")";
}

// Waits until the node is ready, before it accepts connections on a socket that the parent process opened. Clients wait in the kernel's
// backlog meanwhile, instead of being refused. The wait is bounded, so that the health endpoint can show why a node is not ready. Returns
// false if the process should exit.
bool await_readiness(const running_node& node, const process::signals& signals) {
  constexpr std::chrono::milliseconds pause{2};
  constexpr std::chrono::seconds limit{10};
  for (const auto end = steady_clock::now() + limit; !node.is_ready() && steady_clock::now() < end;)
    if (signals.wait_for(pause) == process::request::end) return false;
  return true;
}

// Waits for the next signal. Meanwhile notifies the service manager's watchdog, as long as the node is live.
process::request await_request(const process::signals& signals, const running_node& node) {
  const auto limit = process::watchdog_limit();
  if (!limit) return signals.wait();
  for (;;) {
    if (node.is_live()) process::notify_watchdog();
    if (const auto request = signals.wait_for(*limit / 3)) return *request;
  }
}

// Waits for `delay` after readiness has gone DOWN, so that a load balancer can send its clients to other nodes. A second stop signal skips
// the wait.
void await_drain_delay(std::chrono::milliseconds delay, const process::signals& signals) {
  const auto end = steady_clock::now() + delay;
  for (auto now = steady_clock::now(); now < end; now = steady_clock::now())
    if (signals.wait_for(std::chrono::ceil<std::chrono::milliseconds>(end - now)) == process::request::end) return;
}

// If a thread is still stuck in a handler that timed out, exits without running destructors, because that thread may still use the system's
// declaration.
void exit_if_threads_are_lost() {
  const bool is_exhausted = process::watchdog::is_exhausted();
  if (process::watchdog::lost_threads() == 0 && !is_exhausted) return;
  telemetry::stop_logging();
  std::_Exit(is_exhausted ? cli::failed : cli::ok);
}

// Called when the node has changes in memory that it could not write to disk, so it must serve no more requests. Exits at once; the next
// start recovers from disk.
[[noreturn]] void end_process(const std::string& why) {
  std::cerr << program_name() << ": " << why << '\n';
  telemetry::stop_logging();
  std::_Exit(cli::failed);
}

// Serves until a stop signal arrives. Then lets the requests in flight finish, and returns when all changes are on disk.
void serve_until_signal(const commands::system_catalog& catalog, const std::string& version, const cli::serve_options& options,
                        const process::signals& signals) {
  // Disable transparent huge pages in a microservice. They double the memory of an idle process, and a microservice gains little from them,
  // because it spends most of its time communicating with its peers.
  if (!options.settings.get_list("cluster.contexts").empty()) ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
  running_node node(catalog, options,
                    {.is_cancelled = [&signals] { return signals.wait_for(std::chrono::milliseconds(0)) == process::request::end; },
                     .on_failure = end_process,
                     .on_threads_lost = [] { ::kill(::getpid(), SIGTERM); },
                     .descriptors_max = process::raise_descriptor_limit()});
  if (const auto socket = process::inherited_socket(); !socket || await_readiness(node, signals)) {
    node.listen(socket);  // health is answered at once; readiness is DOWN until recovery is complete
    const auto status = node.description();
    std::cout << version << ' ' << status << std::endl;
    node.start_modules();
    process::notify_service_manager(process::phase::ready, status);
    while (await_request(signals, node) == process::request::reload) {
      process::notify_service_manager(process::phase::reloading, status);
      node.reload();
      process::notify_service_manager(process::phase::ready, status);
    }
    process::notify_service_manager(process::phase::stopping, "requests in flight finish");
    await_drain_delay(node.announce_shutdown(), signals);
  }
  node.stop();
  exit_if_threads_are_lost();
}

int run_node(const commands::system_catalog& catalog, const std::string& version, const cli::serve_options& options) {
  const process::signals signals;                                     // must be created before any thread is started
  if (process::available_cores() == 1) process::schedule_as_batch();  // all threads inherit this policy (ADR 138)
  int exit_code = cli::ok;
  try {
    serve_until_signal(catalog, version, options, signals);
  } catch (const std::exception& e) {
    std::cerr << program_name() << ": " << e.what() << '\n';
    exit_code = cli::failed;
  }
  telemetry::stop_logging();
  return exit_code;
}

// Restores the caller's umask for the program's own commands, so that their files get the usual permissions instead of private ones.
std::vector<program_command> with_umask(std::vector<program_command> commands, mode_t mask) {
  for (auto& command : commands)
    command.run = [mask, run = std::move(command.run)](const std::vector<std::string>& values) {
      umask(mask);
      return run(values);
    };
  return commands;
}

std::vector<module_command> commands_of(const module_list& modules) {
  std::vector<module_command> all;
  for (const auto& m : modules)
    for (auto& command : m->commands()) all.push_back(std::move(command));
  return all;
}

cli::actions actions_of(const program& p, const commands::system_catalog& catalog, mode_t callers_umask) {
  return {catalog.names(),
          [&catalog] { return catalog.select({}); },
          std::bind_front(running_node::settings_for, std::cref(catalog)),
          std::bind_front(run_node, std::cref(catalog), name_and_version(p)),
          std::bind_front(commands::verify, std::cref(catalog)),
          std::bind_front(commands::restore, std::cref(catalog), commands::real_environment()),
          std::bind_front(commands::check_upgrade, std::cref(catalog)),
          commands::make_certificates,
          commands::make_token,
          commands::make_key,
          commands::verify_audit,
          std::bind_front(commands::recover, std::cref(catalog), commands::real_environment()),
          process::inherited_address(),
          name_and_version(p),
          with_umask(p.commands, callers_umask),
          commands_of(module_list(catalog.modules())),
          [&catalog](const cli::launch_options& o) { return launch::run(catalog.find(o.system), o); }};
}

int run_program(int argc, const char* const* argv, const program& p, const config::sources& presets, bool has_all_systems) {
  // The data, logs, backups and notifications contain customers' data, so only their owner may access these files.
  const auto callers_umask = umask(S_IRWXG | S_IRWXO);
  process::open_standard_streams();
  process::report_crashes();
  const cli::visible_output out(std::cout), err(std::cerr);
  try {
    if (p.name.empty()) throw std::invalid_argument("program.name is empty; give crema::serve the name of the executable");
    set_program_name(p.name);
    const commands::system_catalog catalog(p.systems, detail::linked_modules());
    if (has_all_systems) check_used_types(catalog.select({}));
    auto callbacks = actions_of(p, catalog, callers_umask);
    callbacks.presets = presets;
    return cli::run(argc, argv, callbacks, std::cout, std::cerr);
  } catch (const std::exception& e) {
    std::cerr << program_name() << ": " << e.what() << '\n';
    return cli::failed;
  }
}

}  // namespace

int serve(int argc, const char* const* argv, const program& p) { return run_program(argc, argv, p, {}, true); }

std::optional<int> run_command(int argc, const char* const* argv, const std::string& name, declare_system declare, node_config& given) {
  set_program_name(name);
  if (argc < 2) return std::nullopt;
  const program p{.name = name, .systems = {declare}};
  const commands::system_catalog catalog(p.systems, detail::linked_modules());
  auto callbacks = actions_of(p, catalog, 0);
  callbacks.presets.file = given.settings_file;
  for (const auto& [setting, text] : given.settings) callbacks.presets.flags.push_back({setting, text, "node_config"});
  if (!cli::is_command(argv[1], callbacks)) return std::nullopt;
  if (std::string_view(argv[1]) != "serve") return run_program(argc, argv, p, callbacks.presets, false);

  bool serves = false;
  callbacks.serve = [&](const cli::serve_options& o) {
    given.settings_file = o.sources.file.string();
    for (const auto& flag : o.sources.flags) given.settings[flag.name] = flag.value;
    given.settings["http.listen"] = o.settings.get_text("http.listen");
    serves = true;
    return cli::ok;
  };
  const int exit_code = cli::run(argc, argv, callbacks, std::cout, std::cerr);
  return serves ? std::nullopt : std::optional(exit_code);
}

}  // namespace crema
