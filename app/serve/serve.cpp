// The composition root: which parts a process has, and in which order they start and end. Its thread then waits for signals.
// Each system is put together in app/commands/served_system.cpp.
//
// malloc_conf and fdatasync stay in this file: the linker takes it for serve(), so each program has them, and no test has.
#include <crema/serve.hpp>

#include <dlfcn.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <condition_variable>
#include <ctime>
#include <fstream>
#include <functional>
#include <future>
#include <iostream>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>

#include "app/cli/cli.hpp"
#include "app/cli/terminal.hpp"
#include "app/commands/issuer.hpp"
#include "app/commands/offline.hpp"
#include "app/commands/served_system.hpp"
#include "app/commands/system_catalog.hpp"
#include "app/outbound/client.hpp"
#include "base/process/crash_report.hpp"
#include "base/process/process.hpp"
#include "base/process/quarantine.hpp"
#include "base/process/watchdog.hpp"
#include "base/telemetry/log.hpp"
#include "base/telemetry/metrics.hpp"
#include "base/text/program_name.hpp"
#include "base/tls/certificate_expiries.hpp"
#include "config/registry.hpp"
#include "config/settings.hpp"
#include "core/health.hpp"
#include "core/json.hpp"
#include "core/time_zone_rules.hpp"
#include "feed/event_feed.hpp"
#include "http/handlers/router.hpp"
#include "http/server.hpp"
#include "storage/kv/directory/durable_file.hpp"

// Read by jemalloc at startup. Returns freed memory to the OS after a second, even when idle. Requests huge pages, because queued work and
// active aggregates span more memory than the TLB covers with small pages.
extern "C" const char* malloc_conf;
const char* malloc_conf = "background_thread:true,dirty_decay_ms:1000,muzzy_decay_ms:0,thp:always";

// Overrides the C library's function, since LMDB has no hook between a commit's writes and its sync.
extern "C" int fdatasync(int file) {
  static const auto of_library = reinterpret_cast<int (*)(int)>(dlsym(RTLD_NEXT, "fdatasync"));
  return crema::storage::paced_sync::before_sync(file) ? of_library(file) : -1;
}

