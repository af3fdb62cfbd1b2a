// The composition root: which parts a process has, and in which order they start and end. The parts are put together in app/commands/.
#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>

#include "app/cli/cli.hpp"
#include "app/cli/terminal.hpp"
#include "app/commands/issuer.hpp"
#include "app/commands/metrics_sampler.hpp"
#include "app/commands/offline.hpp"
#include "app/commands/served_systems.hpp"
#include "app/commands/serving.hpp"
#include "app/kafka/listener.hpp"
#include "app/outbound/otlp_exporter.hpp"
#include "base/process/process.hpp"
#include "base/process/random.hpp"
#include "base/telemetry/log.hpp"
#include "base/telemetry/metrics.hpp"
#include "behaviors/core/json.hpp"
#include "behaviors/systems.hpp"
#include "config/explain.hpp"
#include "config/settings.hpp"
#include "http/server.hpp"
#include "storage/directory/paced_sync.hpp"

// Read by jemalloc at start: freed memory goes back to the system after a second, also when nobody allocates; and it asks for huge
// pages, as what waits and what is awake is spread over more memory than the processor finds its way through in small ones.
extern "C" const char* malloc_conf;
const char* malloc_conf = "background_thread:true,dirty_decay_ms:1000,muzzy_decay_ms:0,thp:always";

// Stands before the C library's, as LMDB has no hook between the writes of a commit and its sync.
extern "C" int fdatasync(int file) {
  static const auto of_library = reinterpret_cast<int (*)(int)>(dlsym(RTLD_NEXT, "fdatasync"));
  return crema::storage::paced_sync::before_sync(file) ? of_library(file) : -1;
}

