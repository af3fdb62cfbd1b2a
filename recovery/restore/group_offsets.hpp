// Translates the committed offsets of consumer groups during a restore.
//
// An offset counts the events of one partition. A restore may leave events out, or move them to other partitions, so the old offsets would
// be wrong. In each new partition, a group resumes at the first event that it has not read. The group therefore misses no event. But events
// that it has already read may follow that event in the new partition, and the group reads those a second time.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/feed_offsets.hpp"
#include "recovery/restore/redistribution.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::recovery {

class group_offsets {
 public:
  /// `first_shard` is shard 0 of the data being restored, which stores the groups' offsets.
  group_offsets(const storage::snapshot& first_shard, const system_declaration& system, shard_change shards);

  /// Call this for each shard of the old data, in order, before any record. `end` is the shard's first sequence that is not kept.
  void add_shard(const storage::snapshot& old, std::uint64_t end);
  /// Call both functions for each record that is kept, in order: add_old_record() with the record as it was stored, and add_new_record()
  /// with the record as the restored data store it.
  void add_old_record(const storage::journal_record& r, shard_id in);
  void add_new_record(const storage::journal_record& r, shard_id in);

  void write(storage::write_transaction& first_shard) const;
  /// Describes what could not be kept, as phrases for restore_report::not_kept.
  std::vector<std::string> not_kept() const;

 private:
  struct new_partition {
    std::uint64_t offset = 0;
    bool has_unread = false;
  };
  // The position of one consumer group in one topic.
  struct reader {
    std::string group, topic;
    const context_declaration* context = nullptr;  // the topic's context; null for the topic of all contexts
    std::uint32_t parts = feed::default_parts;
    std::vector<std::optional<feed::committed_offset>> committed = {};  // the group's committed offset in each old partition
    std::vector<std::uint64_t> passed = {};                             // the offset of the next event in each old partition
    std::vector<new_partition> now = {};
    // How many events the group has read of each record that has passed add_old_record() but not yet add_new_record(). The key is the
    // record's context, aggregate id and version.
    std::map<std::tuple<std::uint16_t, std::uint64_t, std::uint64_t>, std::uint64_t> read_in_record = {};
    std::uint64_t read_again = 0;  // how many events the group will read a second time
    // The next two members are used only for a topic with one partition, which merges the events of all shards. Beyond the point where the
    // shortest shard ends, events that the consumer group has counted may be missing. So an offset beyond that point does not show which
    // events the group has read.
    std::vector<feed::offset_jump> merged_jumps = {};
    std::uint64_t complete_before = std::numeric_limits<std::uint64_t>::max();

    bool reads(const storage::journal_record& r) const noexcept {
      return !r.events.empty() && (context == nullptr || context->index == r.subject.context);
    }
    std::size_t partition_of(const storage::journal_record& r, shard_position in) const noexcept;
  };

  void add_group(const std::string& group, const feed::offset_map& offsets, const system_declaration& system);
  bool keeps_metadata(const reader& r, std::size_t partition) const;

  const shard_change shards_;
  std::vector<std::vector<feed::offset_jump>> jumps_;  // by old shard
  std::vector<reader> readers_;
  std::vector<std::string> unknown_topics_;  // phrases for not_kept(), about topics that this system does not have
};

}  // namespace crema::recovery
