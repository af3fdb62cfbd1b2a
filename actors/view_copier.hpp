// Keeps the copy of views and events in an external database current. It has its own thread, so no request waits for that database. It
// catches up from the journal after an outage of any length. A view that throws stays at its checkpoint until the next start.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <thread>
#include <vector>

#include "base/telemetry/metrics.hpp"
#include "core/ports/view_copy.hpp"
#include "storage/store.hpp"
#include "storage/tables/projection.hpp"

namespace crema::actors {

class view_copier {
 public:
  /// All arguments except `history` must outlive the copier.
  view_copier(const system_declaration& system, const storage::store& from, std::string_view history, view_copy& to,
              telemetry::metrics& metrics);
  ~view_copier() { stop(); }
  void stop();

  /// The database's status, and its lag in events. Its error messages are in the log. Thread-safe, and valid after stop().
  nlohmann::json health() const;
  /// A purge (storage/kv/logged/purger.hpp) begins a new copy. This is the last one whose copy has replaced the older ones. Thread-safe.
  std::uint64_t purged() const noexcept { return purged_; }

 private:
  /// The last record in the copy.
  struct place {
    std::uint64_t sequence = 0, checksum = 0;
  };

  struct copied_view {
    const view_declaration* declared;
    storage::visible_records records{{declared}};
    bool has_failed = false;
  };

  void run(const std::stop_token& stop);
  void follow(const std::stop_token& stop);
  void resume(std::string_view checkpoint);
  bool copy_some();
  void show(copied_view& view, const std::shared_ptr<const storage::journal_record>& record);
  void commit(timestamp up_to, bool caught_up);
  std::uint64_t behind() const;

  const type_catalog types_;
  const storage::store& from_;
  const std::string history_;
  view_copy& to_;
  std::vector<copied_view> views_;
  std::uint64_t next_event_ = 0;  ///< all records before this sequence are in the copy of the events
  place last_;
  bool caught_up_ = false;  ///< as last reported to the copy
  std::string failure_;     ///< the last one that was logged; empty: it works

  std::atomic<std::uint64_t> position_{0};  ///< 0: not known yet
  std::atomic<std::size_t> incomplete_views_{0};
  std::atomic<std::uint64_t> purged_{0};
  std::atomic<bool> connected_{false};
  std::mutex mutex_;
  std::condition_variable_any stopping_;

  telemetry::metrics& metrics_;
  telemetry::counter failures_;
  int refresh_ = 0;
  std::jthread thread_;
};

}  // namespace crema::actors
