// Consumer groups. `group` tracks the members of one group, and `coordinator` manages all groups and their committed offsets. Both run on
// the event feed's thread.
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

/// The names and numbers are those of Kafka's error codes.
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
/// The state's name in Kafka's protocol, such as "PreparingRebalance".
std::string_view name_of(group_state s) noexcept;

/// The partitions that the group's leader has assigned to one member.
struct assignment {
  std::string bytes;                                              ///< the encoded assignment, as the leader sent it
  std::vector<std::pair<std::string, std::uint32_t>> partitions;  ///< the decoded topics and partitions, for reports
};

struct member {
  std::string id;        ///< empty in a join request if the member has no id yet
  std::string instance;  ///< Kafka's group.instance.id, or empty
  std::string client, host;
  std::int64_t session_ms = 0, rebalance_ms = 0;
  std::vector<std::pair<std::string, std::string>> protocols;  ///< name and metadata, in order of preference
  std::vector<std::string> topics;                             ///< the topics to which the member subscribes
  assignment assigned;

  /// The member's metadata for a protocol, or nullptr if the member does not support the protocol.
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
  std::vector<member> members = {};  ///< sent only to the group's leader
};

/// Tracks how much memory the clients' data uses in all consumer groups. Growth is counted immediately. Freed memory is counted later, when
/// the coordinator recomputes the total.
struct group_memory {
  const std::size_t& bytes_max;
  std::size_t used_bytes = 0;

  /// Accounts for data that changes its size. Returns false if the limit would be exceeded. Always succeeds if the size does not grow.
  bool replace(std::size_t old_bytes, std::size_t new_bytes) noexcept;
};

/// Tracks the membership of one consumer group with Kafka's classic protocol. All members join, one member (the group's leader) assigns the
/// partitions, and each member gets its assignment with a sync request. The result is one generation. The next generation begins when a
/// member joins, leaves or times out.
///
/// This is a pure state machine: the caller passes in the time, in milliseconds of a steady clock. Each reply callback is called exactly
/// once, either immediately or during a later call. It must not call back into the group.
class group {
 public:
  using join_reply = std::function<void(const join_response&)>;
  using sync_reply = std::function<void(group_error, const std::string& assigned)>;

  /// Both arguments must outlive the group.
  group(const feed_settings& settings, group_memory& memory) : settings_(settings), memory_(memory) {}

  /// Handles a join request. A member without an id gets `new_id`. `confirms_id` says that the client supports joining in two steps: it
  /// first receives its id, and then joins again with that id. An abandoned attempt then leaves no member behind.
  void join(member requester, const std::string& new_id, bool confirms_id, std::int64_t now_ms, join_reply reply);
  /// Handles a sync request. The leader passes the assignment of each member id in `assignments`.
  void sync(const member_identity& requester, std::map<std::string, assignment> assignments, std::int64_t now_ms, sync_reply reply);
  group_error heartbeat(const member_identity& requester, std::int64_t now_ms);
  /// Removes a member, which may be identified by its id or only by its instance id.
  group_error leave(const member_identity& requester, std::int64_t now_ms);
  /// Checks whether a client may commit offsets now. A client that is not a member sends generation -1, and may commit only while the group
  /// is empty.
  group_error admit_commit(const member_identity& requester, std::int64_t now_ms);
  /// Removes the members that have timed out.
  void tick(std::int64_t now_ms);
  /// Tells all waiting members that another node is now the coordinator.
  void resign();

  group_state state() const noexcept { return state_; }
  std::int32_t generation() const noexcept { return generation_; }
  const std::string& protocol() const noexcept { return protocol_; }
  /// The members, with the leader first. The pointers are valid until the group changes.
  std::vector<const member*> members() const;
  /// The group's approximate share of group_memory.
  std::size_t bytes() const noexcept;
  /// Whether the group has no members, and has not issued an id to a client that may still join.
  bool is_unused() const noexcept { return members_.empty() && pending_ids_.empty(); }

  /// Encodes a stable group, so that the next coordinator can resume it. An empty group is encoded as an empty string.
  std::string encode() const;
  /// Loads the output of encode(). Call it only on a new group. Throws decode_error.
  void restore(std::string_view encoded, std::int64_t now_ms);

 private:
  struct session {
    member is;
    std::int64_t last_heartbeat_ms = 0;
    join_reply joining = {};
    sync_reply syncing = {};

