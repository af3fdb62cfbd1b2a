#include "recovery/restore/restore_destination.hpp"

#include <utility>
#include <vector>

#include "storage/kv/directory/not_current.hpp"

namespace crema::recovery {

namespace {

bool is_being_restored(const std::filesystem::path& directory) {
  // An unreadable directory is reported later, when it is opened.
  std::error_code unreadable;
  return std::filesystem::exists(restore_destination::staging_folder(directory), unreadable);
}

// Counts the directory's entries, including those inside shard directories, which may have existed before the restore. Returns -1 if the
// directory cannot be read.
std::ptrdiff_t count_entries(const std::filesystem::path& directory) {
  std::error_code error;
  std::ptrdiff_t count = 0;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    count += 1 + (at->path().filename().string().starts_with(storage::shard_directory_prefix) ? count_entries(at->path()) : 0);
  return error ? -1 : count;
}

bool has_data_file(const std::filesystem::path& directory) {
  for (std::size_t shard = 0; shard < storage::shards_in(directory); ++shard)
    if (std::filesystem::exists(directory / storage::name_of_shard(shard) / storage::data_file_name)) return true;
  return std::filesystem::exists(directory / storage::data_file_name);
}

}  // namespace

std::filesystem::path restore_destination::staging_folder(const std::filesystem::path& directory) {
  return directory / ".restoring";  // FROZEN
}

restore_destination::restore_destination(std::filesystem::path directory)
    : directory_(std::move(directory)), is_new_(!std::filesystem::exists(directory_)) {
  const bool was_marked = is_being_restored(directory_);
  if (!was_marked && has_data_file(directory_))
    storage::throw_format_error("the data directory to restore into is not empty; choose a new or empty one with --data");
  const auto mark = staging_folder(directory_);
  storage::make_private_directories(mark);
  lock_.emplace(mark);
  if (!was_marked) {
    entries_before_ = count_entries(directory_);
    return;
  }
  for (auto shard = storage::shards_in(directory_); shard-- > 0;) std::filesystem::remove_all(directory_ / storage::name_of_shard(shard));
  for (const auto& entry : std::vector<std::filesystem::path>(std::filesystem::directory_iterator(mark), {}))
    if (std::filesystem::is_directory(entry)) std::filesystem::remove_all(entry);
}

restore_destination::~restore_destination() {
  // The `.restoring` folder normally contains only the lock file. Any other entry is a shard that is being moved into a microservice's
  // directory.
  if (!lock_ || entries_before_ != count_entries(directory_) || count_entries(staging_folder(directory_)) != 1) return;
  // If the removal fails, the directory stays marked as being restored, which is safe.
  std::error_code ignored;
  std::filesystem::remove_all(staging_folder(directory_), ignored);
  if (is_new_) std::filesystem::remove(directory_, ignored);
}

void restore_destination::finish() {
  std::filesystem::remove_all(staging_folder(directory_));
  storage::sync_path(directory_);
  lock_.reset();
}

void require_finished_restore(const std::filesystem::path& directory) {
  if (is_being_restored(directory)) throw storage::unfinished_restore_error();
}

}  // namespace crema::recovery
