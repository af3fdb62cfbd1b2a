// Consumer groups: group membership, and the coordinator of all groups.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/encoding/codec.hpp"
#include "core/feed/settings.hpp"
#include "core/feed/topics.hpp"
#include "core/ports/feed_source.hpp"

namespace crema::feed {

/// With Kafka's names and numbers.
enum class group_error : std::int16_t {
  none = 0,
  offset_metadata_too_large = 12,
  coordinator_not_available = 15,
  not_coordinator = 16,
  illegal_generation = 22,
  inconsistent_group_protocol = 23,
  invalid_group_id = 24,
  unknown_member_id = 25,
  invalid_session_timeout = 26,
  rebalance_in_progress = 27,
  group_authorization_failed = 30,
  policy_violation = 44,
  non_empty_group = 68,
  group_id_not_found = 69,
  member_id_required = 79,
  group_max_size_reached = 81,
  fenced_instance_id = 82,
};

enum class group_state : std::uint8_t { empty, preparing_rebalance, completing_rebalance, stable };
/// As Kafka writes it: "PreparingRebalance".
std::string_view name_of(group_state s) noexcept;

struct assignment {
  std::string bytes;                                              ///< as the leader sent them
  std::vector<std::pair<std::string, std::uint32_t>> partitions;  ///< decoded, for operators
};

struct member {
  std::string id;        ///< empty in a join: it has none yet
  std::string instance;  ///< group.instance.id; empty: none
  std::string client, host;
  std::int64_t session_ms = 0, rebalance_ms = 0;
  std::vector<std::pair<std::string, std::string>> protocols;  ///< name and metadata, in order of preference
  std::vector<std::string> topics;                             ///< to which it subscribes
  assignment assigned;

  /// nullptr: it does not know this protocol.
  const std::string* metadata(std::string_view protocol) const noexcept;
};

/// The identity that a member states in a request.
struct member_identity {
  std::string id, instance;
  std::int32_t generation = -1;
};

struct join_response {
  group_error error = group_error::none;
  std::string member_id;
  std::int32_t generation = -1;
  std::string protocol = {}, leader = {};
  std::vector<member> members = {};  ///< for the leader only
};

/// The memory that client data use in all groups. Growth is counted at once; shrinkage when the coordinator measures it.
struct group_memory {
  const std::size_t& bytes_max;
  std::size_t used_bytes = 0;

  /// Returns false if the limit would be exceeded. Always succeeds if the size does not grow.
  bool replace(std::size_t old_bytes, std::size_t new_bytes) noexcept;
};

/// The membership of one consumer group, by Kafka's classic protocol: all members join, the leader assigns the partitions, and each member
/// gets its assignment by a sync. That is one generation. The next begins when a member joins, leaves or times out.
///
/// A pure state machine: time is passed in, in milliseconds of a steady clock. Each reply is called exactly once, at once or by a later
/// call, and must not call the group.
class group {
 public:
  using join_reply = std::function<void(const join_response&)>;
  using sync_reply = std::function<void(group_error, const std::string& assigned)>;

  /// Both arguments must outlive the group.
  group(const feed_settings& settings, group_memory& memory) : settings_(settings), memory_(memory) {}

  /// `new_id`: for a member without an id. `confirms_id`: the client can first receive this id and then rejoin with it, so that an
  /// abandoned attempt leaves no member behind.
  void join(member who, const std::string& new_id, bool confirms_id, std::int64_t now_ms, join_reply reply);
  /// `shares`: by member id, from the leader.
  void sync(const member_identity& who, std::map<std::string, assignment> shares, std::int64_t now_ms, sync_reply reply);
  group_error heartbeat(const member_identity& who, std::int64_t now_ms);
  /// By its id, or by its instance alone.
  group_error leave(const member_identity& who, std::int64_t now_ms);
  /// A client that is no member, and says so with generation -1, may commit while the group is empty.
  group_error admit_commit(const member_identity& who, std::int64_t now_ms);
  /// Removes the members that have timed out.
  void tick(std::int64_t now_ms);
  /// Tells all waiting members that another node is now the coordinator.
  void resign();

