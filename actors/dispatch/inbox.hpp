// Supplies the durable messages of one outbox queue in order. After a start or an overflow, the messages are read from disk; once the
// reader has caught up, they are taken from memory as they arrive. No message is lost or duplicated, and the messages of each sender stay
// in order.
//
// While the queue is being read from disk, new messages keep arriving in memory, and some of them are on disk too. A barrier in the journal
// separates the two sources. Messages up to the barrier are read from disk, and their copies in memory are ignored. Later messages are
// stashed until the read is complete. If the stash overflows, it is dropped, and its messages are read from disk after a new barrier.
//
// Not thread-safe: an inbox belongs to one actor.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/encoding/codec.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// Decodes a message from the outbox table or the timers table. Throws decode_error if the value is malformed. The outbox table also stores
/// intents and commit decisions; these are not messages, and cause a decode_error too.
storage::stored_message decode_waiting(std::string_view stored, const type_catalog& types);

class inbox {
 public:
  explicit inbox(storage::outbox_queue where) : where_(where) {}

  enum class phase : std::uint8_t { closed, needs_barrier, reading, live };
  phase state() const noexcept { return phase_; }

  void open() noexcept { phase_ = phase::needs_barrier; }
  /// Rereads the outbox queue from the start. The actor that owns this inbox must skip the messages that it is still handling.
  void open_again() {
    read_up_to_.clear();
    open();
  }
  /// Call this when the journal barrier has passed, which means that all earlier appends are durable. Every message up to `sequence` is now
  /// in the stored outbox, or has been consumed.
  void barrier_passed(std::uint64_t sequence) noexcept {
    barrier_ = sequence;
    phase_ = phase::reading;
  }

  /// What to do with a message that arrived in memory: handle it (`now`), stash it until the read from disk is complete (`later`), or drop
  /// it because it is read from disk (`never`).
  enum class timing : std::uint8_t { now, later, never };
  timing classify(const storage::outbox_ref& ref) const noexcept {
    if (phase_ == phase::live) return ref.id.sequence > barrier_ ? timing::now : timing::never;
    if (phase_ == phase::closed || overflowed_) return timing::never;
    return phase_ == phase::reading && ref.id.sequence <= barrier_ ? timing::never : timing::later;
  }
  /// Call this when the owning actor has dropped its stash of new messages because the stash was full. The dropped messages will be read
  /// from disk later.
  void overflow() noexcept { overflowed_ = true; }
  /// Whether a stashed message was also read from disk, and is therefore a duplicate. Call this after the read is complete.
  bool was_read(const storage::outbox_ref& ref) const noexcept { return ref.id.sequence <= barrier_; }

  /// Reads the next messages from disk. An empty result means that the read is complete. The inbox then takes new messages from memory
  /// (`live`), unless the stash has overflowed and another read is needed (`needs_barrier`).
  std::vector<storage::stored_message> read(const storage::snapshot& s, const type_catalog& types, std::size_t limit);

 private:
  storage::outbox_queue where_;
  phase phase_ = phase::closed;
  std::uint64_t barrier_ = 0;
  std::string read_up_to_;  // the key of the last message that read() returned
  bool overflowed_ = false;
};

}  // namespace crema::actors
