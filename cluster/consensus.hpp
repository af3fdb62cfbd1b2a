// Consensus on a shard's log: a port over Raft (raft-rs). Start here.
//
// A state machine without disk, network, clock, threads or randomness. Its owner supplies inputs (tick, step, propose) and then executes
// the resulting work (take_work):
//
//   work.cast, .install, .append ──▶ log, one sync ──▶ persisted(number), and then .send_when_durable
//   work.send                    ──▶ peers, at once
//   work.committed               ──▶ state, in this order; never rolled back
//
// Work items must become durable in order. Further items may be taken while a sync is in progress.
//
// A replica_id is tied to the replica's disk. A replica that has lost its disk has forgotten its votes, so it must rejoin as a new member
// with a new id.
//
// Threads: one at a time.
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

using replica_id = std::uint64_t;  ///< random; 0: nobody

/// Voters decide; learners only follow, until they have caught up.
struct members {
  std::vector<replica_id> voters = {}, learners = {};
  /// Joint consensus: during a change, both the old and the new voters must agree. The other fields describe the result of the change.
  std::vector<replica_id> voters_outgoing = {}, learners_next = {};
  bool auto_leave = false;

  friend bool operator==(const members&, const members&) = default;
};
inline bool has(const std::vector<replica_id>& some, replica_id id) { return std::find(some.begin(), some.end(), id) != some.end(); }
/// Whether this replica is the only member. Its own disk is then the majority, and no other replica can become the leader.
inline bool is_only_member(const members& who, replica_id id) {
  return who.voters.size() == 1 && who.voters.front() == id && who.learners.empty() && who.voters_outgoing.empty();
}
/// Includes outgoing members.
inline bool is_member(const members& who, replica_id id) {
  return has(who.voters, id) || has(who.learners, id) || has(who.voters_outgoing, id) || has(who.learners_next, id);
}

enum class entry_kind : std::uint8_t { data, members };  // FROZEN: in the log

struct entry {
  std::uint64_t index = 0, term = 0;  ///< indexes count 1, 2, 3 …
  entry_kind kind = entry_kind::data;
  std::string payload;                     ///< empty: a leader's first one in its term
  std::optional<members> changed_to = {};  ///< by a committed one of the members' kind
};

/// This replica's vote in the latest term that it knows.
struct ballot {
  std::uint64_t term = 0;
  replica_id vote = 0;
  std::uint64_t committed = 0;  ///< a lower bound of the commit index
};

/// Identifies the state after applying all entries up to `index`.
struct snapshot_metadata {
  std::uint64_t index = 0, term = 0;  ///< of the last one
  members who;
};

/// `payload` tells the receiver how to get the state. It is opaque to consensus.
struct snapshot_offer {
  snapshot_metadata of;
  std::string payload;
};

struct message {
  replica_id to = 0;
  std::uint64_t snapshot = 0;  ///< index of the offered snapshot, which needs report_snapshot(); 0: none
  std::string payload;
};

struct read_state {
  std::uint64_t read = 0;   ///< the number passed to read_index()
  std::uint64_t index = 0;  ///< the read is linearizable once this index is applied
};

struct work {
  std::uint64_t number = 0;               ///< for persisted(); 0: nothing waits for the disk
  std::optional<ballot> cast;             ///< must be durable no later than `append`
  std::optional<snapshot_offer> install;  ///< replaces the state and the whole log
  std::vector<entry> append;              ///< replace what the log has from the first of them on
  std::vector<message> send, send_when_durable;
  std::vector<entry> committed;
  std::vector<read_state> reads;
  std::uint64_t wanted_entries = 0;   ///< a follower needs the log from here on: supply(entries)
  std::uint64_t wanted_snapshot = 0;  ///< one needs a state with at least the entries up to here: supply(snapshot)
};

enum class role : std::uint8_t { follower, candidate, leader };

struct consensus_status {
  std::uint64_t term = 0;
  replica_id leader = 0;  ///< as far as this replica knows
  role as = role::follower;
  std::uint64_t committed = 0, last = 0;  ///< indexes
  bool is_replicated = false;             ///< this is the leader, and all members have its whole log
};

struct consensus_options {
  replica_id id = 0;
  std::uint64_t seed = 0;  ///< randomizes the election timeout
  /// A follower that has heard of no leader for this long, or up to twice as long, stands for election; a leader that has not heard of a
  /// majority for this long steps down.
  std::uint32_t election_ticks = 10;
  std::uint32_t heartbeat_ticks = 1;            ///< less than election_ticks
  std::uint64_t recent_bytes_max = 16U << 20U;  ///< of committed entries that are kept in memory, for followers a little behind
};

/// What is on the disk when a replica starts.
struct stored_replica {
  ballot last_ballot;
  /// For a new shard: index 1, term 1 and the initial voters, on every replica. No log has entry 1, so a replica that joins later receives
  /// a snapshot, and with it the members. Empty for a joining replica.
  snapshot_metadata state;
  std::vector<entry> entries;  ///< behind the state
};

enum class heard : std::uint8_t {
  taken,
  discarded,      ///< old, not for this replica, or not understood
  contradiction,  ///< the log has lost synced entries, or had another writer: this replica must rejoin as a new one
};

class consensus {
 public:
  consensus(const consensus_options& options, const stored_replica& stored);

  void tick();
  /// Lets ticks pass without a heartbeat or an election. Afterwards, a follower's leader or a leader's majority counts as silent for
  /// `silence_max` ticks at most.
  void skip_ticks(std::uint32_t ticks, std::uint32_t silence_max);
  /// If true, prefers other leaders. This replica still campaigns after several timeouts without a candidate: it may have the longest log.
  void defer_elections(bool yes);
  heard step(std::string_view message);

  /// Returns the pending work, if any. Call it again after each input.
  std::optional<work> take_work();
  /// The work of this number is durable, and all before it.
  void persisted(std::uint64_t number);

  /// The index that the entry will have if it is committed in the present term. Nothing: this replica does not lead, or is handing over.
  std::optional<std::uint64_t> propose(std::string_view payload);
  /// Proposes this membership as one change. Returns false if this is not the leader, another change is pending, or nothing would change.
  [[nodiscard]] bool change_members(const std::vector<replica_id>& voters, const std::vector<replica_id>& learners);
  /// Starts a ReadIndex request, on a leader or follower. The result is a read_state. None arrives if a message is lost or the leader
  /// changes; then retry, with the same number if either reply will do. Returns false if no leader can answer.
  [[nodiscard]] bool read_index(std::uint64_t read);
  /// Stands for election now. The only voter leads at once.
  void campaign();
  /// Transfers leadership. Does nothing unless this replica is the leader.
  void transfer_to(replica_id next);

  /// Answers work.wanted_entries with the available entries from that index. Empty if the log does not go back that far.
  void supply(const std::vector<entry>& entries);
  /// Answers work.wanted_snapshot, for one receiver.
  void supply(const snapshot_offer& snapshot);
  void report_unreachable(replica_id to);
  void report_snapshot(replica_id to, bool arrived);

  /// Of the entry that this index has now; 0 where the log does not reach.
  std::uint64_t term_of(std::uint64_t index) const;
  /// Cheap while nothing changes: a step of the owner asks many times.
  consensus_status status() const {
    if (!status_) read_status();
    return *status_;
  }

 private:
  void read_status() const;
  // For a call that may change the status.
  crema_raft* changing() noexcept {
    status_.reset();
    return raft_.get();
  }

  mutable std::optional<consensus_status> status_;
  std::unique_ptr<crema_raft, void (*)(crema_raft*)> raft_;
};

}  // namespace crema::cluster
