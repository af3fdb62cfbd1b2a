// This node's running sums for the system's books. Thread-safe.
//
// The journal's thread counts each commit while its records are still in the processor's cache. It never waits for a reader of the sums:
// commits then queue up here.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "actors/runtime/journal.hpp"
#include "core/book_sums.hpp"
#include "storage/store.hpp"

namespace crema::actors {

class counted_books {
 public:
  /// Resumes from the stored checkpoint, or from the first event.
  counted_books(const system_declaration& system, std::size_t open_max, const storage::store& from);

  /// Starts queuing commits. Earlier commits must be read from the journal.
  void gather();
  /// Counts records read from the journal, in log order. Skips those already counted.
  void count(const std::vector<std::shared_ptr<const storage::journal_record>>& records);
  /// Call it when all records before gather() are counted. The age limit for differences starts now, since sagas of the previous run may
  /// still resolve them.
  void follow(timestamp now);
  /// Adds a new commit. Returns true if it is the first since the last call of position().
  bool add(const committed_batch_ptr& batch);
  /// add() must not be called after this.
  void stop();

  /// Sequence up to which (exclusive) everything is counted.
  std::uint64_t position();
  struct view {
    std::uint64_t position = 0;
    timestamp at;             ///< of the last event counted; 0: there is none
    timestamp broken_before;  ///< a saga may still resolve a newer difference
    std::vector<book_sums::summary> books;
  };
  view look(timestamp now, std::chrono::seconds pending, std::size_t listed_max = 0);
  /// The value to store under storage::books_key().
  std::string checkpoint();

 private:
  enum class state : std::uint8_t { stopped, gathering, following };

  void count_record(const storage::journal_record& r);
  void catch_up();

  const system_declaration& system_;
  std::mutex mutex_;  // guards the sums; locked before the other mutex
  book_sums sums_;
  std::uint64_t position_ = 1;
  timestamp at_, began_;  // 0: not yet

  std::atomic<bool> has_updates_{false};
  std::mutex waiting_mutex_;
  state state_ = state::stopped;
  std::vector<committed_batch_ptr> waiting_;
};

}  // namespace crema::actors
