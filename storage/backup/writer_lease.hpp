// Gives a shard's backup one live writer, with nothing but reads and writes of one object (ADR 130).
//
// The object names the writer. A node that wants to write replaces it with a claim, and waits. The current writer reads the object once a
// second, and answers a claim by writing its own name back. If the claim still stands after the wait, no writer is alive. This is Fischer's
// mutual exclusion. It is a heartbeat on demand, so an idle backup gets no writes.
//
// A writer that cannot reach the store looks dead, so two histories can still meet in one backup. A restore therefore compares them.
//
// Only one thread at a time may use an object. The methods block on the store, and throw std::runtime_error.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "storage/backup/object_store.hpp"

namespace crema::storage {

class writer_lease {
 public:
  /// How long a claim must stand. hold() must be called several times in this period.
  static constexpr std::chrono::milliseconds answer_time{3000};

  enum class status : std::uint8_t {
    acquired,  ///< the lease is held from now on, and another node may have written before
    kept,
    defended,   ///< the lease is kept, but another node has claimed it
    awaited,    ///< a claim has not stood for long enough yet
    contested,  ///< another writer has answered a claim; a former leader of the shard may do so briefly
    refused,    ///< another writer has kept answering, so it runs on another copy of the data
  };

  /// The lease is the same for all timelines in `system_folder`. `patience` is how long a former leader may believe that it still leads.
  writer_lease(object_store& objects, const std::string& system_folder, std::size_t shard, std::uint64_t writer,
               std::chrono::milliseconds patience);

  /// Takes the next step to acquire the lease, or to keep it.
  status hold(std::uint64_t now_ms);
  /// Lets the next writer begin without a wait. Does nothing unless the lease is held.
  void release();
  bool is_held() const noexcept { return is_held_; }
  /// The id of the last writer that has answered a claim, or 0 if it is not known.
  std::uint64_t rival() const noexcept { return rival_; }

 private:
  enum class state : char { claimed = 'c', held = 'h', released = 'r' };  // FROZEN
  struct entry {
    state is = state::released;
    std::uint64_t writer = 0;
  };

  std::optional<entry> read() const;
  void write(state is);
  bool exists() const;
  status acquire();
  status claim(const std::optional<entry>& stored, std::uint64_t now_ms);

  object_store& objects_;
  const std::string folder_, key_;
  const std::uint64_t writer_;
  const std::chrono::milliseconds patience_;
  bool is_held_ = false, has_claimed_ = false;
  std::optional<std::uint64_t> claim_seen_ms_;  // when the current claim was first read back
  std::optional<std::uint64_t> claim_lost_ms_, first_answer_ms_;
  std::uint64_t rival_ = 0;
};

}  // namespace crema::storage
