// Topics, the assignment of events to partitions, and the index from partition offsets to the journal.
//
// The assignment is FROZEN: consumers store offsets, so an event must stay in its partition forever.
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

/// Selects the events of one partition from all events of a shard.
struct selection {
  std::optional<std::uint16_t> context;  ///< nullopt selects all contexts
  std::uint32_t part = 0, parts = 1;     ///< `parts` is a power of two

  bool has(std::uint16_t of_context, std::uint32_t bucket) const noexcept {
    return (bucket & (parts - 1)) == part && (!context || *context == of_context);
  }
};

struct topic {
  std::string name;
  /// The name under which committed offsets are stored. It stays the same when a context is renamed. For an alias (a configured second name
  /// of a topic), the key changes when the alias is pointed to another topic, or gets another number of partitions.
  std::string key;
  std::size_t system = 0;
  const system_declaration* declared = nullptr;
  std::optional<std::uint16_t> context;
  std::uint32_t shards = 1;
  /// The number of partitions in each shard. The value 1 is special: the topic then has a single partition that merges all shards.
  std::uint32_t parts = default_parts;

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

/// The topics of all systems in a process. Immutable after construction.
class topic_list {
 public:
  struct of_system {
    const system_declaration* declared = nullptr;
    std::uint32_t shards = 1;
  };
  /// Throws std::invalid_argument for an invalid alias, and names the setting.
  topic_list(const std::vector<of_system>& systems, const std::vector<std::string>& aliases);

  const std::vector<topic>& all() const noexcept { return all_; }
  /// Returns nullptr if there is no such topic.
  const topic* find(std::string_view name) const noexcept;

 private:
  void add_alias(const std::string& alias);

  std::vector<topic> all_;
};

struct partition_event {
  std::uint64_t offset = 0;  ///< the offset in the partition
  stored_event stored;       ///< the event, with its offset in /events
  /// The offset in /events of the record that caused the event, or 0 if a request caused it.
  std::uint64_t causation = 0;
};

/// A request to read one partition, for shard_index::read().
struct partition_read {
  selection of;
  std::uint64_t next = 0;  ///< the next offset to read; advances with each delivered event
  /// Receives each event. Returns false if there is no room for another event after this one.
  std::function<bool(const partition_event&)> take;
};

/// Finds the n-th event of a partition in the journal of one shard, without a second copy of any event on disk.
///
/// An event's rank is the number of earlier events in its partition. The rank depends only on the journal, so it is the same on every node.
/// A checkpoint stores the counts of all partitions at one journal position. A read counts forward from the last checkpoint before its
/// offset.
///
/// An event's offset equals its rank, unless an offset_jump (a gap that a recovery has left in the offsets) comes before the event. An
/// offset that a jump has skipped refers to the first event after the jump.
///
/// Not thread-safe. Exceptions from the source propagate, and leave the index consistent.
class shard_index {
 public:
  static constexpr std::uint32_t default_stride = 8192;

  /// `stride` is the number of records between two stored checkpoints. `spacing` is the difference between the sequences of two consecutive
  /// events of one record. It is 1 for a single shard. For merged shards it is larger, and a record of another shard may lie between two
  /// events of one record.
  shard_index(feed_source& source, std::vector<stored_id> contexts, std::uint32_t shard, std::uint32_t shards,
              std::uint32_t stride = default_stride, std::uint32_t spacing = 1);

  /// Sets the shard's timeline, an id that changes with each restore or recovery. If the timeline has changed, discards all counts and
  /// returns true.
  bool follow(std::string_view timeline);
  /// Indexes new records by counting their events. One call handles a bounded number of records. Stores checkpoints if this node leads the
  /// shard. Returns true if all records are now counted.
  bool count();
  /// The first sequence that has not been counted yet.
  std::uint64_t counted() const noexcept { return head_.sequence; }
  /// A number that changes when an erasure has rewritten records, and when the shard is restored or recovered.
  std::uint64_t revision() const { return source_.revision() ^ std::hash<std::string>()(timeline_); }
  /// The offset that follows the partition's last counted event.
  std::uint64_t end_of(const selection& s) const noexcept;
  /// How many events have this offset or a later one.
  std::uint64_t events_from(const selection& s, std::uint64_t offset) const noexcept;
  /// Whether `offset` is beyond the end of the counted events. A consumer can have such an offset if it read events that this index has not
  /// counted.
  bool is_beyond(const selection& s, std::uint64_t offset) const noexcept { return rank_at(s, offset) > head_.rank_of(s); }

  /// Delivers events to several reads, which share passes over the journal. Earlier reads in the list are served first. If any read has
  /// events left, at least one event is delivered. The events of one read have consecutive offsets. Returns false if a read's buffer became
  /// full, which ends all reads.
  bool read(std::span<partition_read> reads);

  struct timed_offset {
    std::uint64_t offset = 0;
    timestamp at;
  };
  /// The first event that is not older than `at`.
  std::optional<timed_offset> find_time(const selection& s, timestamp at) const;

 private:
  struct checkpoint {
    std::uint64_t sequence = 0;         // all records before this sequence are counted
    std::int64_t newest_ms = 0;         // the latest time of any record since the previous stored checkpoint
    std::vector<std::uint64_t> counts;  // by context and bucket

    std::uint64_t rank_of(const selection& s) const noexcept;  // the rank of the partition's next event
  };
  struct counted_jump {
    checkpoint at;
    std::uint64_t offset = 0;
  };
  struct ranked_read {
    partition_read& read;
    std::uint64_t next, end;  // the range to read, as ranks (event counts within the partition); it contains no offset jump
  };
  std::uint64_t rank_at(const selection& s, std::uint64_t offset) const noexcept;
  std::uint64_t offset_at(const selection& s, std::uint64_t rank) const noexcept;
  void reach_jumps(std::uint64_t sequence);
  void count_record(checkpoint& at, const record_head& r) const;
  void load();
  void store();
  void begin_tail();
  void scan_events(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const;
  void remember(const checkpoint& at);
  const checkpoint& start_of(const ranked_read& r) const;
  bool read_from(checkpoint at, std::span<ranked_read> reads);
  bool deliver(const record_head& r, std::uint64_t rank, ranked_read& to) const;

  feed_source& source_;
  const std::vector<stored_id> contexts_;  // the stored id of each context, by context index
  const std::uint32_t shard_, shards_, stride_, spacing_;
  std::string timeline_;
  checkpoint head_;
  std::vector<counted_jump> jumps_;  // the jumps in the offsets (caused by recoveries) before `head_`
  std::deque<offset_jump> later_jumps_;
  std::vector<checkpoint> checkpoints_;  // one checkpoint every `stride_` records; the first is the start of the journal
  // The positions at which recent reads ended, oldest first. The next reads usually begin there.
  std::deque<checkpoint> recent_;
  std::size_t stored_ = 0;              // how many of `checkpoints_` are stored; 0 before they are loaded
  std::uint32_t since_checkpoint_ = 0;  // the number of records since the last checkpoint
  // A cache of the records with events from `tail_from_` to `head_`, filled while counting. Consumers that keep up read from this cache, so
  // no journal block has to be unpacked again.
  std::vector<record_head> tail_;
  // The encoded events of `tail_`. It never grows while `tail_` points into it.
  std::vector<char> tail_bytes_;
  std::uint64_t tail_from_ = 1, revision_ = 0;
};

}  // namespace crema::feed
