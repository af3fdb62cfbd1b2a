// Carries out the verdicts that have not reached their holds when the journals end. After a restore into other shards, no asker's shard is
// left to send them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "storage/layout/record.hpp"

namespace crema::storage {

class verdicts_in_transit {
 public:
  /// The records of all shards, in the order of their events.
  void take(const journal_record& r, shard_id shard);
  /// Gives the records that the partners' shards would have written. A step whose asker has recorded nothing stays, to be undone.
  void finish(const std::function<void(journal_record, shard_id)>& give);

 private:
  struct open_hold {
    outbox_ref where;
    hold step;
    std::optional<bool> discards{};
  };
  void replace_named_timers(journal_record& r, shard_id shard) const;

  std::map<std::pair<std::uint64_t, shard_id>, open_hold> holds_;           // by sequence
  std::map<std::pair<shard_id, message_id>, stored_message> named_timers_;  // that have not ended
  std::uint64_t end_ = 1;
  timestamp last_time_;
};

}  // namespace crema::storage