  group_state state() const noexcept { return state_; }
  std::int32_t generation() const noexcept { return generation_; }
  const std::string& protocol() const noexcept { return protocol_; }
  /// The leader comes first. The pointers are valid until the next change.
  std::vector<const member*> members() const;
  /// The group's approximate share of group_memory.
  std::size_t bytes() const noexcept;
  /// It has no member, and expects none.
  bool is_unused() const noexcept { return members_.empty() && promised_.empty(); }

  /// Encodes a stable group, so that the next coordinator can resume it. An empty group gives "".
  std::string encode() const;
  /// Into a new group. Throws decode_error.
  void restore(std::string_view encoded, std::int64_t now_ms);

 private:
  struct session {
    member is;
    std::int64_t heard_ms = 0;
    join_reply joining = {};
    sync_reply syncing = {};

    void reject_waiting(group_error why);
  };
  session* find(std::string member::*by, const std::string& wanted);
  group_error identify(const member_identity& who);
  group_error hear(const member_identity& who, std::int64_t now_ms);
  group_error check(const member& who) const;
  void remove_if(const std::function<bool(const session&)>& goes, std::int64_t now_ms);
  void begin_rebalance(std::int64_t now_ms);
  void complete_join(std::int64_t now_ms);
  void enter(group_state next, std::int64_t now_ms);
  std::string elect_protocol() const;

  const feed_settings& settings_;
  group_memory& memory_;
  group_state state_ = group_state::empty;
  std::int32_t generation_ = 0;
  std::string protocol_;
  std::vector<session> members_;                      // the oldest first: it leads
  std::map<std::string, std::int64_t> promised_;      // issued ids and their expiry
  std::int64_t not_before_ms_ = 0, deadline_ms_ = 0;  // of this step of a rebalance
};

/// An HTTP consumer's claim on a partition, for one batch.
struct partition_claim {
  std::uint64_t number = 0;
  std::int64_t until_ms = 0;
  std::string reader;
};

struct consumer_group {
  group members;
  std::vector<offset_map> offsets;  ///< by system
  std::map<partition_key, partition_claim> partition_claims = {};
  std::map<std::string, std::uint32_t> turns = {};  ///< by topic: the partition that is claimed next
  std::int32_t stored_generation = 0;

  /// nullptr: nothing is committed.
  const committed_offset* committed(const topic& t, std::uint32_t partition) const;
  /// The committed offset, or the beginning.
  std::uint64_t next_of(const topic& t, std::uint32_t partition) const {
    const auto* const at = committed(t, partition);
    return at == nullptr ? 0 : at->offset;
  }
  bool has_committed(const topic& t) const;
  /// Whether a member subscribes to the topic, or holds a batch of it.
  bool is_reading(const topic& t) const;
  /// Nothing of it is in use, or on disk.
  bool is_unused() const;
};

/// 1 to 255 bytes without control characters: it is part of a key on disk.
bool is_group_name(std::string_view name) noexcept;

/// Manages all consumer groups of a process: members, committed offsets, and the unacknowledged batches of HTTP consumers.
///
/// The leader of the first shard is the coordinator. Offsets are stored in the first shard of their topic's system, so they are as durable
/// as its events. The in-memory state runs ahead of the disk and is reloaded in each term, so call confirm() before returning an offset to
/// a client.
///
/// Not thread-safe. The caller passes in the time. Each `done` is called once, on any thread.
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

  /// Whether this node is the coordinator. Loads the groups when it gains that role, and drops them when it loses it.
  bool is_active(std::int64_t now_ms);
  /// Creates the group if needed; a later tick removes it if it is unused. On failure, returns nullptr and sets `why`.
  consumer_group* open(const std::string& name, std::int64_t now_ms, group_error& why);
  /// nullptr: there is none.
  consumer_group* find(const std::string& name);
  const std::map<std::string, consumer_group>& all() const noexcept { return groups_; }

  /// The group must exist. Calls `done` once the offsets are durable, or with policy_violation if their metadata do not fit.
  void commit(const std::string& name, const std::vector<commit_entry>& entries, outcome done);
  /// `done` once all that is in memory now is durable, and no other node has taken over.
  void confirm(outcome done);
  /// Removes the group with its offsets in one system, or in all. Refused while it has members.
  void remove(const std::string& name, std::optional<std::size_t> system, outcome done);
  /// Stores its members if a rebalance has ended.
  void store_members(const std::string& name);
  /// Expires sessions and claims.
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
