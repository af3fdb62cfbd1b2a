#include "app/commands/offline.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <vector>

#include "actors/execution/clock.hpp"
#include "app/commands/recover.hpp"
#include "app/commands/served_system.hpp"
#include "app/commands/shard_sources.hpp"
#include "app/module/module_list.hpp"
#include "cluster/node/node_storage.hpp"
#include "cluster/transport/development_certificates.hpp"
#include "config/settings.hpp"
#include "config/text_formats.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "http/identity/audit_log.hpp"
#include "http/identity/development_tokens.hpp"
#include "http/identity/machines.hpp"
#include "recovery/restore/restore.hpp"
#include "recovery/restore/restore_destination.hpp"
#include "recovery/restore/restored_erasures.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/retrying_store.hpp"
#include "storage/backup/scratch_directory.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/maintenance/upgrade_report.hpp"
#include "storage/node_store.hpp"
#include "storage/queries/queries.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

storage::job_options on_all_cores() { return {storage::progress_to_stderr, process::available_cores()}; }

// The store options for commands that work on the data of a stopped node. These commands read all data anyway, so they use no Bloom filter.
// They also bypass the write-ahead log, and leave a cleanly closed data file, which a node uses at its next start.
storage::node_store_options store_options_of(const config::values& v) {
  auto o = config::settings_of(v).store;
  o.filter_bytes = 0;
  o.log.skips_log = true;
  o.log.new_log_id = process::random_number();
  return o;
}

storage::node_store_options to_read(const config::values& v) {
  auto o = store_options_of(v);
  o.state.read_only = true;
  return o;
}

storage::node_store_options to_restore(const config::values& v, shard_id shards) {
  auto o = store_options_of(v);
  // In a restore, each shard has its own log and its own preallocated space, so the configured sizes are divided among the shards.
  for (auto* const bytes : {&o.log.log.segment_bytes, &o.state.preallocate_bytes}) *bytes /= shards;
  o.state.to_restore = true;
  // require_restored() finds that a flush has failed, but not why.
  o.log.on_failure = [](const std::string& why) { std::cerr << why << '\n'; };
  o.log.log.ahead = false;  // do not create the next log segment in advance, because a restore writes only one entry to each log
  return o;
}

// The store options for replaying a journal. Each flush rewrites much of the index, so the options favor few, large flushes.
storage::node_store_options to_replay(const config::values& v, shard_id shards) {
  auto o = to_restore(v, shards);
  // A replay uses the Bloom filter, unlike other offline commands, because building the views looks up many rows that do not exist yet.
  o.filter_bytes = config::settings_of(v).store.filter_bytes;
  const auto factor = std::max<shard_id>(4 / shards, 1);
  for (auto* const bytes : {&o.log.flush_bytes, &o.log.memory_bytes_max, &o.log.snapshot_bytes_max}) *bytes *= factor;
  return o;
}

// Opens the shards of a stopped node for writing. A change is durable only after a flush. The store reports a failed flush to a callback,
// so this class records the error, and flush() throws it.
class shard_writer {
 public:
  explicit shard_writer(const config::values& v) : options_(store_options_of(v)) {
    options_.state.must_exist = true;
    options_.log.flush_in_background = false;
    options_.log.purge.on_error = options_.log.on_disk_full = options_.log.on_failure = [this](const std::string& why) { error_ = why; };
  }
  shard_writer(const shard_writer&) = delete;
  shard_writer& operator=(const shard_writer&) = delete;

  std::unique_ptr<storage::store> open(const std::filesystem::path& shard) const { return storage::open_node_store(shard, options_); }
  /// Writes the shard's changes to disk. Throws storage_error (io) if this flush, an earlier flush or a purge of deleted data has failed.
  void flush(storage::store& shard) const {
    shard.trim();
    if (!error_.empty()) throw storage::storage_error(storage::storage_errc::io, error_);
  }

 private:
  storage::node_store_options options_;
  std::string error_;
};

// Checks that a restored shard is complete on disk. The check is needed because closing a store does not report a failure of its last
// flush.
void require_restored(const std::filesystem::path& shard, const config::values& v) {
  if (storage::read_contents(shard).value().state != storage::directory_state::whole ||
      storage::being_created(*storage::open_node_store(shard, to_read(v))->read()))
    throw storage::storage_error(storage::storage_errc::io, "The restored data could not be written to " + shard.string() +
                                                                "; check the disk and its free space, and restore into a new directory.");
}

