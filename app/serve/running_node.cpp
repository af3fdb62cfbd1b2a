// Assembles, starts and stops a node. malloc_conf and fdatasync must stay in this file: the linker includes the file only where a node is
// used, so every program gets these overrides, and the unit tests do not.
#include "app/serve/running_node.hpp"

#include <dlfcn.h>
#include <unistd.h>

#include <condition_variable>
#include <ctime>
#include <fstream>
#include <future>
#include <nlohmann/json.hpp>

#include "app/launch/recent_failures.hpp"
#include "app/outbound/client.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/quarantine.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/tls/certificate_expiries.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/health_report.hpp"
#include "core/values/time_zone_rules.hpp"
#include "storage/kv/directory/durable_file.hpp"

// The options of jemalloc, which reads them at startup. They have two effects:
// - Freed memory is returned to the OS after a second, even if the process is idle.
// - Huge pages are used, because queued work and active aggregates span more memory than the TLB covers with small pages.
extern "C" const char* malloc_conf;
const char* malloc_conf = "background_thread:true,dirty_decay_ms:1000,muzzy_decay_ms:0,thp:always";

// Overrides the C library's fdatasync, so that the dirty pages of an LMDB commit can be written back in chunks before the sync (see
// storage::paced_sync). The override is needed because LMDB has no hook between a commit's writes and its sync.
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

// The format is in docs/internals/formats/README.md.
void keep_revocations_in(const std::filesystem::path& file, identity::token_settings& tokens) {
  std::ifstream stored(file, std::ios::binary);
  if (!stored && std::filesystem::exists(file))
    throw std::runtime_error(file.string() + ", which lists the signed-out tokens, cannot be read; check its owner and permissions");
  tokens.stored_revocations.assign(std::istreambuf_iterator<char>(stored), {});
  tokens.store_revocations = [file](const std::string& lines) { storage::replace_file(file, lines); };
}

