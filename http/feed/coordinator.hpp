// All consumer groups of a process: their members, their committed offsets, and what readers by HTTP have not acknowledged yet.
//
// The node that leads the first shard coordinates. Offsets are notes in that shard of their topic's system, so they are as durable as its
// events. Memory runs ahead of the disk, and is read anew with each term: so whoever tells a client an offset calls confirm() first.
//
// Of one thread; time is passed in. What is called `done` is called once, on any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "behaviors/core/feed_source.hpp"
#include "http/feed/group.hpp"
#include "http/feed/topics.hpp"

namespace crema::feed {

using partition_key = std::pair<std::string, std::uint32_t>;  ///< topic::key, and the partition

struct committed_offset {
  std::uint64_t offset = 0;  ///< the next one to read
  std::string metadata;      ///< the reader's own
};
using offset_map = std::map<partition_key, committed_offset>;

/// A partition of which a reader by HTTP has a batch.
struct lease {
  std::uint64_t number = 0;
  std::int64_t until_ms = 0;
  std::string reader;
};

struct consumer_group {
  group members;
  std::vector<offset_map> offsets;  ///< by system
  std::map<partition_key, lease> leases = {};
  std::map<std::string, std::uint32_t> turns = {};  ///< by topic: the partition that is leased next
  std::int32_t stored_generation = 0;

  /// nullptr: nothing is committed.
  const committed_offset* committed(const topic& t, std::uint32_t partition) const;
  /// The committed offset, or the beginning.
  std::uint64_t next_of(const topic& t, std::uint32_t partition) const {
    const auto* const at = committed(t, partition);
    return at == nullptr ? 0 : at->offset;
  }
  bool has_committed(const topic& t) const;
  /// A member subscribes to it, or has a batch of it.
  bool is_reading(const topic& t) const;
  /// Nothing of it is in use, or on disk.
  bool is_unused() const;
};

/// 1 to 255 bytes without control characters: it is part of a key on disk.
bool is_group_name(std::string_view name) noexcept;

class coordinator {
 public:
  using outcome = std::function<void(group_error)>;
  struct commit_entry {
    const topic* of = nullptr;
    std::uint32_t partition = 0;
    std::optional<committed_offset> to;  ///< nothing: as if it had never committed
  };

  /// `stores`: the first shard of each system. They and the settings outlive it.
  coordinator(const feed_settings& settings, std::vector<feed_source*> stores) : settings_(settings), stores_(std::move(stores)) {}

  /// Whether this node coordinates now. Reads the groups where it has just begun to, and forgets them where it has ended.
  bool is_active(std::int64_t now_ms);
  /// Makes the group where it is missing. It goes again with a tick that finds it unused. nullptr: `why` says why.
  consumer_group* open(const std::string& name, std::int64_t now_ms, group_error& why);
  /// nullptr: there is none.
  consumer_group* find(const std::string& name);
  const std::map<std::string, consumer_group>& all() const noexcept { return groups_; }

  /// Of a group that is there. `done` once they are durable, or with policy_violation where their texts have no room.
  void commit(const std::string& name, const std::vector<commit_entry>& entries, outcome done);
  /// `done` once all that is in memory now is durable, and no other node has taken over.
  void confirm(outcome done);
  /// With its offsets in one system, or in all. Refused while it has members.
  void remove(const std::string& name, std::optional<std::size_t> system, outcome done);
  /// Stores its members if a rebalance has ended.
  void store_members(const std::string& name);
  /// Ends sessions and leases whose time is over.
  void tick(std::int64_t now_ms);

 private:
  consumer_group& add(const std::string& name);
  void load(std::int64_t now_ms);
  void measure();
  void replace(const std::string& name, std::map<std::size_t, offset_map> by_system, outcome done);

  const feed_settings& settings_;
  const std::vector<feed_source*> stores_;
  group_memory memory_{settings_.groups_bytes_max};
  std::vector<std::uint64_t> terms_;  // of the stores, in which the groups were read; empty: this node does not coordinate
  std::map<std::string, consumer_group> groups_;
};

}  // namespace crema::feed
