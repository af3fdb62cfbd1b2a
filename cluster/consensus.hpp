// Consensus on a shard's log: the C++ interface to Raft (raft-rs). Start here.
//
// `consensus` is a state machine that uses no disk, network, clock, threads or randomness. Its owner, `replica`, supplies inputs (tick,
// step, propose) and then executes the work that take_work() returns:
//
//   work.new_ballot, .install, .append ──▶ log, one sync ──▶ persisted(number), and then .send_when_durable
//   work.send                          ──▶ peers, at once
//   work.committed                     ──▶ state, in this order; never rolled back
//
// Work items must become durable in order. Further items may be taken while a sync is in progress.
//
// A replica_id is tied to the replica's disk. A replica that has lost its disk has forgotten its votes, so it must rejoin as a new member
// with a new id.
//
// Not thread-safe: only one thread at a time may call it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct crema_raft;

namespace crema::cluster {

/// Identifies a replica. Ids are random, and 0 means no replica.
using replica_id = std::uint64_t;

/// A Raft configuration. Voters elect the leader and count towards a majority. Learners only receive the log, until they have caught up.
struct members {
  std::vector<replica_id> voters = {}, learners = {};
  /// Set during joint consensus, when a decision needs a majority of both the old voters (`voters_outgoing`) and the new voters (`voters`).
  /// `learners_next` lists the old voters that become learners when the change is complete.
  std::vector<replica_id> voters_outgoing = {}, learners_next = {};
  bool auto_leave = false;

  friend bool operator==(const members&, const members&) = default;
};
inline bool has(const std::vector<replica_id>& some, replica_id id) { return std::find(some.begin(), some.end(), id) != some.end(); }
/// Whether this replica is the only member. Its own disk is then the majority, and no other replica can become the leader.
inline bool is_only_member(const members& configuration, replica_id id) {
  return configuration.voters.size() == 1 && configuration.voters.front() == id && configuration.learners.empty() &&
         configuration.voters_outgoing.empty();
}
/// Whether the replica is a voter or a learner. During joint consensus, the members of the old configuration count too.
inline bool is_member(const members& configuration, replica_id id) {
  return has(configuration.voters, id) || has(configuration.learners, id) || has(configuration.voters_outgoing, id) ||
         has(configuration.learners_next, id);
}

enum class entry_kind : std::uint8_t { data, members };  // FROZEN: stored in the log

struct entry {
  std::uint64_t index = 0, term = 0;  ///< the first index is 1
  entry_kind kind = entry_kind::data;
  /// The entry's data. It is empty in the entry that a new leader appends at the start of its term.
  std::string payload;
  /// The new configuration. Set only in a committed entry of kind `members`.
  std::optional<members> changed_to = {};
};

/// This replica's vote in the latest term that it knows.
struct ballot {
  std::uint64_t term = 0;
  replica_id vote = 0;
  std::uint64_t committed = 0;  ///< a lower bound of the commit index
};

/// Identifies the state after applying all entries up to `index`.
struct snapshot_metadata {
  std::uint64_t index = 0, term = 0;  ///< the index and the term of the last applied entry
  members configuration;
};

/// A snapshot that the leader offers to a follower. `payload` tells the follower how to get the state, and is opaque to Raft.
struct snapshot_offer {
  snapshot_metadata of;
  std::string payload;
};

struct message {
  replica_id to = 0;
  /// The index of the snapshot that this message offers, or 0 if it offers no snapshot. The sender must report the result of the transfer
  /// with report_snapshot().
  std::uint64_t snapshot = 0;
  std::string payload;
};

struct read_state {
  std::uint64_t read = 0;   ///< the number passed to read_index()
  std::uint64_t index = 0;  ///< the read is linearizable once this index is applied
};

/// The writes, messages and committed entries that the caller of take_work() must handle next. This corresponds to `Ready` in raft-rs.
struct work {
  /// The number to pass to persisted() once this work is durable, or 0 if nothing in this work waits for the disk.
  std::uint64_t number = 0;
  /// The term and the vote to store. They must be durable no later than the entries in `append`.
  std::optional<ballot> new_ballot;
  std::optional<snapshot_offer> install;  ///< a snapshot that replaces the state and the whole log
  /// Entries to write to the log. They replace any existing entries from the index of the first new entry onwards.
  std::vector<entry> append;
  std::vector<message> send, send_when_durable;
  std::vector<entry> committed;
  std::vector<read_state> reads;
  /// If not 0, a follower needs the log from this index onwards. Read those entries from disk, and pass them to supply().
  std::uint64_t wanted_entries = 0;
  /// If not 0, a follower needs a snapshot that includes at least this index. Make such a snapshot, and pass it to supply().
  std::uint64_t wanted_snapshot = 0;
};

enum class role : std::uint8_t { follower, candidate, leader };

struct consensus_status {
  std::uint64_t term = 0;
  replica_id leader = 0;  ///< the leader as far as this replica knows; 0 if it knows no leader
  role current_role = role::follower;
  std::uint64_t committed = 0, last = 0;  ///< the commit index, and the index of the last entry in the log
  bool is_replicated = false;             ///< whether this replica leads, and all members have its whole log
};

struct consensus_options {
  replica_id id = 0;
  std::uint64_t seed = 0;  ///< randomizes the election timeout
  /// The election timeout. A follower that receives nothing from a leader for one to two times this long starts an election. A leader that
  /// receives nothing from a majority for this long steps down.
  std::uint32_t election_ticks = 10;
  /// The interval between the leader's heartbeats. It must be less than `election_ticks`.
  std::uint32_t heartbeat_ticks = 1;
  /// How many bytes of committed entries stay in memory, so that a follower that lags a little is served without reading the disk.
  std::uint64_t recent_bytes_max = 16U << 20U;
};

/// What is on the disk when a replica starts.
struct stored_replica {
  ballot last_ballot;
  /// The position and the configuration of the applied state. A new shard starts with index 1, term 1 and the initial voters, on every
  /// replica. No log contains entry 1, so a replica that joins later must receive a snapshot, which also gives it the configuration. A
  /// joining replica starts with an empty value.
  snapshot_metadata state;
  std::vector<entry> entries;  ///< the log entries that follow `state.index`
};

/// What consensus::step() did with a message.
enum class step_result : std::uint8_t {
  accepted,
  discarded,  ///< the message is stale, is addressed to another replica, or cannot be decoded
  /// The message proves that the local log has lost synced entries, or that something else wrote to it. This replica must rejoin as a new
  /// member.
  contradiction,
};

class consensus {
 public:
  consensus(const consensus_options& options, const stored_replica& stored);

