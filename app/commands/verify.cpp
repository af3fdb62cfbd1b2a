#include "app/commands/verify.hpp"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <memory>
#include <vector>

#include "app/commands/local_backup.hpp"
#include "app/commands/recover.hpp"
#include "app/commands/stored_data.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

using storage::lacks_replica;

storage::job_options on_all_cores() { return {storage::progress_to_stderr, process::available_cores()}; }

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

int verify(const system_catalog& systems, const cli::verify_options& options) {
  const std::filesystem::path directory = options.settings.get_text("data.directory");
  require_finished_recovery(directory);
  if (options.rebuild_views && storage::has_backup(directory))
    storage::throw_format_error(with_program_name(
        "--rebuild-views would change the backup; to rebuild its views, run 'crema restore --replay' into a new directory"));
  const cli::restore_options source{options.system, options.settings, directory, {}, {}, true, {}};
  return with_local_backup(real_environment(), source,
                           [&](const local_backup& local) { return verify_directory(systems, options, local.directory); });
}

}  // namespace crema::commands
