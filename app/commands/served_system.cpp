#include "app/commands/served_system.hpp"

#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <stdexcept>
#include <thread>

#include "actors/messaging/log_sink.hpp"
#include "app/cli/cli.hpp"
#include "app/outbound/postgresql/postgresql_copy.hpp"
#include "base/process/random.hpp"
#include "base/telemetry/log.hpp"
#include "behaviors/core/permissions.hpp"
#include "behaviors/systems.hpp"
#include "config/text_formats.hpp"
#include "config/time_zone.hpp"
#include "storage/directory/directory_contents.hpp"

namespace crema::commands {

namespace {

void kill_this_process() { ::kill(::getpid(), SIGKILL); }

// Where faults are enabled, the store fails when it is told to. A torn commit: another thread kills the process while this one writes.
std::shared_ptr<storage::fault_plan> disk_faults_of(const config::node_settings& s) {
  if (!s.runtime.faults_enabled) return nullptr;
  const auto seed = process::random_number();
  auto plan = std::make_shared<storage::fault_plan>(seed);
  plan->on_torn([random = std::make_shared<actors::random_source>(seed)] {
    std::thread([within = std::chrono::microseconds(random->between(0, 1000))] {
      std::this_thread::sleep_for(within);
      kill_this_process();
    }).detach();
  });
  return plan;
}

// Nothing may be answered any more, and what is in memory is ahead of the disk: end here, recover at the next start.
[[noreturn]] void end_process(const std::string& system, const std::string& why) {
  std::cerr << "crema: the node of '" << system << "' stops: " << why << '\n';
  telemetry::stop_logging();
  std::_Exit(cli::failed);
}

// What was flushed and learnt beside the node's work is told to the log.
storage::node_store_options store_options_of(const config::node_settings& s, const std::string& system, bool must_exist) {
  auto o = s.store;
  o.state.must_exist = must_exist;
  o.log.new_log_id = process::random_number();
  o.filter_learnt = [](const std::string& why) {
    if (why.empty())
      telemetry::log(telemetry::level::debug, "all index keys are in the filter");
    else
      telemetry::log(telemetry::level::warn,
                     "not all index keys could be read into the filter; what is new is looked for in the index, which takes longer",
                     {{"reason", why}});
  };
  o.log.on_no_room = [](const std::string& why) {
    telemetry::log(telemetry::level::error, "the data file has no room for what is in memory; it is in the log", {{"reason", why}});
  };
  o.log.on_failure = [system](const std::string& why) {
    telemetry::log(telemetry::level::error, "the data file could not be written; the node stops and recovers from what is on disk",
                   {{"reason", why}});
    end_process(system, why);
  };
  return o;
}

// Data in one shard and data in several lie in different places. Without this check, those that are there would look lost.
std::filesystem::path directory_of(const config::node_settings& s, const std::string& scope) {
  auto directory = std::filesystem::path(s.data_directory) / scope;
  const auto shards = s.cluster.node.empty() ? 1 : s.cluster.shards;
  const bool has_more = std::filesystem::exists(directory / storage::name_of_shard(shards));
  if (has_more || (shards > 1 && std::filesystem::exists(directory / storage::data_file_name)))
    throw config::config_error(directory.string() + " has data in " + (has_more ? "more" : "fewer") + " shards than " +
                               std::to_string(shards) + ", which cannot change; set cluster.shards back, or choose another data.directory");
  return directory;
}

std::unique_ptr<storage::store> open_store(const config::node_settings& s, const std::string& system, const std::string& scope,
                                           bool must_exist, const std::shared_ptr<storage::fault_plan>& faults) {
  auto store = storage::open_node_store(directory_of(s, scope), store_options_of(s, system, must_exist));
  return faults ? storage::make_faulty_store(std::move(store), faults) : std::move(store);
}

telemetry::trace_settings trace_settings_of(const config::node_settings& s) {
  const auto micros = [](auto since) { return std::chrono::duration_cast<std::chrono::microseconds>(since).count(); };
  auto t = s.traces;
  t.wall_ahead_us =
      micros(std::chrono::system_clock::now().time_since_epoch()) - micros(std::chrono::steady_clock::now().time_since_epoch());
  return t;
}

std::shared_ptr<notification_sink> sink_of(const config::node_settings& s, const shared_parts& shared) {
  if (s.notify_by == config::notify_adapter::log) return std::make_shared<actors::log_sink>();
  if (s.notify_by == config::notify_adapter::smtp)
    return std::make_shared<outbound::smtp_sink>(shared.client, s.smtp, std::make_shared<actors::log_sink>());
  return std::make_shared<outbound::webhook_sink>(shared.client, s.webhook);
}

actors::runtime_settings runtime_settings_of(const config::node_settings& s) {
  auto r = s.runtime;
  // Lines of the log go together; a receiver takes them one by one.
  if (s.notify_by == config::notify_adapter::log) r.notify_concurrent_max = actors::log_sink::lines_max;
  r.seed = process::random_number();
  r.local_time = config::local_time_in(s.time_zone);
  r.local_time_in = [](timestamp t, const std::string& zone) { return config::local_time_in(zone)(t); };
  return r;
}

// With the permissions that its operator has given in place of its own.
system_declaration system_of(const config::values& v, const std::string& name, const std::string& scope) {
  auto system = find_system(name);
  system.formats = config::formats_of(system, v.get_text("shop.country"));
  const auto& file = v.get_text("security.permissionsFile");
  if (file.empty()) return system;
  if (!scope.empty()) throw config::config_error("security.permissionsFile is set, and is of one system: name it instead of --all");
  std::ifstream in(file, std::ios::binary);
  if (!in) throw config::config_error("security.permissionsFile: " + file + " cannot be read");
  try {
    set_permissions(system, {std::istreambuf_iterator<char>(in), {}});
  } catch (const std::invalid_argument& e) { throw config::config_error("security.permissionsFile: " + file + ": " + e.what()); }
  return system;
}

}  // namespace

served_system::served_system(const config::values& v, const std::string& name, const std::string& scope, bool must_exist,
                             const shared_parts& shared)
    : system(system_of(v, name, scope)),
      prefix(scope.empty() ? "" : "/" + scope),
      settings(config::settings_of(v, system, scope.empty() ? "" : scope + ".")),
      disk_faults(disk_faults_of(settings)),
      store(in_cluster() ? nullptr : open_store(settings, name, scope, must_exist, disk_faults)),
      metrics(shared.metrics, scope.empty() ? telemetry::labels{} : telemetry::labels{{"system", scope}}),
      traces(trace_settings_of(settings)),
      history(scope),
      node(in_cluster() ? nullptr : std::make_unique<actors::node>(parts_of(shared), runtime_settings_of(settings))),
      member(in_cluster() && !has_shards() ? std::make_unique<clustered_system>(member_parts(shared, scope, must_exist)) : nullptr),
      of_shards(has_shards() ? std::make_unique<sharded_system>(member_parts(shared, scope, must_exist)) : nullptr) {}

clustered_system::parts served_system::member_parts(const shared_parts& shared, const std::string& scope, bool must_exist) {
  return {settings.cluster,
          directory_of(settings, scope),
          store_options_of(settings, system.name, must_exist),
          runtime_settings_of(settings),
          parts_of(shared),
          disk_faults,
          [name = system.name](const std::string& why) { end_process(name, why); },
          {},
          {},
          [this](shard_place in) { return make_copy(in); }};
}

std::vector<feed_source*> served_system::feeds() {
  if (!node) return member ? std::vector{&member->feed()} : of_shards->feeds();
  const actors::stored_feed::leader always{{std::shared_ptr<void>(), node.get()}, 1};
  if (!node_feed) node_feed.emplace(system, *store, [always] { return always; });
  return {&*node_feed};
}

std::shared_ptr<view_copy> served_system::make_copy(shard_place in) const {
  return settings.postgresql.url.empty() ? nullptr : std::make_shared<outbound::postgresql_copy>(system, settings.postgresql, in);
}

actors::node_dependencies served_system::parts_of(const shared_parts& shared) {
  actors::node_dependencies parts;
  parts.system = &system;
  parts.store = store.get();
  parts.time = &shared.time;
  parts.metrics = &metrics;
  parts.traces = &traces;
  parts.sink = sink_of(settings, shared);
  parts.copy = make_copy({});
  if (disk_faults) parts.advise_store = [plan = disk_faults](storage::commit_adviser ask) { plan->advise(std::move(ask)); };
  parts.kill_process = kill_this_process;
  parts.on_failure = [name = system.name](const std::string& why) { end_process(name, why); };
  return parts;
}

}  // namespace crema::commands
