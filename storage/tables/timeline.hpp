// Timelines. A shard that has lost its latest records would reuse their sequences, so it begins a new timeline (ADR 89). The functions that
// take a write_transaction leave the commit to the caller.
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

/// Starts a timeline with the random `id`. Of the event feed's stored state, it keeps only what a restore keeps. Members of consumer groups
/// therefore rejoin, and resume at their committed offsets instead of the offsets in their memory.
///
/// Does nothing to data without a timeline, which get a timeline at their first start. For external services, this counts as a restore at
/// `now`. All shards must use the same `now`; 0 means the time of the next start.
void begin_timeline(write_transaction& tx, std::uint64_t id, timestamp now = {});

/// Starts a timeline for a shard that may have lost records while the other shards have kept theirs. At its next start, the shard asks the
/// other shards what they know about the lost records.
void begin_recovery(write_transaction& tx, std::uint64_t id, timestamp now);

/// The timelines from which these data descend, oldest first.
std::vector<std::uint64_t> read_ancestors(const snapshot& s);
/// Adds timelines that these data replace, although they do not descend from them. A backup of such a timeline then counts as older.
void add_ancestors(write_transaction& tx, const std::vector<std::uint64_t>& replaced);
/// Makes the timeline of `source`, and its ancestors, the ancestors of the data that are replayed from `source`. Commits the change.
void inherit_ancestors(store& restored, const snapshot& source);

/// Maps each record of a shard to the timeline in which it was written. A notification's id contains the timeline of its record, so the id
/// stays the same after a later recovery.
class timeline_list {
 public:
  /// Throws storage_error (format) if the data have no timeline.
  explicit timeline_list(const store& s);

  /// Returns the record's timeline, as 16 hexadecimal digits. `sequence` may also belong to a record that is written later.
  const std::string& of(std::uint64_t sequence) const { return by_end_.upper_bound(sequence)->second; }

 private:
  // Each timeline, keyed by the first sequence after its end.
  std::map<std::uint64_t, std::string> by_end_;
};

}  // namespace crema::storage
