#include "app/commands/served_system.hpp"

#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <iterator>
#include <stdexcept>
#include <thread>

#include <crema/declaration.hpp>
#include "actors/execution/actor_threads.hpp"
#include "app/backup/backup_location.hpp"
#include "app/commands/recover.hpp"
#include "cluster/node/node_storage.hpp"
#include "cluster/node/shard_shares.hpp"
#include "cluster/node/system_environment.hpp"
#include "config/shared_settings.hpp"
#include "config/text_formats.hpp"
#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/declaration/permissions.hpp"
#include "core/encoding/edited_file.hpp"
#include "recovery/restore/restore_destination.hpp"
#include "storage/backup/download.hpp"
#include "storage/erasure/redaction.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/kv/lmdb/map_size.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/node_store.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::commands {

namespace {

void kill_this_process() { ::kill(::getpid(), SIGKILL); }

// Wraps the store so that injected faults can make it fail. A torn commit is simulated by a second thread, which kills the process while
// the commit is being written.
std::shared_ptr<storage::store> with_disk_faults(std::shared_ptr<storage::store> data, actors::shard_environment& parts) {
  const auto seed = process::random_number();
  auto plan = std::make_shared<storage::fault_plan>(seed);
  plan->on_torn([random = std::make_shared<actors::random_source>(seed)] {
    std::thread([within = std::chrono::microseconds(random->between(0, 1000))] {
      std::this_thread::sleep_for(within);
      kill_this_process();
    }).detach();
  });
  parts.install_commit_hook = [plan](storage::commit_fault_hook ask) { plan->set_commit_hook(std::move(ask)); };
  return storage::make_faulty_store(std::move(data), plan);
}

std::function<void(const std::string&)> failure_handler(const system_declaration& system, const shared_dependencies& shared) {
  return [name = system.name, notify = shared.on_failure](const std::string& why) { notify("the node of '" + name + "' stops: " + why); };
}

// Returns the store's options, with callbacks that log the results of background flushes and of loading the Bloom filter.
storage::node_store_options store_options_of(const config::node_settings& s, const system_declaration& system, bool must_exist,
                                             const shared_dependencies& shared) {
  auto o = s.store;
  o.state.must_exist = must_exist;
  o.log.new_log_id = process::random_number();
  o.on_filter_loaded = [](const std::string& why) {
    if (why.empty())
      telemetry::log(telemetry::level::debug, "the Bloom filter has loaded all index keys");
    else
      telemetry::log(telemetry::level::warn,
                     "cannot load all index keys into the Bloom filter; lookups of new keys use the index, which is slower",
                     {{"reason", why}});
  };
  o.log.on_disk_full = [](const std::string& why) {
    telemetry::log(telemetry::level::error, "no space to flush to the data file; the changes remain in the log; free some disk space",
                   {{"reason", why}});
  };
  o.log.purge.on_purge = [&system](const storage::store& data) {
    telemetry::redact_notifications(storage::forgotten_notifications(data, system));
  };
  o.log.purge.on_error = [](const std::string& why) {
    telemetry::log(telemetry::level::error, "cannot purge deleted data from a file", {{"reason", why}});
  };
  o.log.on_failure = [fail = failure_handler(system, shared)](const std::string& why) {
    telemetry::log(telemetry::level::error, "the data file could not be written; the node stops and recovers from disk", {{"reason", why}});
    fail(why);
  };
  return o;
}

// Fails the start if a shard's directory is lost, and there is no other node to fetch the shard from. The node would otherwise recreate the
// shard as empty. A loss can be detected because all shard directories are created before any data is written: once the log or any shard
// has data, every directory must exist.
void require_all_shards(const std::filesystem::path& directory, const cluster::node_settings& c) {
  const auto is_own = [&c](const std::string& address) {
    return address == c.peer_connections.listen || address == c.peer_connections.advertise;
  };
  std::string missing;
  bool has_data = std::filesystem::exists(directory / storage::log_directory_name);
  for (shard_id shard = 0; shard < c.shards; ++shard) {
    const auto name = storage::name_of_shard(shard);
    has_data = has_data || std::filesystem::exists(directory / name / storage::data_file_name);
    if (!std::filesystem::exists(directory / name)) missing.append(missing.empty() ? "" : ", ").append(name);
  }
  if (has_data && !missing.empty() && std::ranges::all_of(c.join, is_own))
    throw config::config_error(directory.string() + " lacks " + missing + storage::recovery_advice() +
                               (c.is_standalone() ? "" : " If another node has the data, name it in cluster.join instead."));
  for (shard_id shard = 0; !has_data && shard < c.shards; ++shard)
    storage::make_private_directories(directory / storage::name_of_shard(shard));
}

// Fails the start if the stored data has a different number of shards than the settings. If the directories were left by a first start that
// never stored any data, they are deleted instead, and the node starts from scratch.
void require_shard_count(const std::filesystem::path& directory, const config::node_settings& s) {
  const auto found = storage::shards_in(directory);
  if (found == 0 || found == s.cluster.shards) return;
  const auto stored = cluster::stored_shard_count(directory, s.store);
  if (stored == s.cluster.shards) return;
  if (stored != 0 && !s.cluster.contexts.empty())
    throw config::config_error(
        directory.string() + " has data in " + std::to_string(stored) + (stored == 1 ? " shard" : " shards") +
        ", but the configured microservices have " + std::to_string(s.cluster.shards) +
        with_program_name(" shards in total. If you have added a context, list it in cluster.addedMicroservices. Otherwise set "
                          "cluster.shards, cluster.contexts, cluster.microservices and cluster.reservedShardRanges back to their "
                          "previous values; only 'crema restore' changes them"));
  if (stored != 0)
    throw config::config_error(
        directory.string() + " has data in " + std::to_string(stored) + (stored == 1 ? " shard" : " shards") + ", but cluster.shards is " +
        std::to_string(s.cluster.shards) +
        with_program_name(". Set cluster.shards back to its previous value; only 'crema restore --shards' changes the number"));
  const storage::directory_lock lock(directory);
  std::filesystem::remove_all(directory / storage::log_directory_name);
  for (auto shard = found; shard-- > 0;) std::filesystem::remove_all(directory / storage::name_of_shard(shard));
}

std::filesystem::path directory_of(const config::node_settings& s, const std::string& system_prefix, bool must_exist) {
  auto directory = std::filesystem::path(s.data_directory) / system_prefix;
  if (storage::has_backup(directory, 1))
    throw config::config_error(directory.string() +
                               with_program_name(" is a backup; create a data directory from it with 'crema restore ") +
                               directory.string() + " --data NEW'");
  storage::reject_shard_directory(directory);
  if (must_exist && storage::shards_in(directory) == 0)
    throw config::config_error("there is no crema data in " + directory.string() + "; give the right directory, or restore a backup");
  require_shard_count(directory, s);
  require_all_shards(directory, s.cluster);
  return directory;
}

std::vector<std::filesystem::path> shard_directories_of(const config::node_settings& s, const std::string& system_prefix) {
  const auto directory = std::filesystem::path(s.data_directory) / system_prefix;
  std::vector<std::filesystem::path> all;
  while (all.size() < s.cluster.shards) all.push_back(directory / storage::name_of_shard(all.size()));
  return all;
}

std::vector<std::shared_ptr<storage::commit_buffer>> commit_buffers_of(const config::node_settings& s, const system_declaration& system) {
  // Count the shards among which the backup's buffer memory is divided. Every shard gets a buffer, but a node of a microservice fills only
  // the buffers of that microservice's shards and of shard 0 (the coordination shard).
  const auto filled = std::min(shards_per_microservice(system, s.cluster.shards) + 1, s.cluster.shards);
  std::vector<std::shared_ptr<storage::commit_buffer>> all(s.backup.url.empty() ? 0 : s.cluster.shards);
  for (auto& buffer : all) buffer = std::make_shared<storage::commit_buffer>(cluster::share_of(s.backup.buffer_bytes, filled, 16U << 20U));
  return all;
}

std::string folder_in_backup(const std::string& system_prefix) { return system_prefix.empty() ? "" : system_prefix + "/"; }

bool is_bootstrapped(served_system& s) {
  for (shard_id shard = 0; shard < s.settings.cluster.shards; ++shard)
    if (!s.cluster_node->host(shard).published().has_cluster()) return false;
  return true;
}

std::unique_ptr<offsite::continuous_backup> backup_of(served_system& s, const std::string& system_prefix, const actors::clock& time) {
  s.metrics.make_gauge("crema_backup_enabled", "1 if backup.url is set").set(s.recent_commits.empty() ? 0 : 1);
  if (s.recent_commits.empty()) return nullptr;
  std::vector<offsite::continuous_backup::source> shards;
  for (shard_id shard = 0; const auto& directory : shard_directories_of(s.settings, system_prefix)) {
    // A standalone node is the only possible leader. So its backup continues after the actors have stopped, and uploads their last commits.
    const auto leads = [&s, shard] {
      return s.settings.cluster.is_standalone() ? s.cluster_node->host(shard).is_confirmed() : s.cluster_node->is_confirmed_leader(shard);
    };
    shards.push_back({s.cluster_node->host(shard).state(), *s.recent_commits[shard], directory, leads});
    ++shard;
  }
  // The backup must not begin until all shards are bootstrapped. Otherwise a node that still has to bootstrap a shard could mistake the new
  // backup for old data that it must restore. To hold the backup back, this callback returns an empty timeline (the id of the journal's
  // history) until then.
  const auto timeline = [&s] { return is_bootstrapped(s) ? std::string(s.cluster_node->facade().timeline()) : std::string(); };
  // A leader that is cut off from its cluster notices that within a few seconds. A standalone node has no former leader.
  const auto patience = std::chrono::seconds(s.settings.cluster.is_standalone() ? 0 : 15);
  return std::make_unique<offsite::continuous_backup>(
      offsite::continuous_backup::parts{s.settings.backup, s.settings.store, folder_in_backup(system_prefix), timeline, std::move(shards),
                                        time, s.metrics, [&s] { return s.cluster_node->facade().next_offset(); }, patience});
}

// Registers the disk space metrics. They are read from the file system instead of the actors, so that followers report them too.
void measure_space(telemetry::metrics& metrics, const std::vector<std::filesystem::path>& shards, const storage::lmdb_options& limits) {
  metrics.make_gauge("crema_disk_data_file_limit_bytes", "Maximum size of a data file (data.mapBytesMax)")
      .set(static_cast<double>(storage::map_bytes_for(shards.front().parent_path(), limits.map_bytes_max)));
  metrics.add_refresh(
      [shards, reserve = limits.reserve_bytes,
       free = metrics.make_gauge("crema_disk_free_bytes", "Free space on the data directory's disk, minus data.reserveBytes"),
       file = metrics.make_gauge("crema_disk_data_file_bytes", "Size of the largest data file")] {
        std::error_code failed;
        std::uintmax_t largest = 0;
        for (const auto& shard : shards)
          if (const auto bytes = std::filesystem::file_size(shard / storage::data_file_name, failed); !failed)
            largest = std::max(largest, bytes);
        file.set(static_cast<double>(largest));
        if (const auto bytes = std::filesystem::space(shards.front(), failed).available; !failed)
          free.set(static_cast<double>(bytes - std::min(bytes, reserve)));
      });
}

telemetry::trace_settings trace_settings_of(const config::node_settings& s) {
  const auto micros = [](auto since) { return std::chrono::duration_cast<std::chrono::microseconds>(since).count(); };
  auto t = s.traces;
  t.wall_ahead_us =
      micros(std::chrono::system_clock::now().time_since_epoch()) - micros(std::chrono::steady_clock::now().time_since_epoch());
  return t;
}

actors::runtime_settings runtime_settings_of(const config::node_settings& s) {
  auto r = s.runtime;
  r.seed = process::random_number();
  r.random_token = process::random_token;
  r.time_zone = s.time_zone;
  r.local_time = config::local_time_in(s.time_zone);
  return r;
}

// Replaces the declared permissions with the permissions in security.permissionsFile, if that setting is set.
system_declaration with_permissions(const config::values& v, system_declaration system, const std::string& system_prefix) {
  const auto& file = v.get_text("security.permissionsFile");
  if (file.empty()) return system;
  if (!system_prefix.empty())
    throw config::config_error(
        "security.permissionsFile is set, but applies to only one system: give the name of that system instead of --all");
  try {
    set_permissions(system, read_edited_file(file));
  } catch (const std::invalid_argument& e) { throw config::config_error("security.permissionsFile: " + file + ": " + e.what()); }
  return system;
}

system_declaration with_microservices(const config::values& v, system_declaration system) try {
  const auto s = config::settings_of(v).cluster;
  if (!s.contexts.empty())
    split_into_microservices(system, {s.microservices, s.reserved_shard_ranges, declared_microservices(system, s.added_microservices)});
  return system;
} catch (const std::invalid_argument& e) { throw config::config_error(std::string("cluster.microservices: ") + e.what()); }

// Sets the node's own microservice, and the total number of shards of all microservices.
void place_microservice(cluster::node_settings& s, const config::values& v, const system_declaration& system) {
  if (system.microservices.empty()) return;
  s.shards = total_shards(system, config::shards_of_microservice(v, count_ranges(system)));
  if (s.contexts == std::vector<std::string>{"none"}) return;
  try {
    s.microservice = system.contexts[system.microservices[microservice_with(system, s.contexts)].front()].stored_name;
  } catch (const std::invalid_argument& e) { throw config::config_error(std::string("cluster.contexts: ") + e.what()); }
}

system_declaration with_formats(system_declaration system, const module_list& modules) {
  modules.require_for(system);
  system.formats = config::built_in_formats();
  for (const auto& m : modules) m->add_formats(system);
  return system;
}

// Measures the syncs of the write-ahead log. A sync that never returns does not appear in the histogram, so a gauge counts the syncs in
// flight. The gauge needs no cleanup after an exception, because a failed sync ends the process.
storage::sync_runner measured_syncs(const shared_dependencies& shared) {
  const auto seconds = shared.metrics.make_histogram("crema_disk_sync_seconds", "Duration of a log sync", telemetry::latency_bounds());
  const auto in_flight = shared.metrics.make_gauge("crema_disk_syncs_in_flight", "Log syncs that have not returned yet");
  return [seconds, in_flight, &time = shared.time](const std::function<void()>& sync) {
    const auto began_us = time.steady_us();
    in_flight.add(1);
    sync();
    in_flight.add(-1);
    seconds.observe(static_cast<double>(time.steady_us() - began_us) / 1e6);
  };
}

config::node_settings configure(const config::values& v, const system_declaration& system, const std::string& section,
                                const shared_dependencies& shared, system_adapters& adapters) {
  auto settings = config::settings_of(v, system, section);
  place_microservice(settings.cluster, v, system);
  shared.modules.bind_settings(config::binder(v), settings, {&system, 1});
  for (const auto& m : shared.modules) m->add_adapters(system, settings.runtime, adapters, shared.client);
  config::check_services(system, settings.runtime.system, section);
  settings.store.log.log.run_sync = measured_syncs(shared);
  settings.cluster.peer_connections.expiries = shared.expiries;
  if (!settings.cluster.is_standalone())
    settings.cluster.peer_connections.shared = config::shared_settings_of(v, shared.systems.find(system.name), system);
  return settings;
}

// Verifies a data file that may be damaged. An empty data file needs no verification: all of its commits are still in the log, whose
// entries have their own checksums.
void verify_suspect_state(const system_declaration& system, const std::function<bool()>& is_cancelled, storage::store& state) {
  const auto progress = [&](const std::string& what, std::uint64_t per_mille) {
    if (is_cancelled())
      throw storage::storage_error(storage::storage_errc::stopped, "stopped before verification finished; start the node again");
    storage::progress_to_stderr(what, per_mille);
  };
  std::cerr << program_name() << ": " << state.integrity_warning() << "; all data is verified before '" << system.name << "' is served"
            << std::endl;
  if (storage::is_empty(*state.read())) return state.accept();
  storage::check_integrity(state, system, {progress, process::available_cores()});
}

std::unique_ptr<cluster::node> deploy(served_system& s, const std::string& system_prefix, bool must_exist,
                                      const shared_dependencies& shared) {
  const auto& settings = s.settings;
  cluster::node_dependencies p;
  p.directory = directory_of(settings, system_prefix, must_exist);
  p.cluster = settings.cluster;
  p.store = store_options_of(settings, s.system, must_exist, shared);
  p.runtime = runtime_settings_of(settings);
  p.shard.system = &s.system;
  p.shard.time = &shared.time;
  p.shard.metrics = &s.metrics;
  p.shard.traces = &s.traces;
  p.shard.sink = s.adapters.sink;
  p.shard.transport = s.services;
  p.shard.kill_process = kill_this_process;
  p.shard.on_failure = [&s, fail = failure_handler(s.system, shared)](const std::string& why) {
    if (!s.actors_start.note_failure(why)) fail(why);
  };
  p.start_actors = [&s](auto state, auto parts, const auto& runtime) {
    auto started = cluster::start_actor_threads(std::move(state), std::move(parts), runtime);
    s.actors_start.note_start();
    return started;
  };
  p.shard.threads = std::make_shared<actors::actor_threads>(s.system, p.runtime.threads, p.cluster.shards);
  // Disk syncs normally run on another thread, so that the journal's thread can serve other shards and peers meanwhile. A standalone node
  // with one shard has neither other shards nor peers, so its journal thread syncs directly, which saves two wake-ups.
  const auto& journals = p.shard.threads->journals;
  p.env = cluster::make_system_environment(journals, p.cluster.is_standalone() && p.cluster.shards == 1 ? journals : nullptr);
  p.version = CREMA_VERSION;
  p.make_copy = s.adapters.make_copy;
  p.recent_commits = s.recent_commits;
  if (s.restore) p.first_state = std::bind_front(&automatic_restore::first_state, s.restore.get());
  if (p.runtime.faults_enabled) p.wrap_store = with_disk_faults;
  p.verify_suspect_state = std::bind_front(verify_suspect_state, std::cref(s.system), shared.is_cancelled);
  p.declaration = storage::declaration_digest(s.system);
  p.restart_time_limit = std::chrono::milliseconds(s.settings.http.request_time_limit_ms);
  auto node = std::make_unique<cluster::node>(p);
  if (!p.cluster.is_standalone()) cluster::remember_shared_settings(p.directory, p.cluster.peer_connections);
  return node;
}

}  // namespace