http::server_settings facade_settings_of(const config::values& v, const config::node_settings& s, commands::issuer_keys* keys) {
  auto settings = s.http;
  settings.audit_file = std::filesystem::path(s.data_directory) / "logs" / "audit.log";
  keep_revocations_in(std::filesystem::path(s.data_directory) / "revoked-tokens", settings.tokens);
  if (keys != nullptr) {
    settings.tokens.keys_file = keys->file();
    settings.tokens.refresh_keys = std::bind_front(&commands::issuer_keys::refresh_now, keys);
  }
  settings.spool_directory = s.data_directory;
  settings.node = s.cluster.node;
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

telemetry::background_job time_zone_job() {
  const auto rules = last_time_zone_rules();
  telemetry::background_job d{"timeZoneRules", std::chrono::milliseconds(0)};
  if (rules.outdated.empty()) return d;
  d.last_error = "The installed tzdata " + rules.installed_version + " has new rules for " + rules.outdated.front() +
                 ". Restart the node, which still uses tzdata " + rules.version + " for that time zone.";
  d.age.reset();
  d.make_overdue();
  return d;
}

// Warns if the process may run out of file descriptors. `others` is an allowance for everything except connections: the store, log files,
// sockets to receivers and collectors, and descriptors that libraries open.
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

// Returns the most connections that can be open to external services. Each request in flight needs its own connection.
std::uint64_t connections_to_services(const served_systems& systems) {
  std::uint64_t most = 0;
  for (const auto& s : systems.all)
    for (const auto& c : s.system.contexts)
      if (c.service && c.is_used(s.settings.runtime.system))
        most += std::uint64_t{s.settings.runtime.contexts.at(c.name).bulkhead.concurrent_max} *
                shards_per_microservice(s.system, s.settings.cluster.shards);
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

// Returns the node's URL. A wildcard address is replaced by localhost, because a browser cannot open it.
std::string url_for_browsers(const http::server_settings& s, std::uint16_t port) {
  auto host = s.listen.substr(0, s.listen.rfind(':'));
  if (host == "0.0.0.0" || host == "[::]") host = "localhost";
  return (s.certificate_file.empty() ? "http://" : "https://") + host + ":" + std::to_string(port);
}

// Reads the metrics once. Adds a point to each system's time series, and passes the readings to the server, which derives the current
// health problems (conditions) from them.
void sample_metrics(served_systems& systems, const http::server& server, const commands::shared_dependencies& shared) try {
  double pages = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> pages >> resident;
  const telemetry::process_usage process{resident * static_cast<double>(::sysconf(_SC_PAGESIZE)),
                                         static_cast<double>(std::clock()) / CLOCKS_PER_SEC};
  const telemetry::time_series::moment now{shared.time.wall().ms, shared.time.steady_ms()};
  const auto readings = shared.metrics.read();
  for (auto& s : systems.all) s.recent_metrics.add(readings, process, now);
  server.sample_conditions(readings);
} catch (const std::exception& e) {  // this sample is skipped
  telemetry::log(level::warn, "cannot sample the metrics", {{"reason", e.what()}});
}

// Takes the first sample at once, and then starts the thread that takes the others. The thread stops when the returned object is destroyed.
// The systems must outlive that object.
std::jthread start_metrics_sampler(served_systems& systems, const http::server& server, const commands::shared_dependencies& shared,
                                   const std::function<std::vector<telemetry::background_job>()>& jobs) {
  telemetry::job_monitor monitor(shared.metrics);
  monitor.update(jobs());
  sample_metrics(systems, server, shared);
  return std::jthread([&systems, &server, &shared, jobs, monitor](const std::stop_token& stop) mutable {
    process::name_thread("metrics");
    crema::mutex mutex;
    std::condition_variable_any ended;
    unique_lock lock(mutex);
    auto next = steady_clock::now();
    while (!ended.wait_until(lock, stop, next += telemetry::time_series::step, [&] { return stop.stop_requested(); })) {
      check_time_zone_rules();
      monitor.update(jobs());
      sample_metrics(systems, server, shared);
      telemetry::expire_access_log();
    }
  });
}

void try_to_reload(const char* otherwise, const std::function<void()>& reload) {
  try {
    reload();
  } catch (const std::exception& e) { telemetry::log(level::error, otherwise, {{"reason", e.what()}}); }
}

// Configures the watchdog for handlers (steps) that do not return. If too many threads are stuck in them, the node stops gracefully, and so
// transfers its leaderships first.
void watch_steps(const config::node_settings& s, const std::function<void()>& on_threads_lost) {
  process::quarantine::open(s.log.directory / "crashes.log");
  const auto log_stuck = [](const process::stuck_step& step) {
    telemetry::log(level::error, step.is_abandoned ? "a step was abandoned, and its thread is lost" : "a step is stuck",
                   {{"step", step.name()}, {"age_ms", std::to_string(step.age.count())}, {"stack", step.stack_text()}});
  };
  const auto stop = [on_threads_lost] {
    telemetry::log(level::error, "too many threads are lost to steps that never returned; the node stops, and must be started again");
    on_threads_lost();
  };
  const auto log_return = [](const process::stuck_step& step) {
    telemetry::log(level::warn, "an abandoned step has ended, and its thread is no longer lost", {{"step", step.name()}});
  };
  process::watchdog::configure({s.runtime.step_timeout, log_stuck, stop, log_return});
}

// Stops accepting requests, and waits until the requests in flight have finished.
void drain(http::server& server) {
  std::promise<void> drained;
  server.drain([&] { drained.set_value(); });
  drained.get_future().wait();
  server.stop();
}

}  // namespace

config::registry running_node::settings_for(const commands::system_catalog& catalog, const std::string& system) {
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

running_node::running_node(const commands::system_catalog& catalog, cli::serve_options options, const process_hooks& hooks)
    : options_(std::move(options)), settings_(config::settings_of(options_.settings)), modules_(catalog.modules()) {
  auto declared = catalog.select(options_.system);
  modules_.bind_settings(config::binder(options_.settings), settings_, declared);
  settings_.http.expiries = std::make_shared<tls::certificate_expiries>(metrics_);
  settings_.http.module_names = modules_.names();
  for (const auto& m : modules_) m->extend_api(settings_.http, declared);
  const auto outbound = [this] { return outbound_ ? outbound_ : outbound_ = std::make_shared<outbound::client>(); };
  shared_.emplace(commands::shared_dependencies{time_, metrics_, modules_, outbound, settings_.http.expiries, catalog, hooks.is_cancelled,
                                                hooks.on_failure});
  systems_.emplace(std::move(declared), options_.system.empty(), options_.settings, *shared_);
  settings_.log.directory = std::filesystem::path(settings_.data_directory) / "logs";
  // Start logging only now that the data directory is locked. Before that, the log files in it might belong to another process.
  telemetry::start_logging(settings_.log);
  watch_steps(settings_, hooks.on_threads_lost);
  log_missing_settings(*systems_);

  std::vector<feed::system_source> feed_sources;
  for (auto& s : systems_->all) feed_sources.push_back({&s.cluster_node->facade(), s.cluster_node->feeds()});
  topics_.emplace(settings_.feed, feed_sources, metrics_, [this] { return time_.steady_ms(); });
  const auto link = std::make_shared<node_link>([] { return actors::system_clock().steady_us(); }, nullptr);
  client_ = std::make_shared<node_client>(link, settings_.http, process::random_number());
  make_server();
  process_parts parts{settings_, {}, *server_, *topics_, metrics_, shared_->client};
  for (auto& s : systems_->all) parts.systems.push_back({&s.cluster_node->facade(), &s.traces, &s.settings.runtime.system});
  tasks_ = tasks_of(modules_, parts);
  warn_of_few_descriptors(settings_, connections_to_services(*systems_), tasks_, hooks.descriptors_max);
  telemetry::log(level::info, "using the system's time zone rules", {{"version", check_time_zone_rules().version}});

  systems_->start();
  auto& first = systems_->all.front();
  const auto topics = [this]() -> feed::event_feed& { return *topics_; };
  client_->connect({first.cluster_node->facade(), topics, &first.traces, settings_.http.page_size_max, settings_.http.time_zone});
  sampler_ = start_metrics_sampler(*systems_, *server_, *shared_, [this] { return jobs(); });
}

void running_node::make_server() {
  auto& all = systems_->all;
  auto& http = settings_.http;
  if (http.insecure)
    telemetry::log(level::warn,
                   "security.insecure: any client that reaches the port has full access; a proxy in front must control access");
  const auto keys_file = std::filesystem::path(settings_.data_directory) / "issuer-keys.json";
  if (!http.tokens.keys_url.empty())
    keys_ = std::make_unique<commands::issuer_keys>(http.tokens.keys_url, keys_file, http.tokens.keys_every, time_);
  if (!http.sign_in.client_id.empty()) issuer_ = std::make_unique<commands::issuer_connection>(http.tokens.issuer);
  http.add_health = [this, &all](const std::string& prefix, health_report& to) {
    for (const auto& d : jobs()) to.add_job(d, time_.wall());
    std::ranges::move(launch::recent_failures::of_launcher().conditions(steady_clock::now()), std::back_inserter(to.conditions));
    if (const auto& backup = std::ranges::find(all, prefix, &commands::served_system::prefix)->backup) backup->add_health(to);
  };
  http.take_backup = [&all](const std::string& prefix, const std::string& into, auto done) {
    std::ranges::find(all, prefix, &commands::served_system::prefix)->single_backups->start(into, std::move(done));
  };
  std::vector<http::mounted> mounts;
  mounts.reserve(all.size());
  for (auto& s : all)
    mounts.push_back(
        {s.prefix, &s.cluster_node->facade(), &s.traces, &s.recent_metrics, &*topics_, webhook_dependencies_of(s), &s.metrics});
  server_.emplace(facade_settings_of(options_.settings, settings_, keys_.get()), mounts, metrics_,
                  issuer_ ? issuer_->to_issuer() : http::issuer_transport());
  if (keys_) key_refresher_ = keys_->refresh_periodically([this] { server_->reload_keys(); });
}

// Returns the background jobs that belong to the process rather than to a shard.
std::vector<telemetry::background_job> running_node::jobs() const {
  std::vector all{time_zone_job()};
  if (keys_) all.push_back(keys_->job());
  for (const auto& task : tasks_) std::ranges::move(task->jobs(), std::back_inserter(all));
  std::ranges::move(client_->jobs(), std::back_inserter(all));
  return all;
}

void running_node::start_modules() {
  const auto url = port() == 0 ? "" : url_for_browsers(settings_.http, port()) + systems_->all.front().prefix;
  for (const auto& task : tasks_) task->on_listening(url);
}

std::string running_node::description() const {
  const auto& http = settings_.http;
  return "serves " + (options_.system.empty() ? "every system" : options_.system) + " at " +
         (http.certificate_file.empty() ? "http://" : "https://") + http.listen.substr(0, http.listen.rfind(':')) + ":" +
         std::to_string(port()) + " (data in " + settings_.data_directory + ")";
}

void running_node::reload() {
  telemetry::reopen_log_files();
  if (outbound_ != nullptr) {
    const auto kept = outbound_->reload_trusts();
    for (const auto& why : kept)
      telemetry::log(level::error, "not reloaded: keeping the current CA certificates; fix the file and send SIGHUP again",
                     {{"reason", why}});
    if (kept.empty()) telemetry::log(level::info, "reloaded the CA certificates");
  }
  try_to_reload("not reloaded: keeping the current secrets of external services", [&] {
    for (auto& s : systems_->all)
      for (const auto& why : s.services->reload())
        telemetry::log(level::error,
                       "not reloaded: an external service keeps its current configuration; fix the file and send SIGHUP again",
                       {{"reason", why}});
  });
  try_to_reload("not reloaded: keeping the current peer certificates; fix them and send SIGHUP again", [&] {
    for (auto& s : systems_->all) s.cluster_node->reload_certificates();
  });
  try_to_reload("not reloaded: keeping the current credentials of the HTTP API; fix the file and send SIGHUP again", [&] {
    server_->reload_files();
    telemetry::log(level::info, "reloaded the credentials of the HTTP API: certificates, token keys and machines");
  });
  try_to_reload("not reloaded: keeping the current settings", [&] {
    const auto settings = options_.reload_settings();
    const auto& token = settings.get_text("http.managementToken");
    if (token.empty() && !options_.settings.get_text("http.managementToken").empty())
      throw config::config_error(with_program_name("http.managementToken was removed; to manage without a token, restart crema"));
    server_->set_management_token(token);
    if (!token.empty()) telemetry::log(level::info, "reloaded the management token");
  });
}

std::chrono::milliseconds running_node::announce_shutdown() {
  telemetry::log(level::info, "shutdown requested: no longer ready");
  server_->announce_shutdown();
  return std::chrono::milliseconds(port() == 0 ? 0 : settings_.http.drain_delay_ms);
}

void running_node::stop() {
  telemetry::log(level::info, "stopping: no new connections, requests in flight finish");
  auto& all = systems_->all;
  for (auto& s : all) {
    s.single_backups->cancel();
    s.cluster_node->cancel_backups();
  }
  for (const auto& task : tasks_) task->on_draining();
  client_->drain();
  topics_->end_waits();
  drain(*server_);
  client_->disconnect();
  topics_->stop();
  sampler_ = {};
  for (auto& s : all) s.cluster_node->stop();
  for (auto& s : all)
    if (s.backup) s.backup->stop();
  for (auto& s : all) s.backup.reset();
  for (const auto& task : tasks_) task->on_stopped();
  telemetry::log(level::info, "stopped; everything is on disk");
}

}  // namespace crema
