// A shard that has lost its latest records reuses their sequence numbers. So it begins a new history (ADR 89). The caller commits.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <crema/time.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// Whether the data are a backup on which no node has run yet. The original may have advanced since.
bool is_backup(const snapshot& s);

/// Starts a history with the random `id`. Keeps the same event feed notes as a restore does, so consumer group members rejoin and resume at
/// their committed offsets, not at those in their memory. Does nothing to data without a history, which get one at their first start. For
/// external services this counts as a restore at `now`, which all shards must share; 0 means the next start.
void begin_history(transaction& tx, std::uint64_t id, timestamp now = {});

/// Likewise for a shard that may have lost records while others have kept theirs. At its next start, it asks them what they know of these.
void begin_recovery(transaction& tx, std::uint64_t id, timestamp now);

/// The histories from which these data descend, oldest first.
std::vector<std::uint64_t> read_ancestors(const snapshot& s);
/// Adds histories that these data replace, although they do not descend from them. A backup of such a history then counts as older.
void add_ancestors(transaction& tx, const std::vector<std::uint64_t>& replaced);
/// For data that are replayed from `source`. It commits.
void inherit_ancestors(store& restored, const snapshot& source);

/// The histories in which the records of a shard were written. A notification's id names that of its record, so it stays the same.
class history_list {
 public:
  /// Throws storage_error (format) where the data name no history.
  explicit history_list(const store& s);

  /// 16 hexadecimal digits. `sequence` may also be of a record that is written later.
  const std::string& of(std::uint64_t sequence) const { return by_end_.upper_bound(sequence)->second; }

 private:
  std::map<std::uint64_t, std::string> by_end_;  // the first sequence that is not of it
};

}  // namespace crema::storage