// Returns the system that wrote the backup, or the system `named` if the user gave --system.
system_declaration system_of_backup(const system_catalog& systems, const std::string& named, const storage::snapshot& from) {
  const auto written_by = from.get(storage::table::meta, "system");
  if (!written_by)
    storage::throw_format_error(with_program_name("there is no crema data to restore from; give the directory that 'crema backup' made"));
  return systems.find(named.empty() ? std::string(*written_by) : named);
}

// Returns the system's declaration, divided into microservices as recorded in the stored data. If that record is corrupt, the error is
// ignored here, because `crema verify` reports it later.
system_declaration system_of_data(const system_catalog& systems, const std::string& named, const storage::store& data) {
  auto system = systems.find(named);
  try {
    storage::split_as_stored(system, *data.read());
  } catch (const storage::storage_error& e) {
    if (e.code() != storage::storage_errc::corrupt) throw;
  }
  return system;
}

const storage::store& with_latest_declaration(const std::vector<std::unique_ptr<storage::store>>& shards) {
  std::vector<const storage::store*> all;
  all.reserve(shards.size());
  for (const auto& s : shards) all.push_back(s.get());
  return *all[storage::shard_with_latest_declaration(all)];
}

// Splits the system into microservices as the restore options ask.
//
// A split system reserves ranges of shards for microservices that are added later. The setting cluster.addedMicroservices says which of
// these ranges are in use. If the options ask for a split, there are two cases:
// - A manual restore ignores the setting, so all reserved ranges are free again.
// - An automatic restore, which a node runs when it starts, applies the setting. The restored data must match that node's settings.
void split_for_restore(system_declaration& system, const cli::restore_options& options, bool is_automatic,
                       const storage::snapshot& from) try {
  auto wanted = options.microservices;
  if (wanted.empty()) return storage::split_as_stored(system, from);
  if (wanted == std::vector<std::string>{"none"}) return;
  std::erase(wanted, "each");
  auto cluster = config::settings_of(options.settings).cluster;
  if (!is_automatic) cluster.added_microservices.clear();
  split_into_microservices(system, {wanted, cluster.reserved_shard_ranges, declared_microservices(system, cluster.added_microservices)});
} catch (const std::invalid_argument& e) { throw config::config_error(std::string("--microservices: ") + e.what()); }

// Returns the number of shards after the restore. If the system is split, this is the number per microservice.
shard_id shards_after_restore(const cli::restore_options& options, const system_declaration& system, const system_declaration& as_stored,
                              shard_id before, bool is_automatic) {
  const bool follows_settings = is_automatic || (options.shards == 0 && as_stored.microservices.empty());
  if (follows_settings && !system.microservices.empty()) return config::shards_of_microservice(options.settings, count_ranges(system));
  return options.shards == 0 ? shards_per_microservice(as_stored, before) : options.shards;
}

void print_split_settings(const system_declaration& system, shard_id shards) {
  const auto split = split_with(microservice_groups(system), untaken_microservices(system));
  const auto print_list = [](std::string_view name, const std::vector<std::string>& groups) {
    std::cout << " --set " << name << '=';  // printed even if the list is empty, to override a value in the settings file
    for (const auto& group : groups) std::cout << (&group == &groups.front() ? "" : ",") << group;
  };
  std::cout << "Start every node with:";
  print_list("cluster.microservices", split.groups);
  print_list("cluster.addedMicroservices", split.added);
  std::cout << " --set cluster.reservedShardRanges=" << split.reserved
            << " --set cluster.shards=" << shards_per_microservice(system, shards) << '\n';
}

