// Keeps the copy of views and events in an external database current. It has its own thread, so no request waits for that database. It
// catches up from the journal after an outage of any length. A view that throws stays at its checkpoint until the next start.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <thread>
#include <vector>

#include "actors/runtime/clock.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/duty.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/ports/view_copy.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"
#include "storage/tables/global_view.hpp"

namespace crema::actors {

class view_copier {
 public:
  /// All arguments except `history` must outlive the copier. `shards`: null where there is one.
  view_copier(const system_declaration& system, const storage::store& from, std::string_view history, view_copy& to,
              telemetry::metrics& metrics, const clock& time, const storage::shard_map* shards = nullptr);
  ~view_copier() { stop(); }
  void stop();

  /// The database's status, and its lag in events. Thread-safe and valid after stop(), like duty().
  nlohmann::json health() const;
  telemetry::duty duty() const;
  /// A purge (storage/kv/logged/purger.hpp) begins a new copy. This is the last one whose copy has replaced the older ones. Thread-safe.
  std::uint64_t purged() const noexcept { return purged_; }

 private:
  /// The last record in the copy.
  struct place {
    std::uint64_t sequence = 0, checksum = 0;
  };

  struct copied_view {
    const view_declaration* declared;
    storage::view_group records{{declared}};
    bool has_failed = false;
  };
  // One that spans shards follows the order in which its first shard has shown their records.
  struct copied_global_view {
    const view_declaration* declared;
    storage::shown_order order{};
    bool has_failed = false, is_complete = false;
  };

  void run(const std::stop_token& stop);
  void follow(const std::stop_token& stop);
  void resume(std::string_view checkpoint);
  bool copy_some(const std::stop_token& stop);
  void show(const storage::view_group& view, const storage::journal_record& r);
  bool copy_global(copied_global_view& view, const std::stop_token& stop);
  void commit(timestamp up_to, bool caught_up);
  std::uint64_t behind() const;

  const type_catalog types_;
  const storage::store& from_;
  const std::string history_;
  view_copy& to_;
  const storage::shard_map* const shards_;
  std::vector<copied_view> views_;
  std::vector<copied_global_view> global_views_;  ///< those whose rows this shard has
  std::uint64_t next_event_ = 0;                  ///< all records before this sequence are in the copy of the events
  place last_;
  bool caught_up_ = false;  ///< as last reported to the copy
  std::string failure_;     ///< the last one that was logged; empty: it works
  std::string view_error_;  ///< of a view that stays incomplete

  std::atomic<std::uint64_t> position_{0};  ///< 0: not known yet
  std::atomic<std::uint64_t> purged_{0};
  std::atomic<bool> connected_{false};
  mutex mutex_;
  std::condition_variable_any stopping_;

  telemetry::metrics& metrics_;
  const clock& time_;
  telemetry::duty_progress progress_{time_.steady_ms()};
  int refresh_ = 0;
  std::jthread thread_;
};

}  // namespace crema::actors
