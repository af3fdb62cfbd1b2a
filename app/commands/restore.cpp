#include "app/commands/restore.hpp"

#include <algorithm>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <vector>

#include "app/backup/continuous_backup.hpp"
#include "app/commands/local_backup.hpp"
#include "app/commands/restored_microservices.hpp"
#include "app/commands/stored_data.hpp"
#include "config/settings.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "recovery/restore/restore.hpp"
#include "recovery/restore/restore_destination.hpp"
#include "recovery/restore/restored_erasures.hpp"
#include "storage/backup/retrying_store.hpp"
#include "storage/backup/scratch_directory.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/maintenance/restore_cut.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

// Checks that a restored shard is complete on disk. The check is needed because closing a store does not report a failure of its last
// flush.
void require_restored(const std::filesystem::path& shard, const config::values& v) {
  if (storage::read_contents(shard).value().state != storage::directory_state::whole ||
      storage::being_created(*storage::open_node_store(shard, to_read(v))->read()))
    throw storage::storage_error(storage::storage_errc::io, "The restored data could not be written to " + shard.string() +
                                                                "; check the disk and its free space, and restore into a new directory.");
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
  bool is_automatic = false;  // true if a starting node restores its own backup, and then takes the shards from `directory`
};

int restore_directory(const system_catalog& systems, const cli::restore_options& options, const local_backup& backup,
                      const restore_run& run) {
  const auto& directory = run.directory;
  const auto& download = backup.download;
  const recovery::restore_target target{options.to_sequence, options.to_time};
  std::vector<std::unique_ptr<storage::store>> from, to;
  const storage::shard_set all(backup.directory);
  bool is_safe_to_copy = true;
  for (const auto& shard : all_shards_in(backup.directory)) {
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
      recovery::erasures_to_restore(source, read_erasure_lists(all, backup.source, options.erasures), then, process::random_token());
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
      if (!backup.source.empty()) storage::register_backup(shard, backup.source);
  if (!targets.empty() && !system.microservices.empty())
    distribute_to_microservices(targets, system, options.settings, run.env);
  else if (targets.size() > 1)
    std::cout << with_program_name("To serve it: crema serve --data ") << directory.string() << " --set cluster.shards=" << then
              << "\nTo start a cluster from it, give this directory to one node, and start the other nodes with empty directories.\n";
  if (view_failure.empty()) return cli::ok;
  std::cerr << program_name() << ": " << view_failure << '\n';
  return cli::failed;
}

}  // namespace

int restore(const system_catalog& systems, const offline_environment& env, const cli::restore_options& options) {
  std::optional<recovery::restore_destination> destination;
  const restore_run run{env, options.settings.get_text("data.directory")};
  if (!options.dry_run) destination.emplace(run.directory);
  const auto result =
      with_local_backup(env, options, [&](const local_backup& backup) { return restore_directory(systems, options, backup, run); });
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
  const restore_run run{real_environment(), to, {progress, process::available_cores()}, true};
  local_backup backup{assembled.path};
  backup.download = storage::download_backup(objects, *timeline, assembled.path, download_options_of(run.env, options, work, run.job));
  restore_directory(systems, options, backup, run);
  return true;
}

}  // namespace crema::commands