served_system::served_system(const config::values& v, system_declaration declared, const std::string& system_prefix, bool must_exist,
                             const shared_dependencies& shared)
    : system(with_formats(with_permissions(v, with_microservices(v, std::move(declared)), system_prefix), shared.modules)),
      prefix(system_prefix.empty() ? "" : "/" + system_prefix),
      settings(configure(v, system, system_prefix.empty() ? "" : system_prefix + ".", shared, adapters)),
      services(
          std::make_shared<outbound::service_client>(system, settings.endpoints, settings.runtime.system, config::requires_sign_in(v))),
      recent_commits(commit_buffers_of(settings, system)),
      metrics(shared.metrics, system_prefix.empty() ? telemetry::labels{} : telemetry::labels{{"system", system_prefix}}),
      traces(trace_settings_of(settings)),
      recent_metrics(system_prefix),
      actors_start(settings.cluster.is_standalone() ? settings.cluster.shards : 0) {
  require_finished_recovery(std::filesystem::path(settings.data_directory) / system_prefix);
  if (!settings.backup.url.empty() && settings.backup.auto_restore && !must_exist) {
    restore = std::make_unique<automatic_restore>(automatic_restore::parts{shared.systems, v, system.name, folder_in_backup(system_prefix),
                                                                           std::filesystem::path(settings.data_directory) / system_prefix});
    if (settings.cluster.is_standalone()) std::exchange(restore, nullptr)->fill_empty_directory(shared.is_cancelled);
  }
  cluster_node = deploy(*this, system_prefix, must_exist, shared);
  discard_recovery_files(std::filesystem::path(settings.data_directory) / system_prefix);
  backup = backup_of(*this, system_prefix, shared.time);
  if (backup)
    offsite::remember_backup(std::filesystem::path(settings.data_directory) / system_prefix, settings.backup,
                             folder_in_backup(system_prefix));
  single_backups.emplace(offsite::single_backups::parts{settings.backup, settings.store, shard_directories_of(settings, system_prefix),
                                                        cluster_node->facade(), shared.time});
  measure_space(metrics, shard_directories_of(settings, system_prefix), settings.store.state);
}