// Moves the restored shards into one data directory per microservice. The node that starts on a directory becomes the only member of that
// microservice's shards. The first microservice also gets shard 0 (the coordination shard), and the shards that are reserved for later
// microservices.
//
// For each shard of another microservice, a directory gets a marker with the id of that shard's Raft cluster. The marker shows that the
// shard already exists, so that a node without the shard's data cannot bootstrap the shard a second time.
void distribute_to_microservices(const std::vector<std::filesystem::path>& shards, const system_declaration& system,
                                 const config::values& v, const offline_environment& env) {
  const auto count = static_cast<shard_id>(shards.size());
  const auto directory = shards.front().parent_path();
  std::vector<std::uint64_t> clusters;
  for (shard_id s = 0; s < count; ++s) {
    storage::make_private_directories(storage::log_directory_of(shards[s]));  // the log directory is moved together with the shard
    auto parts = cluster::replica_dependencies_of(shards[s], to_restore(v, count));
    parts.consensus.id = parts.storage.new_log_id = env.random() | 1U;
    cluster::make_replica(parts, {{parts.consensus.id}});
    clusters.push_back(parts.consensus.id);
  }
  const auto staging = recovery::restore_destination::staging_folder(directory);
  for (shard_id index = 0; index < system.microservices.size(); ++index) {
    const auto own = staging / microservice_name(system, index);
    storage::make_private_directories(own);
    for (shard_id s = 0; s < count; ++s) {
      const auto shard = own / shards[s].filename();
      if (microservice_of(system, {s, count}).value_or(0) == index) {
        storage::rename_durably(shards[s], shard);
      } else {
        storage::make_private_directories(shard);
        storage::no_replica_marker.write(shard, clusters[s]);
      }
    }
  }
  std::cout << "Start one node on each directory. Additional nodes and a gateway start with empty directories:\n";
  for (shard_id index = 0; index < system.microservices.size(); ++index) {
    const auto own = directory / microservice_name(system, index);
    storage::rename_durably(staging / own.filename(), own);
    std::cout << "  " << own.string() << '\n';
  }
  print_split_settings(system, count);
}

// Adds the parsers of formatted text fields, such as time zones, to the system. They use the settings that are stored in the data being
// restored, because different settings could give the same text a different canonical form.
void add_formats_of_source(system_declaration& system, module_list modules, const config::values& v, const storage::store& from) {
  modules.require_for(system);
  config::node_settings unused;
  modules.bind_settings(config::binder(v), unused, {&system, 1});
  system.formats.settings = storage::read_fixed_settings(*from.read());
  for (const auto& m : modules) m->add_formats(system);
}

using storage::lacks_replica;

// Returns whether the shard has neither data nor a marker that says that its replicas are on other nodes.
bool is_empty_shard(const std::filesystem::path& shard) { return lacks_replica(shard) && !storage::no_replica_marker.exists(shard); }

// Identifies a shard within the data directory that is being verified.
struct shard_place {
  const storage::shard_set* all = nullptr;  // null if a single shard is verified
  std::size_t shard = 0;
};

// Checks that the shard's stored number matches its place in the data directory. Corruption is ignored here, because `crema verify` reports
// it later.
void check_place(const shard_place& place, const storage::store& data) try {
  const auto now = data.read();
  if (place.all != nullptr) return place.all->check(place.shard, *now);
  const auto in = storage::read_shard_position(*now);
  std::cerr << "This is only shard " << in.shard << " of " << in.shards << ". Give the data directory to check all of it.\n";
} catch (const storage::storage_error& e) {
  if (e.code() != storage::storage_errc::corrupt) throw;
}

std::vector<std::filesystem::path> all_shards_in(const std::filesystem::path& directory) {
  auto all = storage::shard_set(directory).directories();
  if (const auto missing = std::find_if(all.begin(), all.end(), lacks_replica); missing != all.end())
    storage::throw_format_error(
        missing->string() +
        " has no data, because the replicas of that shard are on other nodes (cluster.replicas). Stop such a node, and copy its " +
        missing->filename().string() +
        " here, with a copy of the node's `log` directory inside it. Or take a backup of the cluster, and use the backup.");
  return all;
}

// Opens a shard that contains only committed data. A cluster replica that was not closed is rejected, because its log may end with entries
// that were never committed. A backup is always closed, and has no log.
std::unique_ptr<storage::store> open_committed(const storage::shard_set& all, std::size_t shard, const config::values& v) {
  auto data = all.open_source(shard, to_read(v));
  const auto now = data->read();
  if (has_peers(*now) && !storage::read_state_position(*now).value().closed)
    throw storage::storage_error(
        storage::storage_errc::unsupported,
        with_program_name(
            "This data is a cluster replica, whose latest entries may not be committed. Run 'crema backup' while its cluster runs, and "
            "use that backup. If most nodes are permanently lost, run 'crema recover'."));
  return data;
}

