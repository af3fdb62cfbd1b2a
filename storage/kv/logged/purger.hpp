// A purge physically removes deleted and overwritten values from the files of one store, so that erased personal data leave the disk. It
// covers the log, the unused parts of the data file, and old copies in the same directory. A purge request is stored in the data, so every
// replica sees it, even after a crash. Formats: docs/internals/formats/README.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "core/base/process/loop_pool.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/log/write_ahead_log.hpp"
#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

inline constexpr const char* erasure_list_file_name = "erasures";

/// Returns a write set that requests a purge of everything that earlier commits have removed. When the purge is complete,
/// store_usage::purged reaches `number`. Completion needs further commits, because only a commit starts a new log segment.
///
/// `erasure_list` has one line for each aggregate whose personal data were erased. These lines are added to the file `erasures` in the
/// store's directory and in each known backup.
std::string purge_request(std::uint64_t number, std::string_view erasure_list);
/// Returns a write set that repeats the current purge request and so changes nothing. Committing it lets the log start a new segment, which
/// a purge needs in order to finish.
std::string repeated_purge_request(const snapshot& now);
/// The number of the last purge request, or 0 if there was none.
std::uint64_t requested_purge(const snapshot& now);
/// The list of erased aggregates that was stored with the last purge request (see purge_request()).
std::string stored_erasure_list(const snapshot& now);

/// Records the path of a backup in `directory`, so that later purges update the backup's erasure list. Throws storage_error.
void register_backup(const std::filesystem::path& directory, const std::filesystem::path& backup);

/// Executes the purge requests of one store. Thread-safe.
class purger {
 public:
  struct parts {
    const store& whole;
    store& state;
    write_ahead_log& log;
    std::uint16_t stream;
    std::function<void()> flush;
    process::loop_pool* threads = nullptr;  ///< if null, poll() purges on the caller's thread
  };
  purger(parts of, purge_options options);

  /// Starts or continues a requested purge. Call it periodically.
  void poll() noexcept;
  std::uint64_t purged() const noexcept { return purged_; }
  /// Stops the purge in progress. poll() must not be called afterwards.
  void stop();

 private:
  enum class progress : std::uint8_t { complete, waiting, failed };
  process::instant step();
  progress advance(const std::stop_token& stop);
  void write_erasure_lists() const;

  const parts of_;
  const purge_options options_;
  std::atomic<std::uint64_t> purged_{0};
  // The number of the purge request in progress, and the result of the log's begin_purge(); each is 0 until that stage begins.
  std::uint64_t begun_ = 0, log_purge_ = 0;
  bool is_log_purged_ = false;
  mutex mutex_;  // serializes poll()
  std::atomic<bool> is_working_{false};
  std::stop_source stop_;
  std::unique_ptr<process::event_loop> loop_;
};

}  // namespace crema::storage
