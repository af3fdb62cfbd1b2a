// What must agree by the system's declaration, as far as this node has counted it. Thread-safe.
//
// The journal's thread counts each commit while its records are still in the processor's cache. It never waits for a reader of the sums:
// commits then gather here.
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
  /// Goes on from where an earlier run had written down, or from the first event.
  counted_books(const system_declaration& system, std::size_t open_max, const storage::store& from);

  /// Commits gather from now on; what was committed before has to be read from the journal.
  void gather();
  /// Records as they were read, in log order. Those that were counted before are passed over.
  void count(const std::vector<std::shared_ptr<const storage::journal_record>>& records);
  /// Everything before gather() was read. From now on a difference is broken once it is as old as the limit: until then it may be one that
  /// a saga of the earlier run settles.
  void follow(timestamp now);
  /// What was committed just now. True: it is the first since position() was asked for.
  bool add(const committed_batch_ptr& batch);
  /// Nobody calls add() any more.
  void stop();

  /// Sequence up to which (exclusive) everything is counted.
  std::uint64_t position();
  struct view {
    std::uint64_t position = 0;
    timestamp at;             ///< of the last event counted; 0: there is none
    timestamp broken_before;  ///< a difference since then may be one that a saga settles
    std::vector<book_sums::summary> books;
  };
  view look(timestamp now, std::chrono::seconds pending, std::size_t listed_max = 0);
  /// To write down under storage::books_key().
  std::string checkpoint();

 private:
  enum class state : std::uint8_t { stopped, gathering, following };

  void count_record(const storage::journal_record& r);
  void catch_up();

  const system_declaration& system_;
  std::mutex mutex_;  // of the sums; taken before the other one
  book_sums sums_;
  std::uint64_t position_ = 1;
  timestamp at_, began_;  // 0: not yet

  std::atomic<bool> has_news_{false};
  std::mutex waiting_mutex_;
  state state_ = state::stopped;
  std::vector<committed_batch_ptr> waiting_;
};

}  // namespace crema::actors