// Returns the paths of the shard directories that a restore creates in `directory`.
std::vector<std::filesystem::path> shard_directories_in(const std::filesystem::path& directory, const system_declaration& system,
                                                        shard_id shards) {
  for (const auto& contexts : system.microservices)
    if (const auto own = directory / system.contexts[contexts.front()].name; std::filesystem::exists(own))
      storage::throw_format_error(own.string() + " exists already; choose a new or empty directory with --data");
  std::vector<std::filesystem::path> all;
  while (all.size() < shards) all.push_back(directory / storage::name_of_shard(all.size()));
  return all;
}

// Returns the concatenated lists of erasures: the list of each shard, the list that a node has added to the backup's directory, and the
// file that the operator gave with --erasures, if any.
std::string read_erasure_lists(const storage::shard_set& backup, const std::filesystem::path& source, const std::filesystem::path& named) {
  std::string lists;
  const auto add = [&](const std::filesystem::path& file) {
    std::ifstream in(file);
    if (!in) storage::throw_format_error("the list of erasures " + file.string() + " cannot be read; check its permissions");
    lists.append(std::istreambuf_iterator<char>(in), {});
  };
  auto directories = backup.directories();
  if (!source.empty()) directories.push_back(source);
  for (const auto& directory : directories)
    if (const auto file = directory / storage::erasure_list_file_name; std::filesystem::exists(file)) add(file);
  if (!named.empty()) add(named);
  return lists;
}

void repeat_erasures(const std::vector<std::filesystem::path>& shards, const config::values& v, const system_declaration& system,
                     const storage::erasures_by_id& erasures, timestamp now) {
  shard_writer writer(v);
  std::vector<std::unique_ptr<storage::store>> stores;
  stores.reserve(shards.size());
  for (const auto& shard : shards) stores.push_back(writer.open(shard));
  const storage::data_target restored(stores);
  if (const auto left = recovery::restore_erasures(restored, system, erasures, now); left > 0)
    std::cout << "erasures that the node will complete after it starts: " << left << with_program_name("; see: crema forget --list\n");
  for (const auto& s : stores) {
    while (!recovery::continue_purge(*s)) writer.flush(*s);
    writer.flush(*s);
  }
}

// Verifies one shard. Without --rebuild-views, the store is opened read-only, so verification works on read-only media. A missing directory
// is reported as an error instead of being created, because it is probably a typing mistake.
int verify_shard(const system_catalog& systems, const cli::verify_options& options, const std::filesystem::path& directory,
                 const shard_place& place) {
  const auto print_report = [&](const storage::verify_report& report) {
    std::cout << (options.json ? storage::to_json(report) : storage::to_text(report)) << std::flush;
    return report.clean() ? cli::ok : cli::failed;
  };
  if (const auto pages = storage::inspect_pages(directory); pages && !pages->sound()) return print_report(storage::report_of(*pages));
  auto store = storage::open_node_store(directory, to_read(options.settings));
  if (has_peers(*store->read())) {
    if (options.rebuild_views)
      throw storage::storage_error(storage::storage_errc::unsupported,
                                   "This data belongs to a cluster node, so its views cannot be rebuilt locally; verify without "
                                   "--rebuild-views.");
  } else if (place.all != nullptr) {
    for (const auto& other : place.all->directories())  // a standalone node must have data in every shard
      if (is_empty_shard(other)) storage::throw_format_error(other.string() + " is empty" + storage::recovery_advice());
  }
  check_place(place, *store);
  const auto system = system_of_data(systems, options.system, *store);
  if (!options.rebuild_views) return print_report(storage::verify(*store, system, on_all_cores()));
  store.reset();
  shard_writer writer(options.settings);
  const auto rebuilt = writer.open(directory);
  const auto report = storage::rebuild_and_verify(*rebuilt, system, on_all_cores());
  writer.flush(*rebuilt);
  return print_report(report);
}

