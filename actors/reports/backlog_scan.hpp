// Finds the entries of a backlog that match a filter, for its list and for its changes. Runs on the snapshot's thread.
#pragma once

#include <functional>
#include <string_view>

#include "actors/supervision/services.hpp"
#include "core/queries/backlog.hpp"

namespace crema::actors {

/// One of backlog_kinds.
std::string_view backlog_kind_of(const system_declaration& system, const storage::stored_message& m, storage::dead_letter_kind was = {});
/// The failed attempts of a message in this run of the node.
failed_attempts::entry failures_of(const services& shared, const storage::outbox_ref& ref);

/// A visitor returns whether it wants more.
class backlog_scan {
 public:
  using message_visitor = std::function<bool(stored_message_ptr)>;

  backlog_scan(const services& shared, const storage::snapshot& now, const backlog_filter& filter)
      : shared_(shared), now_(now), filter_(filter) {}

  /// Oldest first.
  void dead_letters(const std::function<bool(std::uint64_t sequence, const storage::dead_letter&)>& visit) const;
  /// Lane by lane, oldest first. If the visitor wants no more, the scan continues with the next lane.
  void messages(backlog of, const message_visitor& visit) const;
  /// Those that have not fired, earliest due time first.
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
