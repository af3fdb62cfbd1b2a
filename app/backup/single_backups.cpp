#include "app/backup/single_backups.hpp"

#include <fstream>

#include "app/backup/continuous_backup.hpp"
#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/backup/data_copy.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/store_copier.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/logged/purger.hpp"

namespace crema::offsite {

namespace {

namespace fs = std::filesystem;

// A backup has a list of erasures of personal data, which a restore repeats. This function registers the backup with each shard, so that
// later erasures are added to the backup's list. If the node's disk is too full for the registration, the failure is only logged, because
// the backup must still succeed.
//
// Each shard also keeps its own list of erasures. The function returns these lists, concatenated. They include the erasures that finished
// while the backup was copying the data.
std::string subscribe_to_erasures(const std::vector<fs::path>& shards, const fs::path& backup) {
  std::string lists;
  for (const auto& shard : shards) {
    try {
      if (fs::exists(shard / storage::data_file_name)) storage::register_backup(shard, backup);
    } catch (const storage::storage_error& e) {
      if (e.code() != storage::storage_errc::full) throw;
      telemetry::log(
          telemetry::level::warn,
          "cannot register the backup because the disk is full; later erasures will not be added to it, so restore it with --erasures",
          {{"reason", e.what()}});
    }
    std::ifstream in(shard / storage::erasure_list_file_name);
    lists.append(std::istreambuf_iterator<char>(in), {});
  }
  return lists;
}

void store(const single_backups::parts& p, const fs::path& directory, std::uint64_t at_ms, const std::stop_token& stop) {
  auto place = p.settings;
  place.url = directory.string();
  const auto copies = directory / storage::unfinished_backup_name;
  storage::store_copies(copies, *open_object_store(place, p.store.state.reserve_bytes, {}), p.store, at_ms, process::random_number() | 1U,
                        subscribe_to_erasures(p.shards, directory), stop);
  fs::remove_all(copies);
  storage::sync_path(directory);
}

void remove_contents(const fs::path& directory) {
  // Errors are ignored: if files remain, a restore recognizes them as an unfinished backup and rejects them.
  std::error_code ignored;
  for (const auto& entry : std::vector(fs::directory_iterator(directory, ignored), {})) fs::remove_all(entry, ignored);
}

}  // namespace

// The directory may be on a disk that hangs, so even the check of the directory runs on another thread than the caller's.
void single_backups::start(const fs::path& directory, done_handler done) {
  const lock_guard lock(mutex_);
  std::erase_if(starting_, [](const auto& s) { return s.wait_for(std::chrono::seconds(0)) == std::future_status::ready; });
  starting_.push_back(std::async(std::launch::async, [p = parts_, directory, stop = stop_.get_token(), done = std::move(done)]() mutable {
    // The callback is moved out of the lambda, because std::async keeps the lambda after it has run, which would keep the callback alive.
    const auto callback = std::exchange(done, nullptr);
    const auto copies = directory / storage::unfinished_backup_name;
    const auto claim = [&] {
      storage::make_empty_directory(directory);
      if (!fs::create_directory(copies))
        throw storage::storage_error(storage::storage_errc::locked,
                                     "Another backup is being written into this directory; choose a different directory.");
    };
    if (auto why = storage::attempt_backup(claim)) return callback(std::move(why));
    p->node.backup({copies}, [=, at_ms = static_cast<std::uint64_t>(p->time.wall().ms)](std::optional<rejection> why) {
      // Runs on the thread that finished the last copy.
      if (!why) why = storage::attempt_backup([&] { store(*p, directory, at_ms, stop); });
      if (why) remove_contents(directory);
      callback(std::move(why));
    });
  }));
}

}  // namespace crema::offsite