// Checks the data that spans several shards. With --json it prints a document only if it finds a fault, so that the output for an intact
// directory has exactly one document per shard. If some shards are on other nodes, only the constraints are checked, as far as possible.
int verify_across_shards(const system_catalog& systems, const cli::verify_options& options, const storage::shard_set& all) {
  std::vector<std::unique_ptr<storage::store>> shards;
  std::vector<const storage::store*> by_number(all.directories().size());
  for (std::size_t s = 0; s < by_number.size(); ++s)
    if (!lacks_replica(all.directories()[s])) by_number[s] = shards.emplace_back(all.open_source(s, to_read(options.settings))).get();
  if (shards.empty()) return cli::ok;
  const auto system = system_of_data(systems, options.system, with_latest_declaration(shards));
  const bool has_all_shards = shards.size() == by_number.size();
  storage::verify_report report;
  if (has_all_shards)
    report = storage::verify_across_shards(storage::data_source(shards), system, on_all_cores());
  else
    storage::add_violated_constraints(report, by_number, system, on_all_cores());
  if (options.json) {
    if (!report.clean()) std::cout << storage::to_json(report);
  } else {
    for (const auto& note : report.notes) std::cout << "note: " << note << '\n';
    for (const auto& fault : report.faults) std::cout << "FAULT: " << fault << '\n';
    if (has_all_shards)
      std::cout << "across shards: keys, invariants and views "
                << (report.faults_total == report.violated_constraints ? "agree" : "disagree") << " with the journals\n";
    if (!report.advice.empty()) std::cout << report.advice << '\n';
  }
  std::cout << std::flush;
  return report.clean() ? cli::ok : cli::failed;
}

timestamp report_end(const storage::downloaded_backup& download, const storage::data_source& source, const system_declaration& system) {
  const auto until = recovery::restorable_until(source, system, download.until());
  std::cout << "the backup has the changes up to " << to_iso_text(until)
            << (download.has_later_commits ? "; later changes were uploaded, but cannot be restored" : "") << std::endl;
  return until;
}

struct restore_run {
  const offline_environment& env;
  std::filesystem::path directory;
  storage::job_options job = {storage::progress_to_stderr, env.cores};
  std::optional<storage::downloaded_backup> download = {};
  std::filesystem::path source = {};  // the backup's directory; empty if the backup is in a bucket
  bool is_automatic = false;          // true if a starting node restores its own backup, and then takes the shards from `directory`
};

