// What the replicas of a shard agree on: one log, led by one of them in each term. Raft (raft-rs) behind one port. Start here.
//
// It is a state machine without a disk, links, clock, threads or chance. Its owner tells it what happens (tick, step, propose) and then
// does what follows (take_work):
//
//   work.cast, .install, .append ──▶ log, one sync ──▶ persisted(number), and then .send_when_durable
//   work.send                    ──▶ links, at once
//   work.committed               ──▶ state, in this order; nobody ever takes them back
//
// Works are made durable in their order; the next ones may be taken while a sync is under way.
//
// A replica's name (replica_id) belongs to what is on its disk. One that has lost its disk votes for what it no longer remembers, so it
// comes back under a new name, as a new member.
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
  /// While one set of voters takes over from another, both must agree. The rest is what becomes of them then.
  std::vector<replica_id> voters_outgoing = {}, learners_next = {};
  bool auto_leave = false;

  friend bool operator==(const members&, const members&) = default;
};
inline bool has(const std::vector<replica_id>& some, replica_id id) { return std::find(some.begin(), some.end(), id) != some.end(); }
/// Also one that is about to leave.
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

/// For whom this replica voted in the latest term that it knows.
struct ballot {
  std::uint64_t term = 0;
  replica_id vote = 0;
  std::uint64_t committed = 0;  ///< the log was, up to this index at least
};

/// A state: what all entries up to `index` made.
struct state_mark {
  std::uint64_t index = 0, term = 0;  ///< of the last one
  members who;
};

/// `payload` tells the receiver how to get that state; what is in it is the owners' business.
struct snapshot_offer {
  state_mark of;
  std::string payload;
};

struct message {
  replica_id to = 0;
  std::uint64_t snapshot = 0;  ///< it offers the one of this index, and its fate is reported (report_snapshot); 0: it offers none
  std::string payload;
};

struct read_state {
  std::uint64_t read = 0;   ///< as it was asked for
  std::uint64_t index = 0;  ///< a state with the entries up to here has all that was acknowledged before the read was asked for
};

struct work {
  std::uint64_t number = 0;               ///< for persisted(); 0: nothing waits for the disk
  std::optional<ballot> cast;             ///< never later on the disk than `append`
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
};

struct consensus_options {
  replica_id id = 0;
  std::uint64_t seed = 0;  ///< random: when it stands for election follows from it
  /// A follower that has heard of no leader for this long, or up to twice as long, stands for election; a leader that has not heard of a
  /// majority for this long steps down.
  std::uint32_t election_ticks = 10;
  std::uint32_t heartbeat_ticks = 1;            ///< less than election_ticks
  std::uint64_t recent_bytes_max = 16U << 20U;  ///< of committed entries that are kept in memory, for followers a little behind
};

/// What is on the disk when a replica starts.
struct stored_replica {
  ballot last_ballot;
  /// Of a new shard: index 1, term 1 and its first voters, on all of them. Entry 1 is nowhere, so a replica that joins later is sent a
  /// state, and learns the members. Of a replica that is to join: nothing.
  state_mark state;
  std::vector<entry> entries;  ///< behind the state
};

enum class heard : std::uint8_t {
  taken,
  of_no_use,      ///< old, not for this replica, or not understood
  contradiction,  ///< the log has lost what was synced, or was written by somebody else: this replica has to go, and come back as a new one
};

class consensus {
 public:
  consensus(const consensus_options& options, const stored_replica& stored);

  void tick();
  /// Yes: others should lead. It stands for election only where nobody else has done so for some time-outs: it may have what they lack.
  void give_way(bool yes);
  heard step(std::string_view message);

  /// What there is to do; nothing: wait. Ask again after each call.
  std::optional<work> take_work();
  /// The work of this number is durable, and all before it.
  void persisted(std::uint64_t number);

  /// The index that the entry will have if it is committed in the present term. Nothing: this replica does not lead, or is handing over.
  std::optional<std::uint64_t> propose(std::string_view payload);
  /// Asks for these members, in one step. False: not now (it does not lead, or another change is under way), or they are there.
  [[nodiscard]] bool change_members(const std::vector<replica_id>& voters, const std::vector<replica_id>& learners);
  /// Asks, of a leader or a follower, from which index on a state may be read. A read_state answers, or nothing where a message was lost or
  /// the leader changed: then ask again, under the same number where any answer will do. False: no leader can tell.
  [[nodiscard]] bool read_index(std::uint64_t read);
  /// Stands for election now. The only voter leads at once.
  void campaign();
  /// Hands the lead over; without one, nothing happens.
  void transfer_to(replica_id next);

  /// Granting work.wanted_entries: as many as are at hand, from that index on. None: the log does not go back that far.
  void supply(const std::vector<entry>& entries);
  /// Granting work.wanted_snapshot, for one receiver.
  void supply(const snapshot_offer& snapshot);
  void report_unreachable(replica_id to);
  void report_snapshot(replica_id to, bool arrived);

  /// Of the entry that this index has now; 0 where the log does not reach.
  std::uint64_t term_of(std::uint64_t index) const;
  consensus_status status() const;

 private:
  std::unique_ptr<crema_raft, void (*)(crema_raft*)> raft_;
};

}  // namespace crema::cluster
