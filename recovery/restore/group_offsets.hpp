// Translates the offsets of consumer groups for `restore`.
//
// An offset counts the events of one partition. A restore leaves events out, or moves them to other partitions. In each new partition, a
// group resumes at the first event that it has not read. So it misses none, but it rereads those that follow an unread one.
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

namespace crema::storage {

class group_offsets {
 public:
  /// `first_shard`: of the data that are restored.
  group_offsets(const snapshot& first_shard, const system_declaration& system, shard_change shards);

  /// Each shard of those data, in order, before any record. `end`: the first of its sequences that is not kept.
  void add_shard(const snapshot& old, std::uint64_t end);
  /// Each record that is kept, in order: as it was stored, and then, before the next one, as it is stored now.
  void take_old(const journal_record& r, shard_id in);
  void take_new(const journal_record& r, shard_id in);

  void write(transaction& first_shard) const;
  /// What could not be kept, as restore_report::not_kept has it.
  std::vector<std::string> not_kept() const;

 private:
  struct new_partition {
    std::uint64_t offset = 0;
    bool has_unread = false;
  };
  // One group in one topic.
  struct reader {
    std::string group, topic;
    const context_declaration* context = nullptr;  // nullptr: all
    std::uint32_t parts = feed::default_parts;
    std::vector<std::optional<feed::committed_offset>> committed = {};  // by old partition …
    std::vector<std::uint64_t> passed = {};                             // … and the offset of its next event
    std::vector<new_partition> now = {};
    // The events read of each record that is between take_old() and take_new(), by context, number and version.
    std::map<std::tuple<std::uint16_t, std::uint64_t, std::uint64_t>, std::uint64_t> read_in_record = {};
    std::uint64_t read_again = 0;  // events
    // Of a single partition, by offsets in /events. From the earliest end of its shards on, the data may lack events that the group has
    // counted. Its offset then does not tell which of the remaining events it has read.
    std::vector<feed::offset_jump> merged_jumps = {};
    std::uint64_t complete_before = std::numeric_limits<std::uint64_t>::max();

    bool reads(const journal_record& r) const noexcept {
      return !r.events.empty() && (context == nullptr || context->index == r.subject.context);
    }
    std::size_t partition_of(const journal_record& r, shard_position in) const noexcept;
  };

  void add_group(const std::string& group, const feed::offset_map& offsets, const system_declaration& system);
  bool keeps_metadata(const reader& r, std::size_t partition) const;

  const shard_change shards_;
  std::vector<std::vector<feed::offset_jump>> jumps_;  // by old shard
  std::vector<reader> readers_;
  std::vector<std::string> unknown_topics_;  // as not_kept() says it
};

}  // namespace crema::storage
