// The durable messages of one lane, in order: from disk after a start or an overflow, then from memory as they come. No message is lost or
// duplicated, and each sender's order is preserved.
//
// While the lane is read from disk, new messages arrive in memory, and some of them are on disk too. A barrier in the log separates the two
// sources. Messages up to the barrier are read from disk, and their in-memory copies are ignored. Later messages are stashed until the read
// completes. If the stash overflows, it is dropped, and read after a new barrier. Owned by one actor.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/encoding/codec.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// Decodes a value of the outbox or timers table. Throws decode_error if it is malformed or an open record.
storage::stored_message decode_waiting(std::string_view stored, const type_catalog& types);

class inbox {
 public:
  explicit inbox(storage::lane where) : where_(where) {}

  enum class phase : std::uint8_t { closed, needs_barrier, reading, live };
  phase state() const noexcept { return phase_; }

  void open() noexcept { phase_ = phase::needs_barrier; }
  /// Rereads the lane from the start. The owner must skip messages that it is still handling.
  void open_again() {
    read_up_to_.clear();
    open();
  }
  /// Everything up to `sequence` is on disk now, or consumed.
  void barrier_passed(std::uint64_t sequence) noexcept {
    barrier_ = sequence;
    phase_ = phase::reading;
  }

  /// What to do with a message that arrived in memory: handle it, stash it until the read completes, or drop it because it is read from
  /// disk.
  enum class verdict : std::uint8_t { now, later, never };
  verdict classify(const storage::outbox_ref& ref) const noexcept {
    if (phase_ == phase::live) return ref.id.sequence > barrier_ ? verdict::now : verdict::never;
    if (phase_ == phase::closed || overflowed_) return verdict::never;
    return phase_ == phase::reading && ref.id.sequence <= barrier_ ? verdict::never : verdict::later;
  }
  /// The owner dropped its stash. Those messages are read after a new barrier.
  void overflow() noexcept { overflowed_ = true; }
  /// After the read: whether this stashed message was also read from disk.
  bool was_read(const storage::outbox_ref& ref) const noexcept { return ref.id.sequence <= barrier_; }

  /// The next messages on disk. Empty: the reading is done, and the inbox is live or needs a further barrier.
  std::vector<storage::stored_message> read(const storage::snapshot& s, const type_catalog& types, std::size_t limit);

 private:
  storage::lane where_;
  phase phase_ = phase::closed;
  std::uint64_t barrier_ = 0;
  std::string read_up_to_;  // key of the last entry handed out
  bool overflowed_ = false;
};

}  // namespace crema::actors