namespace crema {

namespace {

using commands::served_systems;
using std::chrono::steady_clock;
using telemetry::level;

std::span<const http::page_file> embedded_pages() {
  static const auto pages = [] {
    std::vector<http::page_file> all;
    for (const auto& file : detail::embedded_files()) all.push_back({file.name, file.plain, file.gzip});
    return all;
  }();
  return pages;
}

// "crema 0.1.0"; of another program "tickets 2.3 (Crema 0.1.0)".
std::string name_and_version(const program& p) {
  if (p.name == "crema") return "crema " CREMA_VERSION;
  return p.name + (p.version.empty() ? "" : " " + p.version) + " (Crema " CREMA_VERSION ")";
}

http::server_settings facade_settings_of(const config::values& v, const config::node_settings& s, const commands::issuer_keys* keys) {
  auto settings = s.http;
  settings.audit_file = std::filesystem::path(s.data_directory) / "logs" / "audit.log";
  if (keys != nullptr) settings.tokens.keys_file = keys->file();
  settings.pages = embedded_pages();
  settings.explained = dump_json(config::explain_json(v));
  return settings;
}

using task_list = std::vector<std::unique_ptr<module_task>>;

task_list tasks_of(const module_list& modules, const process_parts& parts) {
  task_list tasks;
  for (const auto& m : modules)
    if (auto task = m->make_task(parts)) tasks.push_back(std::move(task));
  return tasks;
}

telemetry::duty time_zone_duty() {
  const auto rules = last_time_zone_rules();
  telemetry::duty d{"timeZoneRules", std::chrono::milliseconds(0)};
  if (rules.outdated.empty()) return d;
  d.last_error = "The system's tzdata " + rules.installed_version + " has changed " + rules.outdated.front() +
                 ". Restart the node, which still uses tzdata " + rules.version + " for it.";
  d.age.reset();
  d.make_overdue();
  return d;
}

// Those that belong to no system.
std::vector<telemetry::duty> process_duties(const task_list& tasks) {
  std::vector all{time_zone_duty()};
  for (const auto& task : tasks) std::ranges::move(task->duties(), std::back_inserter(all));
  return all;
}

// Beside connections: the store, logs, sockets to receivers and collectors, and what the libraries have open for themselves.
void warn_of_few_descriptors(const config::node_settings& s, std::uint64_t to_services, const task_list& tasks, std::uint64_t allowed) {
  constexpr std::uint64_t others = 64;
  auto wanted = s.http.connections_max + to_services + others;
  for (const auto& task : tasks) wanted += task->descriptors_max();
  if (allowed >= wanted) return;
  telemetry::log(level::warn,
                 "the file descriptor limit is too low for http.connectionsMax plus the bulkhead.maxConcurrent of external services: "
                 "excess connections wait to be accepted; raise the limit (ulimit -n, LimitNOFILE) or lower the settings",
                 {{"allowed", std::to_string(allowed)}, {"wanted", std::to_string(wanted)}});
}

// Each request to an external service has a connection of its own.
std::uint64_t connections_to_services(const served_systems& systems) {
  std::uint64_t most = 0;
  for (const auto& s : systems.all)
    for (const auto& c : s.system.contexts)
      if (c.service && c.is_used(s.settings.runtime.system))
        most += std::uint64_t{s.settings.runtime.contexts.at(c.name).bulkhead.concurrent_max} * s.settings.cluster.shards;
  return most;
}

void log_missing_settings(const served_systems& systems) {
  for (const auto& s : systems.all)
    for (const auto& c : s.system.contexts) {
      if (!c.service || !c.is_used(s.settings.runtime.system)) continue;
      for (const auto& what : s.services->missing_settings(c))
        telemetry::log(level::error, "an external service lacks a setting; calls that need it wait, and webhooks that need it get 503",
                       {{"service", c.name}, {"reason", what}});
    }
}

http::webhook_dependencies webhook_dependencies_of(commands::served_system& s) {
  return {&s.settings.runtime.system, [&s](const context_declaration& service) { return s.services->secrets_of(service); }, &s.metrics};
}

// No browser can open an address that stands for all interfaces.
std::string url_for_browsers(const http::server_settings& s, std::uint16_t port) {
  auto host = s.listen.substr(0, s.listen.rfind(':'));
  if (host == "0.0.0.0" || host == "[::]") host = "localhost";
  return (s.certificate_file.empty() ? "http://" : "https://") + host + ":" + std::to_string(port);
}

std::string what_is_served(const config::node_settings& s, const std::string& system, std::uint16_t port) {
  return "serves " + (system.empty() ? "every system" : system) + " at " + (s.http.certificate_file.empty() ? "http://" : "https://") +
         s.http.listen.substr(0, s.http.listen.rfind(':')) + ":" + std::to_string(port) + " (data in " + s.data_directory + ")";
}

// Adds a point to each system's time series.
void sample_metrics(served_systems& systems, const commands::shared_dependencies& shared) try {
  double pages = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> pages >> resident;
  const telemetry::process_usage process{resident * static_cast<double>(::sysconf(_SC_PAGESIZE)),
                                         static_cast<double>(std::clock()) / CLOCKS_PER_SEC};
  const telemetry::time_series::moment now{shared.time.wall().ms, shared.time.steady_ms()};
  const auto readings = shared.metrics.read();
  for (auto& s : systems.all) s.recent_metrics.add(readings, s.runs->facade().next_offset(), process, now);
} catch (const std::exception& e) {  // then nothing is known of this moment
  telemetry::log(level::warn, "cannot sample the metrics", {{"reason", e.what()}});
}

// Takes a first point at once. The thread ends with what is returned, which the systems outlive.
std::jthread start_metrics_sampler(served_systems& systems, const commands::shared_dependencies& shared, const task_list& tasks) {
  telemetry::duty_monitor monitor(shared.metrics);
  monitor.update(process_duties(tasks));
  sample_metrics(systems, shared);
  return std::jthread([&systems, &shared, &tasks, monitor](const std::stop_token& stop) mutable {
    process::name_thread("metrics");
    std::mutex mutex;
    std::condition_variable_any ended;
    std::unique_lock lock(mutex);
    auto next = steady_clock::now();
    while (!ended.wait_until(lock, stop, next += telemetry::time_series::step, [&] { return stop.stop_requested(); })) {
      check_time_zone_rules();
      monitor.update(process_duties(tasks));
      sample_metrics(systems, shared);
      telemetry::expire_access_log();
    }
  });
}

// With an inherited socket, clients wait in the kernel's backlog until they can be served, instead of being refused. The wait is bounded,
// so that the health endpoint can show why a node is not ready. Returns false if the process should exit.
bool await_readiness(const served_systems& systems, const process::signals& signals) {
  constexpr std::chrono::milliseconds pause{2};
  constexpr std::chrono::seconds limit{10};
  for (const auto end = steady_clock::now() + limit; !systems.ready() && steady_clock::now() < end;)
    if (signals.wait_for(pause) == process::request::end) return false;
  return true;
}

// SIGHUP: reopens log files, and reloads secrets and certificates. If a file cannot be read, its old contents stay in use.

void try_to_reload(const char* otherwise, const std::function<void()>& reload) {
  try {
    reload();
  } catch (const std::exception& e) { telemetry::log(level::error, otherwise, {{"reason", e.what()}}); }
}

void reload(const cli::serve_options& options, http::server& server, served_systems& systems, outbound::client* client) {
  telemetry::reopen_log_files();
  if (client != nullptr) {
    const auto kept = client->reload_trusts();
    for (const auto& why : kept)
      telemetry::log(level::error, "not reloaded: keeping the current CA certificates; fix the file and send SIGHUP again",
                     {{"reason", why}});
    if (kept.empty()) telemetry::log(level::info, "reloaded the CA certificates");
  }
  try_to_reload("not reloaded: keeping the current secrets of external services", [&] {
    for (auto& s : systems.all)
      for (const auto& why : s.services->reload())
        telemetry::log(level::error,
                       "not reloaded: an external service keeps its current configuration; fix the file and send SIGHUP again",
                       {{"reason", why}});
  });
  try_to_reload("not reloaded: keeping the current peer certificates; fix them and send SIGHUP again", [&] {
    for (auto& s : systems.all) s.runs->reload_certificates();
  });
  try_to_reload("not reloaded: keeping the current credentials of the HTTP API; fix the file and send SIGHUP again", [&] {
    server.reload_files();
    telemetry::log(level::info, "reloaded the credentials of the HTTP API: certificates, token keys and machines");
  });
  try_to_reload("not reloaded: keeping the current settings", [&] {
    const auto settings = options.read_again();
    const auto& token = settings.get_text("http.managementToken");
    if (token.empty() && !options.settings.get_text("http.managementToken").empty())
      throw config::config_error(with_program_name("http.managementToken was removed; to manage without a token, restart crema"));
    server.set_management_token(token);
    if (!token.empty()) telemetry::log(level::info, "reloaded the management token");
  });
}

// Waits for the next signal. Meanwhile notifies the service manager's watchdog, as long as the node is live.
process::request await_request(const process::signals& signals, const served_systems& systems) {
  const auto limit = process::watchdog_limit();
  if (!limit) return signals.wait();
  for (;;) {
    if (systems.live()) process::notify_watchdog();
    if (const auto request = signals.wait_for(*limit / 3)) return *request;
  }
}

// Readiness is DOWN: a load balancer has `delay` to send its clients elsewhere. A second stop signal skips the wait.
void let_probes_notice(std::chrono::milliseconds delay, const process::signals& signals, http::server& server) {
  server.announce_end();
  const auto end = steady_clock::now() + delay;
  for (auto now = steady_clock::now(); now < end; now = steady_clock::now())
    if (signals.wait_for(std::chrono::ceil<std::chrono::milliseconds>(end - now)) == process::request::end) return;
}

// A node that has lost too many threads stops as on SIGTERM, so it hands over its leadership first.
void watch_steps(const config::node_settings& s) {
  process::quarantine::open(s.log.directory / "crashes.log");
  const auto log_stuck = [](const process::stuck_step& step) {
    telemetry::log(level::error, step.is_abandoned ? "a step was abandoned, and its thread is lost" : "a step is stuck",
                   {{"step", step.name()}, {"age_ms", std::to_string(step.age.count())}, {"stack", step.stack_text()}});
  };
  process::watchdog::configure({s.runtime.step_timeout, log_stuck, [] {
                                  telemetry::log(level::error, "too many threads are lost; the node stops, and must be started again");
                                  ::kill(::getpid(), SIGTERM);
                                }});
}

// A lost thread may still use the declaration, so nothing more may be destroyed.
void exit_if_threads_are_lost() {
  const auto lost = process::watchdog::lost_threads();
  if (lost == 0) return;
  telemetry::stop_logging();
  std::_Exit(lost < process::watchdog::lost_threads_max ? cli::ok : cli::failed);
}

// Requests in flight finish, and no new ones come.
void drain(http::server& server) {
  std::promise<void> drained;
  server.drain([&] { drained.set_value(); });
  drained.get_future().wait();
  server.stop();
}

// Until a signal; then requests in flight finish, and everything is on disk.
void serve_until_signal(const commands::system_catalog& catalog, const std::string& version, const cli::serve_options& options,
                        const process::signals& signals) {
  const auto descriptors = process::raise_descriptor_limit();
  auto settings = config::settings_of(options.settings);
  // Huge pages double the memory of an idle process. A microservice is too busy with its peers to gain from them.
  if (!settings.cluster.contexts.empty()) ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
  const std::filesystem::path directory = settings.data_directory;
  const actors::system_clock time;
  telemetry::metrics metrics;
  auto declared = catalog.select(options.system);
  module_list modules(catalog.modules());
  modules.bind_settings(config::binder(options.settings), settings, declared);
  settings.http.expiries = std::make_shared<tls::certificate_expiries>(metrics);
  settings.http.module_names = modules.names();
  for (const auto& m : modules) m->extend_api(settings.http, declared);
  std::shared_ptr<outbound::client> client;
  const commands::shared_dependencies shared{time,
                                             metrics,
                                             modules,
                                             [&client] { return client ? client : client = std::make_shared<outbound::client>(); },
                                             settings.http.expiries,
                                             catalog,
                                             signals};

  served_systems systems(std::move(declared), options.system.empty(), options.settings, shared);
  settings.log.directory = directory / "logs";
  telemetry::start_logging(settings.log);  // only now: another process's directory has its own log files
  watch_steps(settings);
  log_missing_settings(systems);
  if (settings.http.insecure)
    telemetry::log(level::warn,
                   "security.insecure: any client that reaches the port has full access; a proxy in front must control access");
  const auto& tokens = settings.http.tokens;
  const auto keys =
      tokens.keys_url.empty() ? nullptr : std::make_unique<commands::issuer_keys>(tokens.keys_url, directory / "issuer-keys.json");
  const auto issuer = settings.http.sign_in.client_id.empty() ? nullptr : std::make_unique<commands::issuer_connection>(tokens.issuer);

  std::vector<feed::system_source> feed_sources;
  for (auto& s : systems.all) feed_sources.push_back({&s.runs->facade(), s.runs->feeds()});
  feed::event_feed topics(settings.feed, feed_sources, metrics, [&time] { return time.steady_ms(); });
  const task_list* running_tasks = nullptr;  // set before the server starts
  settings.http.add_health = [&](const std::string& prefix, nlohmann::json& components) {
    add_duties(components, process_duties(*running_tasks), time.wall());
    if (const auto& backup = std::ranges::find(systems.all, prefix, &commands::served_system::prefix)->backup)
      backup->add_health(components);
  };
  settings.http.take_backup = [&systems](const std::string& prefix, const std::string& into, auto done) {
    std::ranges::find(systems.all, prefix, &commands::served_system::prefix)->single_backups->start(into, std::move(done));
  };
  std::vector<http::mounted> mounts;
  for (auto& s : systems.all)
    mounts.push_back({s.prefix, &s.runs->facade(), &s.traces, &s.recent_metrics, &topics, webhook_dependencies_of(s)});
  http::server server(facade_settings_of(options.settings, settings, keys.get()), mounts, metrics,
                      issuer ? issuer->to_issuer() : http::issuer_transport());
  const auto refreshes = keys ? keys->refresh_periodically(tokens.keys_every, [&server] { server.reload_keys(); }) : std::jthread();
  process_parts parts{settings, {}, server, topics, metrics, shared.client};
  for (auto& s : systems.all) parts.systems.push_back({&s.runs->facade(), &s.traces, &s.settings.runtime.system});
  const auto tasks = tasks_of(modules, parts);
  running_tasks = &tasks;
  warn_of_few_descriptors(settings, connections_to_services(systems), tasks, descriptors);
  telemetry::log(level::info, "using the system's time zone rules", {{"version", check_time_zone_rules().version}});
  systems.start();
  auto sampler = start_metrics_sampler(systems, shared, tasks);

  if (const auto socket = process::inherited_socket(); !socket || await_readiness(systems, signals)) {
    server.start(socket);  // health is answered at once; readiness is DOWN until recovery is complete
    const auto status = what_is_served(settings, options.system, server.port());
    std::cout << version << ' ' << status << std::endl;
    for (const auto& task : tasks) task->on_listening(url_for_browsers(settings.http, server.port()) + mounts.front().prefix);
    process::notify_service_manager(process::phase::ready, status);
    while (await_request(signals, systems) == process::request::reload) {
      process::notify_service_manager(process::phase::reloading, status);
      reload(options, server, systems, client.get());
      process::notify_service_manager(process::phase::ready, status);
    }
    process::notify_service_manager(process::phase::stopping, "requests in flight finish");
    telemetry::log(level::info, "shutdown requested: no longer ready");
    let_probes_notice(std::chrono::milliseconds(settings.http.drain_delay_ms), signals, server);
  }

  telemetry::log(level::info, "stopping: no new connections, requests in flight finish");
  for (auto& s : systems.all) {
    s.single_backups->cancel();
    s.runs->cancel_backups();
  }
  for (const auto& task : tasks) task->on_draining();
  topics.end_waits();
  drain(server);
  topics.stop();
  sampler = {};
  for (auto& s : systems.all) s.runs->stop();
  for (auto& s : systems.all)
    if (s.backup) s.backup->stop();
  for (auto& s : systems.all) s.backup.reset();
  for (const auto& task : tasks) task->on_stopped();
  telemetry::log(level::info, "stopped; everything is on disk");
  exit_if_threads_are_lost();
}

int run_node(const commands::system_catalog& catalog, const std::string& version, const cli::serve_options& options) {
  const process::signals signals;                                     // before any thread is started
  if (process::available_cores() == 1) process::schedule_as_batch();  // all threads inherit it: docs/adr/0138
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

config::registry settings_for(const commands::system_catalog& catalog, const std::string& system) {
  auto all = config::runtime_settings();
  const auto declared = catalog.select(system);
  module_list modules(catalog.modules());
  config::node_settings defaults;
  modules.bind_settings(config::binder(all), defaults, declared);
  for (const auto& one : declared) {
    modules.require_for(one);
    config::add_system(all, one, system.empty() ? one.name + "." : "");
  }
  return all;
}

// A program's own commands create files with the permissions that its caller has chosen.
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
          std::bind_front(settings_for, std::cref(catalog)),
          std::bind_front(run_node, std::cref(catalog), name_and_version(p)),
          std::bind_front(commands::verify, std::cref(catalog)),
          std::bind_front(commands::restore, std::cref(catalog)),
          std::bind_front(commands::check_upgrade, std::cref(catalog)),
          commands::make_certificates,
          commands::make_token,
          commands::make_key,
          commands::verify_audit,
          std::bind_front(commands::recover, std::cref(catalog)),
          process::inherited_address(),
          name_and_version(p),
          with_umask(p.commands, callers_umask),
          commands_of(module_list(catalog.modules()))};
}

}  // namespace

int serve(int argc, const char* const* argv, const program& p) {
  const auto callers_umask = umask(S_IRWXG | S_IRWXO);  // data, logs, backups and notifications are customers' data: their owner's alone
  process::open_standard_streams();
  process::report_crashes();
  const cli::visible_output out(std::cout), err(std::cerr);
  try {
    if (p.name.empty()) throw std::invalid_argument("program.name is empty; give crema::serve the name of the executable");
    set_program_name(p.name);
    const commands::system_catalog catalog(p.systems, detail::linked_modules());
    return cli::run(argc, argv, actions_of(p, catalog, callers_umask), std::cout, std::cerr);
  } catch (const std::exception& e) {
    std::cerr << program_name() << ": " << e.what() << '\n';
    return cli::failed;
  }
}

}  // namespace crema
