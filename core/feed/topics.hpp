// Topics, the assignment of events to partitions, and the index from partition offsets to the journal.
//
// FROZEN: readers keep offsets, so an event must stay in its partition for ever.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/ports/feed_source.hpp"
#include "core/queries/feed_offsets.hpp"

namespace crema::feed {

/// The events of one partition, among those of its shard.
struct selection {
  std::optional<std::uint16_t> context;  ///< nothing: all
  std::uint32_t part = 0, parts = 1;     ///< `parts` is a power of two

  bool has(std::uint16_t of_context, std::uint32_t bucket) const noexcept {
    return (bucket & (parts - 1)) == part && (!context || *context == of_context);
  }
};

struct topic {
  std::string name;
  std::string key;  ///< under which offsets are stored. A renamed context keeps it, and an alias with another meaning does not
  std::size_t system = 0;
  const system_declaration* declared = nullptr;
  std::optional<std::uint16_t> context;
  std::uint32_t shards = 1;
  std::uint32_t parts = default_parts;  ///< partitions in each shard; 1: one partition for all shards

  bool is_alias() const noexcept { return key.find('=') != std::string::npos; }
  std::uint32_t partitions() const noexcept { return count_partitions(parts, shards); }
  bool is_merged() const noexcept { return parts == 1 && shards > 1; }
  bool has(std::int64_t partition) const noexcept { return partition >= 0 && partition < partitions(); }
  /// The shards that have the events of a partition.
  shard_range shards_of(std::uint32_t partition) const noexcept {
    if (!is_merged()) return {partition / parts, 1};
    return context ? declared->contexts[*context].microservice.shards(shards) : shard_range{0, shards};
  }
  /// The shard whose leader serves the partition.
  std::uint32_t shard_of(std::uint32_t partition) const noexcept { return shards_of(partition).first; }
  selection select(std::uint32_t partition) const noexcept { return {context, partition % parts, parts}; }
};

/// Immutable once made.
class topic_list {
 public:
  struct of_system {
    const system_declaration* declared = nullptr;
    std::uint32_t shards = 1;
  };
  /// Throws std::invalid_argument for a wrong alias, with the setting's name.
  topic_list(const std::vector<of_system>& systems, const std::vector<std::string>& aliases);

  const std::vector<topic>& all() const noexcept { return all_; }
  /// nullptr: there is none.
  const topic* find(std::string_view name) const noexcept;

 private:
  void add_alias(const std::string& alias);

  std::vector<topic> all_;
};

struct partition_event {
  std::uint64_t offset = 0;     ///< in its partition
  stored_event stored;          ///< with its offset in /events
  std::uint64_t causation = 0;  ///< the offset in /events of the record that caused it; 0: a request did
};

struct partition_read {
  selection of;
  std::uint64_t next = 0;  ///< the first offset that is wanted; moves on with each event that is taken
  /// False: this was the last one for which there is room.
  std::function<bool(const partition_event&)> take;
};

/// Finds the n-th event of a partition in the journal of one shard, without a second copy of any event on disk.
///
/// An event's offset is the number of earlier events in its partition. So it depends only on the journal, and is the same on every node. A
/// checkpoint stores these counts for one journal position. A read counts forward from the last checkpoint before its offset.
///
/// After an offset_jump, an event's offset differs from its rank, which is that number. An offset that a jump has passed over stands for
/// the first event after the jump.
///
/// Not thread-safe. Exceptions from the source propagate, and leave the index consistent.
class shard_index {
 public:
  static constexpr std::uint32_t default_stride = 8192;

  /// `stride`: records between two stored checkpoints. `spacing`: between the sequences of two events of one record. If it is above 1, as
  /// in a merged_source, the next record may begin between them.
  shard_index(feed_source& source, std::vector<stored_id> contexts, std::uint32_t shard, std::uint32_t shards,
              std::uint32_t stride = default_stride, std::uint32_t spacing = 1);

  /// Forgets all counts if they are of another history of the shard, and returns true then.
  bool follow(std::string_view history);
  /// Counts new records, a few strides at the most, and stores checkpoints where this node leads. True: all are counted.
  bool count();
  /// The first sequence that is not counted.
  std::uint64_t counted() const noexcept { return head_.sequence; }
  /// See feed_source::revision(). It also changes with the history.
  std::uint64_t revision() const { return source_.revision() ^ std::hash<std::string>()(history_); }
  /// The offset after that of the last event.
  std::uint64_t end_of(const selection& s) const noexcept;
  /// How many events have this offset or a later one.
  std::uint64_t events_from(const selection& s, std::uint64_t offset) const noexcept;
  /// Whether only events that are not counted can have led a reader to this offset.
  bool is_beyond(const selection& s, std::uint64_t offset) const noexcept { return rank_at(s, offset) > head_.rank_of(s); }

  /// Gives counted events to the reads, which share passes over the journal. At least one read that is not at its end gets an event, and
  /// the first in the list goes first. The events of one read have consecutive offsets. False: one of them had no more room, which ends
  /// them all.
  bool read(std::span<partition_read> reads);

  struct timed_offset {
    std::uint64_t offset = 0;
    timestamp at;
  };
  /// The first event that is not older than `at`.
  std::optional<timed_offset> find_time(const selection& s, timestamp at) const;

 private:
  struct checkpoint {
    std::uint64_t sequence = 0;         // all before it is counted
    std::int64_t newest_ms = 0;         // of the records since the stored checkpoint before it
    std::vector<std::uint64_t> counts;  // by context and bucket

    std::uint64_t rank_of(const selection& s) const noexcept;  // of the next event
  };
  struct counted_jump {
    checkpoint at;
    std::uint64_t offset = 0;
  };
  struct ranked_read {
    partition_read& read;
    std::uint64_t next, end;  // ranks, with no jump between them
  };
  std::uint64_t rank_at(const selection& s, std::uint64_t offset) const noexcept;
  std::uint64_t offset_at(const selection& s, std::uint64_t rank) const noexcept;
  void reach_jumps(std::uint64_t sequence);
  void pass(checkpoint& at, const record_head& r) const;
  void load();
  void store();
  void begin_tail();
  void scan_events(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const;
  void remember(const checkpoint& at);
  const checkpoint& start_of(const ranked_read& r) const;
  bool read_from(checkpoint at, std::span<ranked_read> reads);
  bool deliver(const record_head& r, std::uint64_t rank, ranked_read& to) const;

  feed_source& source_;
  const std::vector<stored_id> contexts_;  // by index
  const std::uint32_t shard_, shards_, stride_, spacing_;
  std::string history_;
  checkpoint head_;
  std::vector<counted_jump> jumps_;  // up to head_
  std::deque<offset_jump> later_jumps_;
  std::vector<checkpoint> checkpoints_;  // one for each stride; the first is the beginning
  std::deque<checkpoint> recent_;        // where reads ended, as the next ones begin there; the oldest first
  std::size_t stored_ = 0;               // of checkpoints_; 0: not loaded yet
  std::uint32_t since_checkpoint_ = 0;   // records
  // The records with events from tail_from_ to head_, as they were counted: readers that keep up need no block unpacked again.
  std::vector<record_head> tail_;
  std::vector<char> tail_bytes_;  // of their events; never grows while tail_ points into it
  std::uint64_t tail_from_ = 1, revision_ = 0;
};

}  // namespace crema::feed
