#include "app/commands/automatic_restore.hpp"

#include "app/backup/continuous_backup.hpp"
#include "app/commands/restore.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::commands {

namespace {

namespace fs = std::filesystem;

constexpr std::chrono::milliseconds restore_poll_interval{20};

// Whether a node has ever stored data in the directory. A directory that has lost only its data file counts as used, so the node reports
// that loss instead of restoring a backup.
bool has_been_used(const fs::path& directory) {
  for (std::size_t shard = 0; shard < storage::shards_in(directory); ++shard)
    if (has_been_used(directory / storage::name_of_shard(shard))) return true;
  return fs::exists(directory / storage::data_file_name) || fs::exists(directory / storage::contents_file_name) ||
         fs::exists(directory / storage::log_directory_name);
}

bool has_ended(const std::shared_future<bool>& result) { return result.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }

}  // namespace

void automatic_restore::restore(const std::stop_token& stop) try {
  fs::remove_all(restored_);
  promise_.set_value(restore_own_backup(parts_.systems, parts_.settings, parts_.system, parts_.folder, work_, restored_, stop));
} catch (const std::exception& e) {
  promise_.set_exception(
      std::make_exception_ptr(std::runtime_error(std::string("This node is empty, and cannot restore from backup.url: ") + e.what() +
                                                 "\nTo begin without the backup's data, set backup.autoRestore=false.")));
}

// The backup is restored into a temporary folder, which is renamed to "complete" when the restore has finished. Its files are then moved
// into the data directory. If the process dies during the move, the next start finds the folder "complete" and finishes the move.
void automatic_restore::fill_empty_directory(const std::function<bool()>& is_cancelled) {
  const auto complete = work_ / "complete";
  if (has_been_used(parts_.directory) && !fs::exists(work_)) return;
  storage::make_private_directories(parts_.directory);
  const storage::directory_lock lock(parts_.directory);
  if (!has_been_used(parts_.directory) && !fs::exists(complete)) {
    thread_ = std::jthread(std::bind_front(&automatic_restore::restore, this));
    while (has_restored_.wait_for(restore_poll_interval) != std::future_status::ready)
      if (is_cancelled()) thread_.request_stop();
    if (has_restored_.get()) storage::rename_durably(restored_, complete);
  }
  std::error_code absent;
  for (const auto& entry : std::vector<fs::path>(fs::directory_iterator(complete, absent), {}))
    if (entry.filename() != "lock") storage::rename_durably(entry, parts_.directory / entry.filename());
  fs::remove_all(work_);
}

std::optional<fs::path> automatic_restore::first_state(shard_id shard) {
  is_wanted_ = true;
  if (!has_ended(has_restored_)) return std::nullopt;
  if (!has_restored_.get()) return fs::path();
  return restored_ / storage::name_of_shard(shard);
}

void automatic_restore::watch(std::function<bool()> are_bootstrapped) {
  thread_ = std::jthread([this, are_bootstrapped = std::move(are_bootstrapped)](const std::stop_token& stop) {
    process::name_thread("restore");
    for (; !are_bootstrapped(); offsite::pause(restore_poll_interval, stop)) {
      if (stop.stop_requested()) return;
      if (is_wanted_ && !has_ended(has_restored_)) restore(stop);
    }
    // If the removal fails, the next start tries again.
    std::error_code ignored;
    fs::remove_all(work_, ignored);
  });
}

}  // namespace crema::commands
