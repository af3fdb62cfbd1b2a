// Maps names to timers (docs/adr/0101). One per node; thread-safe. It is built from the tables at the start.
//
// A timer may fire while its aggregate replaces or cancels it. Every record that affects a named timer is therefore appended here, under
// one lock. That record removes the old timer from whichever table holds it, and an aggregate checks here before it handles a timer.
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

/// To the timer service: it need not keep this timer.
struct timer_cancelled {
  std::int64_t due_ms = 0;
  storage::message_id id;
};

class named_timers {
 public:
  named_timers(actors::journal& log, std::vector<context_status>& contexts, actors::directory& directory)
      : journal_(log), contexts_(contexts), directory_(directory) {}

  /// At the start: a named timer that waits in the timers or, having fired, in the outbox.
  void add_stored(const storage::stored_message& m);

  /// As journal::append_all, for records that may set, cancel or consume a named timer. They lose their cancellations and the timers that
  /// later ones replace, and get `cancelled`.
  bool append_all(std::span<append_request* const> requests);
  /// The same for one record, which it returns. Null if the journal refuses.
  storage::record_ptr append(append_request request) { return append_all(std::array{&request}) ? request.record : nullptr; }
  /// Appends the record that turns `timer` into a message. Null also if the timer was cancelled.
  std::shared_ptr<const storage::journal_record> fire(const storage::stored_message& timer, append_request request);

  /// Whether a timer that has fired was cancelled since, and has left the outbox.
  bool is_cancelled(const storage::outbox_ref& fired);

 private:
  using name = std::tuple<std::uint16_t, std::uint64_t, std::string, std::string>;  // the aggregate, by number or key, and the timer

  static name name_of(const storage::stored_message& m);
  bool concerns(const storage::journal_record& r) const;
  void note_appended(const storage::journal_record& r) REQUIRES(mutex_);

  actors::journal& journal_;
  std::vector<context_status>& contexts_;
  actors::directory& directory_;
  mutex mutex_;
  boost::unordered_flat_map<name, std::vector<storage::cancelled_timer>> timers_
      GUARDED_BY(mutex_);  // one, unless a restore has merged two aggregates
  std::map<storage::outbox_ref, name> fired_ GUARDED_BY(mutex_);
  std::atomic<bool> has_any_fired_{false};
};

}  // namespace crema::actors
