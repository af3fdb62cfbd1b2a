// Keeps the copy of the views and events in an external database, such as PostgreSQL, up to date. The copier has its own thread, so no
// request ever waits for that database. After an outage of any length, the copier catches up from the journal. If a view's projection
// throws, the copy of that view stays at its checkpoint until the shard starts again.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "actors/background/global_projector.hpp"
#include "actors/execution/clock.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/ports/view_copy.hpp"
#include "core/queries/barrier.hpp"
#include "core/reports/health_components.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"
#include "storage/tables/global_view.hpp"

namespace crema::actors {

class view_copier {
 public:
  /// Starts the copier's thread. All arguments except `timeline` must outlive the copier. `shards` is null if the system has only one
  /// shard. `global_views` is indexed by view, and is read only if there are several shards.
  view_copier(const system_declaration& system, const storage::store& from, std::string_view timeline, view_copy& to,
              telemetry::metrics& metrics, const clock& time, const storage::shard_map* shards = nullptr,
              std::span<const synchronized<global_view_status>> global_views = {});
  ~view_copier() { stop(); }
  void stop();

  /// Reports whether the external database is connected, and how many events are not copied to it yet. health() and job() are thread-safe,
  /// and may be called after stop().
  reports::view_copy_health health() const;
  telemetry::background_job job() const;
  /// Returns how the external database lags behind, or nullopt if it reflects all records before `goal`. `goal` has the end of each shard's
  /// journal. Thread-safe.
  std::optional<pending_effect> lag_behind(const std::vector<std::uint64_t>& goal) const;
  /// After erased personal data is purged from disk (storage/kv/logged/purger.hpp), the external database is filled again from scratch.
  /// Returns the number of the last purge for which that has finished. Thread-safe.
  std::uint64_t purged() const noexcept { return purged_; }

 private:
  /// Identifies the last record that has been copied.
  struct place {
    std::uint64_t sequence = 0, checksum = 0;
  };

  struct copied_view {
    const view_declaration* declared;
    storage::view_group records{{declared}};
    bool has_failed = false;
  };
  // A view that spans shards, as copied to the external database. The copier applies the records of all shards in the same order as the
  // original view did.
  struct copied_global_view {
    const view_declaration* declared;
    storage::applied_order order{};
    bool has_failed = false, is_complete = false;
    std::vector<std::uint64_t> positions{};  ///< by shard: the copy reflects all records before this sequence
  };
  /// The journal positions that had been copied to the external database when the copier last reached the end of the journal.
  struct copied_positions {
    std::uint64_t own = 0;                             ///< the position in this shard's journal; 0 until the end was first reached
    std::vector<std::vector<std::uint64_t>> global{};  ///< the positions of each global view
    bool has_failed_view = false;
  };

  void run(const std::stop_token& stop);
  void follow(const std::stop_token& stop);
  void resume(std::string_view checkpoint);
  bool copy_some(const std::stop_token& stop);
  void show(const storage::view_group& view, const storage::journal_record& r);
  bool copy_global(copied_global_view& view, const std::stop_token& stop);
  void commit(timestamp up_to, bool caught_up);
  void publish_positions();
  std::uint64_t behind() const;

  const type_catalog types_;
  const storage::store& from_;
  const std::string timeline_;
  view_copy& to_;
  const storage::shard_map* const shards_;
  const std::span<const synchronized<global_view_status>> global_statuses_;
  const shard_position in_;
  std::vector<copied_view> views_;
  std::vector<copied_global_view> global_views_;  ///< the global views whose rows are stored in this shard
  std::uint64_t next_event_ = 0;                  ///< all records before this sequence are in the copy of the events
  place last_;
  bool caught_up_ = false;  ///< whether the last commit told the database that the copy has caught up
  std::string failure_;     ///< the last error that was logged; empty while copying works
  std::string view_error_;  ///< the error of a view that could not be copied to the external database

  std::atomic<std::uint64_t> position_{0};  ///< the next sequence to copy; 0 until the checkpoint has been read
  std::atomic<std::uint64_t> purged_{0};
  synchronized<copied_positions> copied_;
  std::atomic<bool> connected_{false};
  mutex mutex_;
  std::condition_variable_any stopping_;

  telemetry::metrics& metrics_;
  const clock& time_;
  telemetry::job_progress progress_{time_.steady_ms()};
  int refresh_ = 0;
  std::jthread thread_;
};

}  // namespace crema::actors