  void tick();
  /// Advances time by `ticks` without sending a heartbeat or starting an election. Raft's election timer advances too, but is capped at
  /// `silence_max`. That timer counts the ticks since the last contact with the leader or, on a leader, with a majority.
  void skip_ticks(std::uint32_t ticks, std::uint32_t silence_max);
  /// If `yes`, this replica waits longer before it starts an election, so that another replica is likely to win. It still starts an
  /// election after several timeouts, because it may have the longest log and be the only replica that can win.
  void defer_elections(bool yes);
  step_result step(std::string_view message);

  /// Returns the pending work, if any. Call it again after each input.
  std::optional<work> take_work();
  /// Reports that the work with this number, and all earlier work, is durable.
  void persisted(std::uint64_t number);

  /// Proposes an entry, and returns the index that the entry will have if it is committed in the current term. Returns nullopt if this
  /// replica is not the leader, or is transferring leadership.
  std::optional<std::uint64_t> propose(std::string_view payload);
  /// Proposes this membership as one change. Returns false if this is not the leader, another change is pending, or nothing would change.
  [[nodiscard]] bool change_members(const std::vector<replica_id>& voters, const std::vector<replica_id>& learners);
  /// Starts a ReadIndex request, on a leader or a follower. The result arrives as a read_state in later work. No result arrives if a
  /// message is lost or the leader changes, so the caller must retry. A retry may reuse the number if the result of either attempt is
  /// acceptable. Returns false if no leader can answer now.
  [[nodiscard]] bool read_index(std::uint64_t read);
  /// Starts an election now. If this replica is the only voter, it becomes the leader at once.
  void campaign();
  /// Transfers leadership. Does nothing unless this replica is the leader.
  void transfer_to(replica_id next);

  /// Gives Raft the log entries that it requested in work.wanted_entries. Pass an empty list if the log does not go back that far.
  void supply(const std::vector<entry>& entries);
  /// Gives Raft the snapshot that it requested in work.wanted_snapshot. The snapshot is offered to one follower only.
  void supply(const snapshot_offer& snapshot);
  void report_unreachable(replica_id to);
  void report_snapshot(replica_id to, bool arrived);

  /// Returns the term of the entry that the log now has at `index`, or 0 if the index is outside the log.
  std::uint64_t term_of(std::uint64_t index) const;
  /// Returns Raft's status. It is cached until the next call that may change it, because the replica reads the status very often.
  consensus_status status() const {
    if (!status_) read_status();
    return *status_;
  }

 private:
  void read_status() const;
  // Returns the Raft handle for a call that may change the status, and invalidates the cached status.
  crema_raft* changing() noexcept {
    status_.reset();
    return raft_.get();
  }

  mutable std::optional<consensus_status> status_;
  std::unique_ptr<crema_raft, void (*)(crema_raft*)> raft_;
};

}  // namespace crema::cluster
