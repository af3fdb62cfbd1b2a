// Removes deleted and overwritten values from the files of one store: from its log, from the unused parts of its data file, and from copies
// beside them. A request is part of the data, so every replica sees it, also after a crash. Formats: docs/formats/README.md.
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

/// Requests a purge of all that earlier commits have removed. store_usage::purged reaches `number` once it is complete, which takes further
/// commits, because only a commit begins a log segment. The lines of `erasure_list` go into a file beside the data and each known backup.
std::string purge_request(std::uint64_t number, std::string_view erasure_list);
/// A write set that changes nothing, for those further commits.
std::string repeated_purge_request(const snapshot& now);
/// The number of the last request; 0: there was none.
std::uint64_t requested_purge(const snapshot& now);
/// The list of the last request.
std::string stored_erasure_list(const snapshot& now);

/// Makes a backup known to the data in `directory`. Throws storage_error.
void register_backup(const std::filesystem::path& directory, const std::filesystem::path& backup);

/// Thread-safe.
class purger {
 public:
  struct parts {
    const store& whole;
    store& state;
    write_ahead_log& log;
    std::uint16_t stream;
    std::function<void()> flush;
    process::loop_pool* threads = nullptr;  ///< null: poll() does the work
  };
  purger(parts of, purge_options options);

  /// Starts or continues a requested purge. Call it periodically.
  void poll() noexcept;
  std::uint64_t purged() const noexcept { return purged_; }
  /// No call of poll() may follow.
  void stop();

 private:
  enum class progress : std::uint8_t { complete, waiting, failed };
  process::instant step();
  progress advance(const std::stop_token& stop);
  void write_erasure_lists() const;

  const parts of_;
  const purge_options options_;
  std::atomic<std::uint64_t> purged_{0};
  std::uint64_t begun_ = 0, log_purge_ = 0;  // the request in progress, and its number in the log; 0: none
  bool is_log_purged_ = false;
  mutex mutex_;  // serializes poll()
  std::atomic<bool> is_working_{false};
  std::stop_source stop_;
  std::unique_ptr<process::event_loop> loop_;
};

}  // namespace crema::storage
