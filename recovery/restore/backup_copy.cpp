#include "recovery/restore/backup_copy.hpp"

#include <utility>

#include "core/base/process/assertion.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/tables/format.hpp"

namespace crema::recovery {

namespace {

void remove_unfinished_copy(const std::filesystem::path& directory) {
  // If the folder remains, its name shows that it is an unfinished copy.
  std::error_code ignored;
  std::filesystem::remove_all(directory / storage::unfinished_copy_name, ignored);
}

// Returns the size of the data file, even while the file is still being written under its temporary name.
std::uint64_t data_bytes_in(const std::filesystem::path& directory) {
  std::error_code absent;
  for (const auto* const name : {storage::unfinished_copy_name, storage::data_file_name})
    if (const auto bytes = std::filesystem::file_size(directory / name, absent); !absent) return bytes;
  return 0;
}

void detach_from_source(storage::store& copy) {
  begin_initialization(copy, storage::initialization::restored);
  const auto tx = copy.write();
  const auto index = read_state_position(*tx).value().index;
  for (const auto at = tx->open(storage::table::applied); at->next();) tx->erase(storage::table::applied, at->key());
  put_state_position(*tx, {.index = index, .closed = true});
  tx->commit();
}

}  // namespace

backup_copy::backup_copy(directories to, storage::node_store_options options, const storage::job_options& job)
    : to_(std::move(to)), options_(std::move(options)), stage_(job) {
  for (const auto& directory : to_) {
    storage::make_private_directories(directory);
    locks_.emplace_back(directory);
    const auto contents = storage::read_contents(directory);
    const bool has_file = std::filesystem::exists(directory / storage::data_file_name);
    if (contents
            ? contents->state == storage::directory_state::whole || (has_file && contents->state == storage::directory_state::being_created)
            : has_file)
      storage::throw_format_error("the data directory to restore into is not empty; choose a new or empty one with --data");
  }
  for (const auto& directory : to_) {
    storage::write_contents(directory, {false, storage::directory_state::being_restored, {}});
    remove_unfinished_copy(directory);
  }
}

backup_copy::~backup_copy() {
  stop_.request_stop();
  try {
    stage_.wait();
    // Errors are ignored, because the copy is being discarded.
  } catch (const std::exception&) {}
  for (const auto& directory : to_) remove_unfinished_copy(directory);
}

void backup_copy::start(const directories& from) {
  assert_that(to_.empty() || from.size() == to_.size(), "a backup is copied into as many shards as it has, or into none in a dry run");
  for (const auto& directory : from) bytes_ += data_bytes_in(directory);
  stage_.post([this, from] {
    auto to_read = options_.state;
    to_read.read_only = true;
    for (std::size_t s = 0; s < to_.size(); ++s) {
      const auto unfinished = to_[s] / storage::unfinished_copy_name;
      open_lmdb(from[s], to_read)->copy_to(unfinished, stop_.get_token());
      detach_from_source(*open_state_store(unfinished, options_));
    }
  });
}

void backup_copy::wait(const storage::job_options& job) {
  const auto bytes_left = [this] {
    auto left = bytes_;
    for (const auto& directory : to_) left -= std::min(left, data_bytes_in(directory / storage::unfinished_copy_name));
    return left;
  };
  const auto rest = bytes_left();
  for (storage::progress_meter progress(job, "copying the remaining data", rest); !stage_.wait_for(std::chrono::milliseconds(500));)
    progress.reach(rest - std::min(rest, bytes_left()));
  stage_.wait();
}

std::vector<std::unique_ptr<storage::store>> backup_copy::finish() {
  assert_that(locks_.size() == to_.size(), "a copy is put in place once, while its directories are locked");
  std::vector<std::unique_ptr<storage::store>> all;
  for (const auto& directory : to_) {
    storage::rename_durably(directory / storage::unfinished_copy_name / storage::data_file_name, directory / storage::data_file_name);
    storage::write_contents(directory, {false, storage::directory_state::whole, {}});
    locks_.pop_front();
    all.push_back(open_node_store(directory, options_));
  }
  return all;
}

}  // namespace crema::recovery
