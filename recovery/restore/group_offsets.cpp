#include "recovery/restore/group_offsets.hpp"

#include <algorithm>
#include <charconv>
#include <map>

#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/offset_jumps.hpp"

namespace crema::recovery {

namespace {

std::string offsets_prefix() { return std::string(storage::feed_notes_prefix) + group_offsets_prefix; }

// Returns the offset at which the numbering of events last resumed after a recovery, at or before `sequence`. Returns 0 if the numbering
// has never jumped.
std::uint64_t last_jump_up_to(const std::vector<feed::offset_jump>& jumps, std::uint64_t sequence) {
  std::uint64_t offset = 0;
  for (const auto& jump : jumps)
    if (jump.sequence <= sequence) offset = jump.offset;
  return offset;
}

}  // namespace

std::size_t group_offsets::reader::partition_of(const storage::journal_record& r, shard_position in) const noexcept {
  return parts == 1 ? 0 : std::size_t{in.shard} * parts + feed::bucket_of(r.subject.id, in.shards) % parts;
}

group_offsets::group_offsets(const storage::snapshot& first_shard, const system_declaration& system, shard_change shards)
    : shards_(shards) {
  const auto prefix = offsets_prefix();
  const auto at = first_shard.open(storage::table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    add_group(std::string(at->key().substr(prefix.size())), feed::decode_offsets(at->value()), system);
}

void group_offsets::add_group(const std::string& group, const feed::offset_map& offsets, const system_declaration& system) {
  std::map<std::string, std::map<std::uint32_t, feed::committed_offset>> by_topic;
  for (const auto& [key, at] : offsets) by_topic[key.first][key.second] = at;
  for (const auto& [topic, partitions] : by_topic) {
    reader r{group, topic};
    std::string_view meant = topic;
    if (const auto equals = meant.find('='), slash = meant.rfind('/'); equals < slash && slash != std::string_view::npos) {
      (void)std::from_chars(meant.data() + slash + 1, meant.data() + meant.size(), r.parts);
      meant = meant.substr(equals + 1, slash - equals - 1);
    }
    for (const auto& c : system.contexts)
      if (meant == system.name + "." + c.stored_name) r.context = &c;
    if ((r.context == nullptr && meant != system.name) || r.parts > feed::buckets ||
        partitions.rbegin()->first >= feed::count_partitions(r.parts, shards_.before)) {
      unknown_topics_.push_back(std::string("the offsets of group '")
                                    .append(group)
                                    .append("' in ")
                                    .append(topic)
                                    .append(": this system has no such topic or partition"));
      continue;
    }
    r.committed.resize(feed::count_partitions(r.parts, shards_.before));
    r.passed.resize(r.committed.size());
    r.now.resize(feed::count_partitions(r.parts, shards_.after));
    for (const auto& [partition, at] : partitions) r.committed[partition] = at;
    readers_.push_back(std::move(r));
  }
}

void group_offsets::add_shard(const storage::snapshot& old, std::uint64_t end) {
  const auto shard = static_cast<shard_id>(jumps_.size());
  const auto& jumps = jumps_.emplace_back(read_offset_jumps(old));
  for (auto& one : readers_) {
    if (one.parts != 1 || (one.context != nullptr && !is_shard_of(old, *one.context))) continue;
    one.complete_before = std::min(one.complete_before, end * shards_.before + shard);
    for (const auto& jump : jumps) feed::add_merged_jump(one.merged_jumps, jump, {shard, shards_.before});
  }
}

void group_offsets::add_old_record(const storage::journal_record& r, shard_id in) {
  const auto offset = r.sequence * shards_.before + in;
  for (auto& one : readers_) {
    if (!one.reads(r)) continue;
    const auto jumped_to = one.parts == 1 ? last_jump_up_to(one.merged_jumps, offset) : last_jump_up_to(jumps_.at(in), r.sequence);
    const auto p = one.partition_of(r, {in, shards_.before});
    const auto first = std::max(one.passed[p], jumped_to), end = one.passed[p] = first + r.events.size();
    const auto read = std::clamp<std::uint64_t>(one.committed[p] ? one.committed[p]->offset : 0, first, end) - first;
    if (offset >= one.complete_before)
      one.read_again += read;
    else if (read > 0)
      one.read_in_record[{r.subject.context, r.subject.id, r.version}] = read;
  }
}

void group_offsets::add_new_record(const storage::journal_record& r, shard_id in) {
  for (auto& one : readers_) {
    if (!one.reads(r) || r.events.empty()) continue;
    const auto found = one.read_in_record.extract({r.subject.context, r.subject.id, r.version});
    const auto read = found ? found.mapped() : 0;
    auto& p = one.now[one.partition_of(r, {in, shards_.after})];
    (p.has_unread ? one.read_again : p.offset) += read;
    p.has_unread = p.has_unread || read < r.events.size();
  }
}

// A group's metadata describe one offset in one partition, so they are kept only if that offset is unchanged.
bool group_offsets::keeps_metadata(const reader& r, std::size_t partition) const {
  return !shards_.moves() && r.committed[partition] && r.committed[partition]->offset == r.now[partition].offset;
}

// If the restore has moved events between partitions, the consumer group gets an offset in every partition. Otherwise a Kafka client might
// start at the end of a partition that has no offset, and skip events.
void group_offsets::write(storage::write_transaction& first_shard) const {
  std::map<std::string, feed::offset_map> by_group;
  for (const auto& r : readers_)
    for (std::uint32_t p = 0; p < r.now.size(); ++p)
      if (shards_.moves() || r.committed[p])
        by_group[r.group][{r.topic, p}] = {r.now[p].offset, keeps_metadata(r, p) ? r.committed[p]->metadata : std::string()};
  for (const auto& [group, offsets] : by_group)
    first_shard.put(storage::table::meta, offsets_prefix() + group, feed::encode_offsets(offsets));
}

std::vector<std::string> group_offsets::not_kept() const {
  auto all = unknown_topics_;
  for (const auto& r : readers_) {
    const auto whose = "group '" + r.group + "' in " + r.topic;
    if (r.read_again > 0)
      all.push_back("the exact position of " + whose + ": the group will read " + std::to_string(r.read_again) + " events again");
    bool loses_metadata = false;
    for (std::size_t p = 0; p < r.committed.size(); ++p)
      loses_metadata = loses_metadata || (r.committed[p] && !r.committed[p]->metadata.empty() && !keeps_metadata(r, p));
    if (loses_metadata) all.push_back("the metadata of " + whose + ", where its offsets have changed");
  }
  return all;
}

}  // namespace crema::recovery