namespace {

using namespace crema;

// One for all that is posted; none, and no thread of it, where nothing is.
std::shared_ptr<outbound::client> client_of(const config::node_settings& s) {
  if (s.notify_by == config::notify_adapter::log && s.otlp.url.empty()) return nullptr;
  return std::make_shared<outbound::client>();
}

std::unique_ptr<outbound::otlp_exporter> exporter_of(const config::node_settings& s, const commands::shared_parts& shared,
                                                     commands::served_systems& systems) {
  if (s.otlp.url.empty()) return nullptr;
  auto settings = s.otlp;
  settings.seed = process::random_number();
  return std::make_unique<outbound::otlp_exporter>(shared.client, settings, systems.span_sources(), shared.metrics);
}

void start_logging(const config::node_settings& s) {
  auto settings = s.log;
  settings.directory = std::filesystem::path(s.data_directory) / "logs";
  telemetry::start_logging(settings);
}

std::unique_ptr<commands::issuer_keys> issuer_keys_of(const config::node_settings& s) {
  const auto& url = s.http.tokens.keys_url;
  return url.empty() ? nullptr : std::make_unique<commands::issuer_keys>(url, std::filesystem::path(s.data_directory) / "issuer-keys.json");
}

// Where people sign in by a browser; none, and no thread of it, where they do not.
std::unique_ptr<commands::issuer_connection> issuer_connection_of(const config::node_settings& s) {
  return s.http.sign_in.client_id.empty() ? nullptr : std::make_unique<commands::issuer_connection>(s.http.tokens.issuer);
}

http::server_settings door_settings_of(const config::values& v, const config::node_settings& s, const commands::issuer_keys* keys) {
  auto settings = s.http;
  settings.audit_file = std::filesystem::path(s.data_directory) / "logs" / "audit.log";
  if (keys != nullptr) settings.tokens.keys_file = keys->file();
  settings.pages = http::embedded_pages();
  settings.explained = dump_json(config::explain_json(v));
  return settings;
}

// Beside connections: the store, logs, sockets to receivers and collectors, and what the libraries have open for themselves.
void warn_of_few_descriptors(const config::node_settings& s, std::uint64_t allowed) {
  constexpr std::uint64_t others = 64;
  const auto wanted = s.http.connections_max + (s.kafka.listen.empty() ? 0 : s.kafka.connections_max) + others;
  if (allowed >= wanted) return;
  telemetry::log(telemetry::level::warn,
                 "fewer descriptors than http.connectionsMax needs: connections beyond wait to be accepted; raise the limit (ulimit -n, "
                 "LimitNOFILE) or lower the setting",
                 {{"allowed", std::to_string(allowed)}, {"wanted", std::to_string(wanted)}});
}

std::string what_is_served(const config::node_settings& s, const std::string& system, std::uint16_t port) {
  return "serves " + (system.empty() ? "every system" : system) + " at " + (s.http.certificate_file.empty() ? "http://" : "https://") +
         s.http.listen.substr(0, s.http.listen.rfind(':')) + ":" + std::to_string(port) + " (data in " + s.data_directory + ")";
}

// Until a signal; then requests in flight finish, and everything is on disk.
void serve_until_signal(const cli::serve_options& options, const process::signals& signals) {
  const auto descriptors = process::raise_descriptor_limit();
  const auto settings = config::settings_of(options.settings);
  const actors::system_clock time;
  telemetry::metrics metrics;
  const commands::shared_parts shared{time, metrics, client_of(settings)};

  commands::served_systems systems(options.system, options.settings, shared, signals);
  start_logging(settings);  // only now: another process's directory has its own log files
  warn_of_few_descriptors(settings, descriptors);
  if (settings.http.insecure)
    telemetry::log(telemetry::level::warn, "security.insecure: whoever reaches the port may do everything; something in front must check");
  const auto keys = issuer_keys_of(settings);
  const auto issuer = issuer_connection_of(settings);
  feed::event_feed topics(settings.feed, systems.feed_sources(), metrics, [&time] { return time.steady_ms(); });
  http::server server(door_settings_of(options.settings, settings, keys.get()), systems.mounted(topics), metrics,
                      issuer ? issuer->link() : http::issuer_link());
  const auto refreshes = keys ? keys->keep_fresh(settings.http.tokens.keys_every, [&server] { server.reload_keys(); }) : std::jthread();
  const auto exporter = exporter_of(settings, shared, systems);  // after the server, whose routes its spans name
  const auto for_kafka =
      settings.kafka.listen.empty() ? nullptr : std::make_unique<kafka::listener>(settings.kafka, topics, server, metrics);
  systems.start();
  auto figures = commands::sample_metrics(systems, shared);

  if (commands::open_door(server, systems, signals)) {
    if (for_kafka) for_kafka->start();
    const auto status = what_is_served(settings, options.system, server.port());
    std::cout << "crema " CREMA_VERSION " " << status << std::endl;
    if (for_kafka) std::cout << "Kafka's clients read its events at " << topics.kafka_address() << std::endl;
    commands::serve_until_told_to_end(options, signals, server, systems, shared.client.get(), status);
    telemetry::log(telemetry::level::info, "told to stop: not ready any more");
    commands::let_probes_notice(std::chrono::milliseconds(settings.http.drain_delay_ms), signals, server);
  }

  telemetry::log(telemetry::level::info, "stopping: no new connections, requests in flight finish");
  systems.cancel_backups();
  if (for_kafka) for_kafka->stop();
  topics.end_waits();
  commands::drain(server);
  topics.stop();
  figures = {};
  systems.stop();
  if (exporter) exporter->stop();
  telemetry::log(telemetry::level::info, "stopped; everything is on disk");
}

int serve(const cli::serve_options& options) {
  const process::signals signals;  // before any thread is started
  int exit_code = cli::ok;
  try {
    serve_until_signal(options, signals);
  } catch (const std::exception& e) {
    std::cerr << "crema: " << e.what() << '\n';
    exit_code = cli::failed;
  }
  telemetry::stop_logging();
  return exit_code;
}

config::registry settings_for(const std::string& system) {
  auto all = config::runtime_settings();
  if (!system.empty())
    config::add_system(all, find_system(system));
  else
    for (const auto& name : system_names()) config::add_system(all, find_system(name), name + ".");
  return all;
}

}  // namespace

int main(int argc, char** argv) {
  umask(S_IRWXG | S_IRWXO);  // what is written is customers' data: data, logs, backups and notifications are their owner's alone
  process::open_standard_streams();
  const cli::visible_output out(std::cout), err(std::cerr);
  try {
    return cli::run(argc, argv,
                    {system_names(), settings_for, serve, commands::verify, commands::restore, commands::make_certificates,
                     commands::make_token, commands::make_key, commands::verify_audit, commands::recover, process::inherited_address()},
                    std::cout, std::cerr);
  } catch (const std::exception& e) {
    std::cerr << "crema: " << e.what() << '\n';
    return cli::failed;
  }
}