int restore_directory(const system_catalog& systems, const cli::restore_options& options, const restore_run& run) {
  const auto& directory = run.directory;
  const auto& download = run.download;
  const recovery::restore_target target{options.to_sequence, options.to_time};
  std::vector<std::unique_ptr<storage::store>> from, to;
  const storage::shard_set all(options.backup);
  bool is_safe_to_copy = true;
  for (const auto& shard : all_shards_in(options.backup)) {
    if (!storage::require_readable(shard, target.sequence)) is_safe_to_copy = false;
    from.push_back(open_committed(all, from.size(), options.settings));
  }
  auto system = system_of_backup(systems, options.system, *from.front()->read());
  auto as_stored = system;
  const auto& latest = with_latest_declaration(from);
  storage::split_as_stored(as_stored, *latest.read());
  split_for_restore(system, options, run.is_automatic, *latest.read());
  (void)storage::catalog_of_source(*latest.read(), system);
  add_formats_of_source(system, module_list(systems.modules()), options.settings, *from.front());
  const auto before = static_cast<shard_id>(from.size()),
             then = total_shards(system, shards_after_restore(options, system, as_stored, before, run.is_automatic));
  if (then > shard_mask().size())
    throw config::config_error("--shards: the microservices would have " + std::to_string(then) +
                               " shards together, and 64 is the limit; choose fewer");
  storage::data_source source(from);
  source.cut = storage::choose_cut(source, as_stored);
  const auto complete_until = download ? report_end(*download, source, system) : timestamp{};
  const auto upto = recovery::resolve_target(source, system, target, run.env.now(), complete_until);
  const auto erasures =
      recovery::erasures_to_restore(source, read_erasure_lists(all, run.source, options.erasures), then, process::random_token());
  const auto targets = options.dry_run ? std::vector<std::filesystem::path>() : shard_directories_in(directory, system, then);
  const auto now = run.env.now();
  // Choose the time of the restore. In an automatic restore, each microservice restores separately, but all of them must record the same
  // time. So they pass an empty timestamp, which stands for the time of the backup's last record.
  const auto restored_at = run.is_automatic && !system.microservices.empty() ? timestamp{} : now;
  const auto generation = run.is_automatic ? recovery::generation_of_automatic_restore(source) : 0;
  std::string view_failure;
  const auto report = [&] {
    if (!options.replay && !upto.sequence && then == before) try {
        if (!is_safe_to_copy) throw recovery::needs_replay("a data file is damaged, or was not closed");
        return recovery::restore_by_copy(source, all.directories(), targets, to_restore(options.settings, then), system, run.env.random(),
                                         run.job, restored_at, generation);
      } catch (const recovery::needs_replay& why) { std::cerr << "The journal is replayed, because " << why.what() << ".\n"; }
    if (options.dry_run) return recovery::plan_restore(source, system, upto, run.job, then);
    for (const auto& shard : targets) to.push_back(storage::open_node_store(shard, to_replay(options.settings, then)));
    try {
      return recovery::restore(source, storage::data_target(to), system, run.env.random(), upto, run.job, restored_at, generation);
      // This exception means that everything was restored except for a view that could not be built. A node can serve the other data, so a
      // manual restore continues. An automatic restore fails.
    } catch (const recovery::restored_without_view& e) {
      if (run.is_automatic) throw;
      view_failure = e.what();
      return e.report;
    }
  }();
  to.clear();
  for (const auto& shard : targets) require_restored(shard, options.settings);
  std::cout << (options.dry_run    ? "would restore "
                : run.is_automatic ? "restored: "
                                   : "restored into " + directory.string() + ": ")
            << recovery::to_text(report);
  const auto repeated = std::ranges::count_if(erasures, [](const auto& e) { return e.second.phase() != storage::erasure_phase::complete; });
  if (repeated > 0) std::cout << "erasures to repeat: " << repeated << std::endl;
  if (!erasures.empty() && !targets.empty()) repeat_erasures(targets, options.settings, system, erasures, now);
  if (run.is_automatic) {
    std::cout << std::flush;
    return cli::ok;
  }
  if (!download || download->is_single)
    for (const auto& shard : targets)
      if (!run.source.empty()) storage::register_backup(shard, run.source);
  if (!targets.empty() && !system.microservices.empty())
    distribute_to_microservices(targets, system, options.settings, run.env);
  else if (targets.size() > 1)
    std::cout << with_program_name("To serve it: crema serve --data ") << directory.string() << " --set cluster.shards=" << then
              << "\nTo start a cluster from it, give this directory to one node, and start the other nodes with empty directories.\n";
  if (view_failure.empty()) return cli::ok;
  std::cerr << program_name() << ": " << view_failure << '\n';
  return cli::failed;
}

int check_directory(const system_catalog& systems, const cli::restore_options& options) {
  std::vector<std::unique_ptr<storage::store>> from;
  const storage::shard_set all(options.backup);
  for (const auto& shard : all_shards_in(options.backup)) {
    if (const auto pages = storage::inspect_pages(shard); pages && !pages->sound())
      throw storage::storage_error(storage::storage_errc::corrupt,
                                   with_program_name("the data is damaged; for details, run: crema verify"));
    from.push_back(open_committed(all, from.size(), options.settings));
  }
  auto system = system_of_backup(systems, options.system, *from.front()->read());
  storage::split_as_stored(system, *with_latest_declaration(from).read());
  add_formats_of_source(system, module_list(systems.modules()), options.settings, *from.front());
  const auto report = storage::check_upgrade(storage::data_source(from), system);
  std::cout << storage::to_text(report);
  return report.passed() ? cli::ok : cli::failed;
}

storage::download_options download_options_of(const cli::restore_options& options, const std::filesystem::path& work,
                                              const restore_run& run) {
  return {store_options_of(options.settings), options.to_time, work / "objects", run.job, run.env.parallel_requests};
}