    void reject_waiting(group_error why);
  };
  session* find(std::string member::*by, const std::string& wanted);
  group_error identify(const member_identity& requester);
  group_error record_heartbeat(const member_identity& requester, std::int64_t now_ms);
  group_error check(const member& requester) const;
  void remove_if(const std::function<bool(const session&)>& is_removed, std::int64_t now_ms);
  void begin_rebalance(std::int64_t now_ms);
  void complete_join(std::int64_t now_ms);
  void enter(group_state next, std::int64_t now_ms);
  std::string elect_protocol() const;

  const feed_settings& settings_;
  group_memory& memory_;
  group_state state_ = group_state::empty;
  std::int32_t generation_ = 0;
  std::string protocol_;
  std::vector<session> members_;                     // oldest first; the oldest member is the leader
  std::map<std::string, std::int64_t> pending_ids_;  // ids that were issued to clients that have not joined yet, with their expiry times
  // The earliest and the latest time at which the current phase of a rebalance ends.
  std::int64_t not_before_ms_ = 0, deadline_ms_ = 0;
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
  std::map<std::string, std::uint32_t> turns = {};  ///< for each topic, the partition that is tried first for the next batch
  std::int32_t stored_generation = 0;

  /// The group's committed offset for a partition, or nullptr if it has committed none.
  const committed_offset* committed(const topic& t, std::uint32_t partition) const;
  /// The offset at which the group continues: the committed offset, or 0 if there is none.
  std::uint64_t next_of(const topic& t, std::uint32_t partition) const {
    const auto* const at = committed(t, partition);
    return at == nullptr ? 0 : at->offset;
  }
  bool has_committed(const topic& t) const;
  /// Whether a member subscribes to the topic, or an HTTP consumer has claimed one of its partitions.
  bool is_reading(const topic& t) const;
  /// Whether the group has no members, no claims and no stored state, so that it can be removed from memory.
  bool is_unused() const;
};

/// Whether the name has 1 to 255 bytes and no control characters. These limits exist because the name is part of a key on disk.
bool is_group_name(std::string_view name) noexcept;

/// Manages all consumer groups of a process: members, committed offsets, and the unacknowledged batches of HTTP consumers.
///
/// The leader of the first shard is the coordinator. Offsets are stored in the first shard of their topic's system, so they are as durable
/// as its events. The in-memory state may contain changes that are not durable yet, and is reloaded from disk in each leader term. So call
/// confirm() before returning an offset to a client.
///
/// Not thread-safe. The caller passes in the time. Each `done` is called once, on any thread.
class coordinator {
 public:
  using outcome = std::function<void(group_error)>;
  struct commit_entry {
    const topic* of = nullptr;
    std::uint32_t partition = 0;
    std::optional<committed_offset> to;  ///< nullopt deletes the committed offset
  };

  /// `stores` has the first shard of each system. The stores and the settings must outlive the coordinator.
  coordinator(const feed_settings& settings, std::vector<feed_source*> stores) : settings_(settings), stores_(std::move(stores)) {}

  /// Whether this node is the coordinator. Loads the groups when it gains that role, and drops them when it loses it.
  bool is_active(std::int64_t now_ms);
  /// Creates the group if needed; a later tick removes it if it is unused. On failure, returns nullptr and sets `why`.
  consumer_group* open(const std::string& name, std::int64_t now_ms, group_error& why);
  /// Returns nullptr if there is no such group.
  consumer_group* find(const std::string& name);
  const std::map<std::string, consumer_group>& all() const noexcept { return groups_; }

  /// Commits offsets of an existing group. Calls `done` once the offsets are durable, or with policy_violation if their metadata exceeds
  /// the memory limit.
  void commit(const std::string& name, const std::vector<commit_entry>& entries, outcome done);
  /// Calls `done` once the current in-memory state is durable, and it is confirmed that this node is still the coordinator.
  void confirm(outcome done);
  /// Deletes the group's offsets in one system, or in all systems if `system` is nullopt. Rejected while the group has members.
  void remove(const std::string& name, std::optional<std::size_t> system, outcome done);
  /// Stores the group's members, if a rebalance has ended since they were last stored.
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
  // The term of each store at the time when the groups were loaded. Empty if this node is not the coordinator.
  std::vector<std::uint64_t> terms_;
  std::map<std::string, consumer_group> groups_;
};

}  // namespace crema::feed
