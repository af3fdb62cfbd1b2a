// Keeps the copy of views and events in an external database current. It has its own thread, so no request waits for that database. It
// catches up from the journal after an outage of any length. A view that throws stays at its checkpoint until the next start.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "actors/background/global_projector.hpp"
#include "actors/execution/clock.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/duty.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/ports/view_copy.hpp"
#include "core/queries/barrier.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"
#include "storage/tables/global_view.hpp"

namespace crema::actors {

class view_copier {
 public:
  /// All arguments except `history` must outlive the copier. `shards`: null where there is one. `global_views`: by view; it is read only
  /// with several shards.
  view_copier(const system_declaration& system, const storage::store& from, std::string_view history, view_copy& to,
              telemetry::metrics& metrics, const clock& time, const storage::shard_map* shards = nullptr,
              std::span<const synchronized<global_view_status>> global_views = {});
  ~view_copier() { stop(); }
  void stop();

  /// The database's status, and its lag in events. Thread-safe and valid after stop(), like duty().
  nlohmann::json health() const;
  telemetry::duty duty() const;
  /// Nothing if the copy shows all records before `goal`, which has the end of each shard's journal. Thread-safe.
  std::optional<pending_effect> lag_behind(const std::vector<std::uint64_t>& goal) const;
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
    std::vector<std::uint64_t> positions{};  ///< by shard: the copy shows all records before these
  };
  /// What the last pass that came to the end of the journal has copied.
  struct copied_positions {
    std::uint64_t own = 0;                             ///< 0: no pass has come to the end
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
  const std::string history_;
  view_copy& to_;
  const storage::shard_map* const shards_;
  const std::span<const synchronized<global_view_status>> global_statuses_;
  const shard_position in_;
  std::vector<copied_view> views_;
  std::vector<copied_global_view> global_views_;  ///< those whose rows this shard has
  std::uint64_t next_event_ = 0;                  ///< all records before this sequence are in the copy of the events
  place last_;
  bool caught_up_ = false;  ///< as last reported to the copy
  std::string failure_;     ///< the last one that was logged; empty: it works
  std::string view_error_;  ///< of a view that stays incomplete

  std::atomic<std::uint64_t> position_{0};  ///< 0: not known yet
  std::atomic<std::uint64_t> purged_{0};
  synchronized<copied_positions> copied_;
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