// Calls `use` with a backup that is on the local disk, and downloads the backup first if necessary. After a failure, the downloaded files
// are kept for the next attempt.
int with_local_backup(const offline_environment& env, const cli::restore_options& options,
                      const std::function<int(const cli::restore_options&, const restore_run&)>& use) {
  restore_run run{env, options.settings.get_text("data.directory")};
  auto from = config::settings_of(options.settings).backup;
  from.url = options.backup.string();
  if (from.url.find("://") == std::string::npos) run.source = options.backup;
  if (!run.source.empty()) recovery::require_finished_restore(run.source);
  if (!run.source.empty() && !storage::has_backup(run.source)) return use(options, run);
  const auto place = offsite::open_object_store(from, 0, {});
  storage::retrying_store objects(*place, backup_retry_policy({}));
  const auto timeline = storage::find_backup(objects);
  if (!timeline)
    storage::throw_format_error(
        "there is no backup at this location, or its first base backup is not complete yet; give the node's backup.url");
  std::optional<storage::scratch_directory> temporary;
  if (options.dry_run) temporary.emplace(std::filesystem::temp_directory_path() / ("crema-restore-" + process::random_token()));
  const auto work = temporary ? temporary->path : run.directory / ".restore";
  auto downloaded = options;
  downloaded.backup = work / "backup";
  const storage::scratch_directory assembled(downloaded.backup);
  run.download = storage::download_backup(objects, *timeline, assembled.path, download_options_of(options, work, run));
  const auto result = use(downloaded, run);
  std::filesystem::remove_all(work);
  return result;
}

int verify_directory(const system_catalog& systems, const cli::verify_options& options, const std::filesystem::path& directory) {
  if (std::filesystem::exists(directory / storage::data_file_name)) return verify_shard(systems, options, directory, {});
  int result = cli::ok;
  const storage::shard_set all(directory);
  if (std::ranges::all_of(all.directories(), is_empty_shard))
    storage::throw_format_error(all.directories().front().string() + " is empty" + storage::recovery_advice());
  for (std::size_t s = 0; s < all.directories().size(); ++s) {
    const auto& shard = all.directories()[s];
    if (!options.json) std::cout << shard.filename().string() << (lacks_replica(shard) ? ": on other nodes\n" : ": ");
    if (!lacks_replica(shard)) result = std::max(result, verify_shard(systems, options, shard, {&all, s}));
  }
  return result == cli::ok && all.directories().size() > 1 ? verify_across_shards(systems, options, all) : result;
}

}  // namespace

storage::retry_policy backup_retry_policy(const std::stop_token& stop) {
  constexpr std::uint32_t attempts_max = 32;
  constexpr std::int64_t report_every_ms = 10'000;
  const auto pause = [stop, next_report_ms = std::make_shared<std::atomic<std::int64_t>>(0)](auto time, const std::string& error) {
    const auto now_ms = actors::system_clock().steady_ms();
    if (auto due_ms = next_report_ms->load(); now_ms >= due_ms && next_report_ms->compare_exchange_strong(due_ms, now_ms + report_every_ms))
      std::cerr << program_name() + ": " + error + " Trying again for a few minutes.\n";
    offsite::pause(time, stop);
  };
  return {attempts_max, process::random_number, pause};
}

int verify(const system_catalog& systems, const cli::verify_options& options) {
  const std::filesystem::path directory = options.settings.get_text("data.directory");
  require_finished_recovery(directory);
  if (options.rebuild_views && storage::has_backup(directory))
    storage::throw_format_error(with_program_name(
        "--rebuild-views would change the backup; to rebuild its views, run 'crema restore --replay' into a new directory"));
  const cli::restore_options source{options.system, options.settings, directory, {}, {}, true, {}};
  return with_local_backup(real_environment(), source,
                           [&](const auto& local, const auto&) { return verify_directory(systems, options, local.backup); });
}

int restore(const system_catalog& systems, const offline_environment& env, const cli::restore_options& options) {
  std::optional<recovery::restore_destination> destination;
  if (!options.dry_run) destination.emplace(options.settings.get_text("data.directory"));
  const auto result = with_local_backup(env, options, std::bind_front(restore_directory, std::cref(systems)));
  if (destination) destination->finish();
  return result;
}