served_system::~served_system() {
  if (restore) restore->stop();
}

served_systems::served_systems(std::vector<system_declaration> systems, bool with_prefixes, const config::values& v,
                               const shared_dependencies& shared) {
  if (with_prefixes && !v.get_text("cluster.node").empty())
    throw config::config_error("cluster.node is set, and a cluster serves one system: give the name of that system instead of --all");
  const std::filesystem::path root = v.get_text("data.directory");
  recovery::require_finished_restore(root);
  // A restore into microservices creates each node's data directory inside the restore's destination. So also check the parent directory
  // for an unfinished restore.
  recovery::require_finished_restore(std::filesystem::weakly_canonical(std::filesystem::absolute(root) / ".."));
  if (with_prefixes)
    directory.emplace(root);
  else
    storage::require_one_system(root);
  for (auto& system : systems) {
    const auto name = system.name;
    if (directory) recovery::require_finished_restore(root / name);
    all.emplace_back(v, std::move(system), directory ? name : "", directory && directory->has(name), shared);
  }
}

void served_systems::start() {
  std::vector<std::string> names;
  for (auto& s : all) {
    s.cluster_node->start();
    s.actors_start.wait();
    if (s.restore) s.restore->watch([&s] { return is_bootstrapped(s); });
    if (s.backup) s.backup->start();
    names.push_back(s.system.name);
  }
  if (directory) directory->mark_created(names);
}

}  // namespace crema::commands
