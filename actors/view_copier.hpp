// Keeps the copy of views and events in another database up with the journal, on a thread of its own: no order waits for that database.
// What the database lacks is read from the journal, so it may be away for as long as it likes.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <thread>

#include "base/telemetry/metrics.hpp"
#include "core/ports/view_copy.hpp"
#include "storage/store.hpp"
#include "storage/tables/projection.hpp"

namespace crema::actors {

class view_copier {
 public:
  /// All of it outlives the copier, but `history`.
  view_copier(const system_declaration& system, const storage::store& from, std::string_view history, view_copy& to,
              telemetry::metrics& metrics);
  ~view_copier() { stop(); }
  void stop();

  /// Whether the database takes rows, and how many events it lacks. What it says is in the log. Any thread, also after stop().
  nlohmann::json health() const;

 private:
  /// The last record in the copy. Its checksum covers all that came before it.
  struct place {
    std::uint64_t sequence = 0, checksum = 0;
  };

  void run(const std::stop_token& stop);
  void follow(const std::stop_token& stop);
  void resume(std::string_view checkpoint);
  bool copy_some();
  void show(const storage::journal_record& r);
  std::uint64_t behind() const;

  const system_declaration& system_;
  const type_catalog types_;
  const storage::store& from_;
  const std::string history_;
  view_copy& to_;
  storage::shown_records records_;
  place last_;
  std::set<std::uint64_t> left_out_;  ///< records on which a view throws
  bool caught_up_ = false;            ///< and the copy was told so
  std::string failure_;               ///< the last one that was logged; empty: it works

  std::atomic<std::uint64_t> position_{0};  ///< 0: not known yet
  std::atomic<bool> connected_{false};
  std::mutex mutex_;
  std::condition_variable_any stopping_;

  telemetry::metrics& metrics_;
  telemetry::counter failures_;
  int refresh_ = 0;
  std::jthread thread_;
};

}  // namespace crema::actors