bool restore_own_backup(const system_catalog& systems, const config::values& settings, const std::string& system, const std::string& folder,
                        const std::filesystem::path& work, const std::filesystem::path& to, const std::stop_token& stop) {
  const auto node = config::settings_of(settings);
  const auto place = offsite::open_object_store(node.backup, 0, stop);
  storage::retrying_store objects(*place, backup_retry_policy(stop));
  if (!storage::find_backup(objects, folder)) return false;
  if (offsite::has_live_writer(objects, folder, stop))
    storage::throw_format_error("another node still writes to this backup; stop it, or choose another backup.url");
  const auto timeline = storage::find_backup(objects, folder);  // again, because the last writer may have ended only now
  if (!timeline) return false;
  std::cout << "There is no data yet, so '" << system << "' is restored from " << node.backup.url << std::endl;
  auto groups = settings.get_list("cluster.microservices");
  groups.emplace_back(node.cluster.contexts.empty() ? "none" : "each");
  const storage::scratch_directory assembled(work / "backup");
  cli::restore_options options{system, settings, assembled.path, {}, {}, false, {}, node.cluster.shards, std::move(groups)};
  const auto progress = [&stop](const std::string& what, std::uint64_t per_mille) {
    if (stop.stop_requested())
      throw storage::storage_error(storage::storage_errc::stopped, "the restore was stopped; it resumes at the next start");
    storage::progress_to_stderr(what, per_mille);
  };
  restore_run run{real_environment(), to, {progress, process::available_cores()}, {}, {}, true};
  run.download = storage::download_backup(objects, *timeline, assembled.path, download_options_of(options, work, run));
  restore_directory(systems, options, run);
  return true;
}

int check_upgrade(const system_catalog& systems, const cli::restore_options& options) {
  return with_local_backup(real_environment(), options, [&](const auto& local, const auto&) { return check_directory(systems, local); });
}

int make_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names) {
  cluster::make_development_certificates(directory, names);
  const auto at = [&](const std::string& name) { return (directory / name).string(); };
  const auto own = at(names.front() + ".pem"), key = at(names.front() + "-key.pem");
  std::cout << "Made " << names.size() << (names.size() == 1 ? " certificate" : " certificates") << ". Use the first certificate\n"
            << "  for the HTTP API:         --set http.certificateFile=" << own << " --set http.keyFile=" << key << '\n'
            << "  for a node of a cluster:  --set cluster.certificateFile=" << own << " --set cluster.keyFile=" << key
            << " --set cluster.authorityFile=" << at("authority.pem") << '\n'
            << "Clients must trust " << at("authority.pem") << ". Keep " << at("authority-key.pem") << " secret.\n";
  return cli::ok;
}

int verify_audit(const std::filesystem::path& file, const std::string& noted) {
  const auto report = identity::verify_audit_log(file, noted);
  if (report.first_invalid_line != 0) {
    std::cout << file.string() << " was changed: line " << report.first_invalid_line
              << " does not match the digest of the line before it.\n";
    return cli::failed;
  }
  if (!noted.empty() && !report.found) {
    std::cout << file.string() << " was replaced: no line in it has the digest " << noted << ".\n";
    return cli::failed;
  }
  std::cout << report.lines << " lines are intact. Keep this digest in another place, and pass it with --noted next time:\n"
            << report.last << '\n';
  return cli::ok;
}

int make_token(const cli::token_options& options) {
  constexpr std::int64_t hour_s = 3600;
  const auto now_s = actors::system_clock().wall().ms / 1000;
  const identity::development_claims says{options.roles, options.claims, now_s, now_s + options.hours * hour_s};
  std::cout << identity::make_development_token(options.directory, says) << '\n';
  return cli::ok;
}

int make_key(const cli::key_options& options) {
  constexpr std::int64_t day_s = 86400;
  const auto until_s = options.days == 0 ? 0 : actors::system_clock().wall().ms / 1000 + options.days * day_s;
  const auto key = identity::add_machine(options.file, {options.name, options.roles, options.claims, options.certificate, until_s});
  if (!key.empty()) std::cout << key << '\n';
  return cli::ok;
}

}  // namespace crema::commands
