// Finds the entries of a backlog (dead letters, calls, messages and timers) that match a filter. Both the lists and the retry and drop
// operations use it. It runs on the thread that owns the snapshot.
#pragma once

#include <functional>
#include <string_view>

#include "actors/supervision/services.hpp"
#include "core/queries/backlog.hpp"

namespace crema::actors {

/// Returns the kind of a backlog entry, such as "call" or "timer". The result is one of backlog_kinds.
std::string_view backlog_kind_of(const system_declaration& system, const storage::stored_message& m, storage::dead_letter_kind was = {});
/// Returns the failed attempts of a message since the shard started on this node.
failed_attempts::entry failures_of(const services& shared, const storage::outbox_ref& ref);

/// Each function passes the matching entries to a visitor, which returns false to stop the scan.
class backlog_scan {
 public:
  using message_visitor = std::function<bool(stored_message_ptr)>;

  backlog_scan(const services& shared, const storage::snapshot& now, const backlog_filter& filter)
      : shared_(shared), now_(now), filter_(filter) {}

  /// Visits the dead letters, oldest first.
  void dead_letters(const std::function<bool(std::uint64_t sequence, const storage::dead_letter&)>& visit) const;
  /// Visits the messages of one outbox queue after another, oldest first. If the visitor returns false, the scan skips to the next outbox
  /// queue.
  void messages(backlog of, const message_visitor& visit) const;
  /// Visits the timers that have not fired, earliest due time first.
  void timers(const message_visitor& visit) const;

 private:
  bool matches_id(const storage::message_id& id) const;
  bool matches_aggregate(const storage::address& a) const;
  bool matches_message(const storage::stored_message& m, storage::dead_letter_kind was) const;
  bool matches_age(timestamp since) const;
  bool matches_waiting(const storage::stored_message& m) const;

  const services& shared_;
  const storage::snapshot& now_;
  const backlog_filter& filter_;
};

}  // namespace crema::actors
