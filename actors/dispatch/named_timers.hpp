// Finds an aggregate's timers by their names (ADR 101). The map is built from the stored timers and the outbox when the shard starts.
// There is one instance per shard. Thread-safe.
//
// A timer may fire at the same moment at which its aggregate replaces or cancels it. To resolve that race, every record that affects a
// named timer is appended through this class, under one lock. The record removes the old timer from the timers table or, if the timer has
// already fired, from the outbox. An aggregate also calls is_cancelled() before it handles a named timer.
#pragma once

#include <array>
#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/journal/journal.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// Tells the timer service that a timer was cancelled, so that the service can drop it from memory.
struct timer_cancelled {
  std::int64_t due_ms = 0;
  storage::message_id id;
};

class named_timers {
 public:
  named_timers(actors::journal& log, std::vector<context_status>& contexts, actors::directory& directory)
      : journal_(log), contexts_(contexts), directory_(directory) {}

  /// Registers a stored named timer when the shard starts. The timer is in the timers table or, if it has already fired, in the outbox.
  void add_stored(const storage::stored_message& m);

  /// Like journal::append_all(), for records that may set, cancel or consume a named timer. The records are changed before they are
  /// appended:
  /// - If several of their messages name the same timer, only the last of these messages is kept.
  /// - A stored timer that a message replaces or cancels is added to the record's `cancelled`.
  /// - A message that only cancels a timer is then removed.
  bool append_all(std::span<append_request* const> requests);
  /// Like append_all(), for one record. Returns the record, or null if the journal rejects it.
  storage::record_ptr append(append_request request) { return append_all(std::array{&request}) ? request.record : nullptr; }
  /// Appends the record that turns `timer` into a message, and returns it. Returns null if the timer was cancelled, or if the journal
  /// rejects the record.
  std::shared_ptr<const storage::journal_record> fire(const storage::stored_message& timer, append_request request);

  /// Whether a timer was cancelled after it had fired. Its message is then no longer in the outbox, and must not be handled.
  bool is_cancelled(const storage::outbox_ref& fired);

 private:
  // The context, the aggregate's id or key, and the name of the timer.
  using name = std::tuple<std::uint16_t, std::uint64_t, std::string, std::string>;

  static name name_of(const storage::stored_message& m);
  bool concerns(const storage::journal_record& r) const;
  void note_appended(const storage::journal_record& r) REQUIRES(mutex_);

  actors::journal& journal_;
  std::vector<context_status>& contexts_;
  actors::directory& directory_;
  mutex mutex_;
  boost::unordered_flat_map<name, std::vector<storage::cancelled_timer>> timers_
      // A name normally has one timer. It can have several if a restore has merged two aggregates.
      GUARDED_BY(mutex_);
  std::map<storage::outbox_ref, name> fired_ GUARDED_BY(mutex_);
  std::atomic<bool> has_any_fired_{false};
};

}  // namespace crema::actors
