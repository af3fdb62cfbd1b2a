// Maps names to timers (docs/adr/0101). One per node; thread-safe. It is built from the tables at the start.
//
// When an aggregate replaces or cancels a timer, the change may become final only with its asker's record, and the timer may fire
// meanwhile. Every record that affects a named timer is therefore appended here, under one lock. That record removes the old timer from
// whichever table holds it, and an aggregate checks here before it handles a timer.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include "actors/runtime/context_status.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/journal.hpp"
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
  /// At the start: a step that another shard may still confirm.
  void add_stored(const storage::outbox_ref& where, const storage::hold& step);

  /// Whether the record sets or cancels a named timer, or confirms a step that does. Such a record, and one that undoes such a step or
  /// consumes a named timer, has to be appended here.
  static bool affected_by(const storage::journal_record& r) noexcept;
  /// As journal::append. The record loses its cancellations and the timers that later steps have replaced, and gets `cancelled`.
  std::shared_ptr<const storage::journal_record> append(append_request request);
  /// Appends the record that turns `timer` into a message. Null also if the timer was cancelled.
  std::shared_ptr<const storage::journal_record> fire(const storage::stored_message& timer, append_request request);

  enum class verdict : std::uint8_t {
    handle,
    wait,  ///< a step that replaces or cancels it is neither confirmed nor undone yet
    drop,  ///< it is cancelled, and has left the outbox
  };
  /// Decides how to handle a timer that has fired.
  verdict classify(const storage::outbox_ref& ref);

 private:
  using name = std::tuple<std::uint16_t, std::uint64_t, std::string, std::string>;  // the aggregate, by number or key, and the timer
  struct slot {
    std::vector<storage::cancelled_timer> timers;  // one at most, unless a restore has merged two aggregates
    std::uint32_t holds = 0;                       // pending steps that set or cancel it
    std::uint64_t decided_by = 0;                  // sequence of the latest final step that set or cancelled it
  };

  static name name_of(const storage::stored_message& m);
  void release(const storage::outbox_ref& ref);
  void erase_if_empty(const name& n);

  actors::journal& journal_;
  std::vector<context_status>& contexts_;
  actors::directory& directory_;
  std::mutex mutex_;
  boost::unordered_flat_map<name, slot> slots_;
  std::map<storage::outbox_ref, std::vector<name>> held_;  // by hold
  std::map<storage::outbox_ref, name> fired_;
};

}  // namespace crema::actors
