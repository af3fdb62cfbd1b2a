#include "app/commands/local_backup.hpp"

#include <atomic>
#include <iostream>
#include <memory>

#include "actors/execution/clock.hpp"
#include "app/backup/continuous_backup.hpp"
#include "app/commands/stored_data.hpp"
#include "config/settings.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "recovery/restore/restore_destination.hpp"
#include "storage/backup/retrying_store.hpp"
#include "storage/backup/scratch_directory.hpp"

namespace crema::commands {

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

storage::download_options download_options_of(const offline_environment& env, const cli::restore_options& options,
                                              const std::filesystem::path& work, const storage::job_options& job) {
  return {store_options_of(options.settings), options.to_time, work / "objects", job, env.parallel_requests};
}

int with_local_backup(const offline_environment& env, const cli::restore_options& options,
                      const std::function<int(const local_backup&)>& use) {
  const std::filesystem::path data_directory = options.settings.get_text("data.directory");
  local_backup backup{options.backup};
  auto from = config::settings_of(options.settings).backup;
  from.url = options.backup.string();
  if (from.url.find("://") == std::string::npos) backup.source = options.backup;
  if (!backup.source.empty()) recovery::require_finished_restore(backup.source);
  if (!backup.source.empty() && !storage::has_backup(backup.source)) return use(backup);
  const auto place = offsite::open_object_store(from, 0, {});
  storage::retrying_store objects(*place, backup_retry_policy({}));
  const auto timeline = storage::find_backup(objects);
  if (!timeline)
    storage::throw_format_error(
        "there is no backup at this location, or its first base backup is not complete yet; give the node's backup.url");
  std::optional<storage::scratch_directory> temporary;
  if (options.dry_run) temporary.emplace(std::filesystem::temp_directory_path() / ("crema-restore-" + process::random_token()));
  const auto work = temporary ? temporary->path : data_directory / ".restore";
  backup.directory = work / "backup";
  const storage::scratch_directory assembled(backup.directory);
  backup.download = storage::download_backup(objects, *timeline, assembled.path,
                                             download_options_of(env, options, work, {storage::progress_to_stderr, env.cores}));
  const auto result = use(backup);
  std::filesystem::remove_all(work);
  return result;
}

}  // namespace crema::commands
