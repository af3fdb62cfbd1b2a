// A shard's replica on one node: applies the decisions of consensus to the log and state on disk.
//
//   entries ──▶ log, one sync ──▶ acknowledged ──▶ committed by a majority ──▶ state
//
// The log may have uncommitted entries; the state has only committed ones. Each entry is a write set, so applying it needs no domain logic.
// A replica that is too far behind for any log receives a copy of the state.
//
// If a shard has only one member, that member is its own majority. So it applies its whole log when it opens, and elects itself at once.
// When it closes, it leaves a state that is complete without the log.
//
// The owner, shard_machine, calls tick() at regular intervals and receive() for each peer message. It calls advance() after each of these
// calls, and after `on_durable`. After a storage_error, the contents of the disk are unknown, so the owner must destroy the replica and
// reopen it.
//
// Not thread-safe: only one thread at a time may call it.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <crema/time.hpp>
#include "cluster/byte_layout.hpp"
#include "cluster/consensus.hpp"
#include "cluster/log_retention.hpp"
#include "cluster/open_proposals.hpp"
#include "storage/kv/logged/logged_store.hpp"

namespace crema::cluster {

// A replica's metadata, stored with the shard's data. FROZEN: docs/internals/formats/log.md.

/// The replica's term and configuration. The row is written to the state atomically with the entry that changes it.
struct replica_row {
  std::uint64_t term = 0;  ///< the term of the last applied entry
  members configuration;
  /// The cluster id, which is the random replica id of the node that bootstrapped the cluster. It is 0 until this replica has joined.
  std::uint64_t cluster = 0;
};
void layout(auto& io, is<replica_row> auto& row) {
  io(row.term);
  for (auto* const ids :
       {&row.configuration.voters, &row.configuration.learners, &row.configuration.voters_outgoing, &row.configuration.learners_next})
    io.fixed64(*ids);
  io(row.configuration.auto_leave);
  io.fixed64(row.cluster);
}

/// The replica's id. It is stored in the state, but not replicated.
struct replica_identity {
  replica_id id = 0;
};
void layout(auto& io, is<replica_identity> auto& identity) { io.fixed64(identity.id); }

/// The encoding of a replica's term and vote. They are stored in the write-ahead log, in an entry of the kind `note`.
void layout(auto& io, is<ballot> auto& last) {
  io(last.term);
  io.fixed64(last.vote);
  io(last.committed);
}

struct outgoing {
  message what;
  /// If the message offers a snapshot: the directory with the copy of the state, which must reach the receiver before the message. It is
  /// valid until the next copy is made.
  std::filesystem::path state;
};

enum class repair_result : std::uint8_t {
  under_way,
  intact,
  no_copy,     ///< the copy is missing, or the disk has failed; another copy may succeed
  impossible,  ///< the copy has damage that this replica cannot repair from its own data
};

struct replica_dependencies {
  /// Raft's options. `id` is used only when the replica is created; an existing replica reads its id from the disk.
  consensus_options consensus;
  std::filesystem::path directory;
  /// The storage options, in which `open_copy` must be set. Without `node_log`, the replica uses a log in its own directory, which
  /// advance() syncs.
  storage::logged_options storage;
  /// Opens the state store in a directory, or creates it.
  std::function<std::shared_ptr<storage::store>(const std::filesystem::path&)> open_state;
  /// Verifies another replica's copy, and replaces its damaged entries by entries from `own`; see storage::repair_copy().
  std::function<void(const std::filesystem::path& copy, const storage::store& own, const std::stop_token&)> repair_copy;
  /// Whether a copy of the state for a follower is made on a separate thread. If false, the call that needs the copy makes it.
  bool copy_in_background = true;
  storage::commit_order* order = nullptr;  ///< receives the commits of write transactions on state()
  /// When the process started. make_replica() records it as the time of the restore if the data are a backup. make_successor() derives the
  /// new term and index from it.
  timestamp started_at{};
  std::function<void(outgoing)> send;
  std::function<void(const read_state&)> on_read;  ///< receives the results of consensus::read_index()
  storage::waker on_durable = [] {};               ///< called when the sync that awaits_disk() was waiting for has finished
  /// Called just before the committed entry with this index is applied, and thus before any reader can see it.
  std::function<void(std::uint64_t index)> on_applying = [](std::uint64_t) {};
  /// Called right after these changes were applied to the state, before any later entry is applied.
  std::function<void(std::string_view changes)> on_applied = [](std::string_view) {};
  /// Any thread that finds damage in the state sets this. It is cleared when the state is replaced.
  std::shared_ptr<std::atomic<bool>> is_damaged = std::make_shared<std::atomic<bool>>(false);
};

/// Initializes a replica. The directory must be empty, or hold a replica that is waiting to join, or hold data that need no log, such as
/// restored data. `configuration` is empty for a joining replica, and otherwise must be the same on all initial members. `first_changes` is
/// the initial write set of the state. Throws storage_error.
void make_replica(const replica_dependencies& parts, const members& configuration, std::string_view first_changes = {});

/// Turns a cleanly closed copy of a replica's state into the only member of the same cluster, to replace replicas that were all lost. The
/// new term and index are derived from `parts.started_at`, and are higher than any that the lost replicas can have reached. So nodes that
/// knew the lost replicas accept the new replica. Throws storage_error.
void make_successor(const replica_dependencies& parts);
/// Turns an empty replica that is waiting to join into the only member of `cluster`, whose data are all lost. The term and the index are
/// chosen as in make_successor(). `first` writes the initial state.
void make_empty_successor(const replica_dependencies& parts, std::uint64_t cluster,
                          const std::function<void(storage::write_transaction&)>& first);

/// Reads the replica's row, or returns nullopt if the state does not belong to a replica.
std::optional<replica_row> read_replica_row(const storage::snapshot& state);

/// Whether this state belongs to a replica that has become a member of a cluster.
bool has_joined_cluster(const storage::snapshot& state);

class replica {
 public:
  /// Throws storage_error: format (there is no replica), corrupt, full, io.
  explicit replica(replica_dependencies parts);
  ~replica();
  replica(const replica&) = delete;
  replica& operator=(const replica&) = delete;

  void tick();
  /// Advances time without heartbeats or elections; see consensus::skip_ticks().
  void skip_ticks(std::uint32_t ticks, std::uint32_t silence_max);
  /// Reports that the transfer of a snapshot to the replica `to` has ended, and whether the snapshot has arrived.
  void report_snapshot(replica_id to, bool arrived);
  /// Handles a Raft message from a peer. If the message offers a snapshot, `state` is the directory with the received, durable copy, and
  /// `snapshot` is the index that the message names. If another copy has overwritten that copy, the message is dropped, and the sender
  /// offers a snapshot again. Throws storage_error if the message proves that this replica has lost data. The replica must then be removed,
  /// and rejoin as a new member.
  void receive(std::string_view message, const std::filesystem::path& state = {}, std::uint64_t snapshot = 0);
  /// Runs all pending work. Throws storage_error.
  void advance();
  /// Whether some work waits for the log's next sync. Throws storage_error.
  bool awaits_disk();
  /// Call it if the replica will never be opened again. Its state is then closed as if it had no log. Returns the replica's stream in the
  /// log, which the caller must purge.
  std::uint16_t leave_log() noexcept;

  /// Proposes a write set. advance() calls `done` with the result; if the proposal is rejected immediately, this function calls `done`
  /// itself. `decided_in` is the term in which the proposer became the leader. In a later term, the proposal is rejected, because it may be
  /// based on a stale state. A value of 0 disables this check.
  void propose(std::string_view changes, std::function<void(proposal_result)> done, std::uint64_t decided_in = 0);

  /// Direct access to Raft, for operations that need neither the log nor the state.
  consensus& raft() noexcept { return *consensus_; }
  const consensus& raft() const noexcept { return *consensus_; }
  replica_id id() const noexcept { return identity_.id; }
  /// The configuration as of the applied index.
  const members& configuration() const noexcept { return row_.configuration; }
  std::uint64_t applied() const noexcept { return applied_; }
  std::uint64_t cluster() const noexcept { return row_.cluster; }  ///< the cluster id; 0 if this replica has not joined yet
  /// Whether this replica is the only member, and no other member is being added.
  bool is_alone() const { return is_only_member(row_.configuration, id()) && last_membership_change_ <= applied_; }
  /// Whether this replica is the leader, and its state includes every change that was acknowledged before its term.
  bool is_ready_to_lead() const;
  /// Whether damage was found in the state. A damaged leader sends no snapshots, so that the damage does not spread. It makes an exception
  /// if the shard cannot commit until a follower gets a snapshot.
  bool is_damaged() const noexcept { return *parts_.is_damaged; }
  void mark_damaged() const noexcept { *parts_.is_damaged = true; }
  /// Returns the index of a copy of the state in offered_state(), if that index is at least `least`. Otherwise starts to make such a copy
  /// and returns nullopt, and the caller should ask again later. A damaged replica provides a copy only if checksums show where the damage
  /// is.
  std::optional<std::uint64_t> copy_for_repair(std::uint64_t least);
  std::filesystem::path offered_state() const { return parts_.directory / "offered"; }
  /// Moves another replica's copy to repaired_state(), verifies it, and replaces the copy's damaged entries by entries from the local
  /// state. `index` is the copy's index, which this replica must have applied. Call it again as long as it returns `under_way`. Throws
  /// storage_error.
  repair_result repair_copy(const std::filesystem::path& copy, std::uint64_t index);
  std::filesystem::path repaired_state() const { return parts_.directory / "repaired"; }
  /// Replaces the damaged state by another replica's copy. `index` is the copy's index, which this replica must have applied. The replica
  /// keeps its id, its vote and its log. `before_replacing` is called once the old state is closed. Afterwards, the caller must destroy the
  /// replica and reopen it. Returns false, and changes nothing, if the copy or the log entries after it are missing. Throws storage_error.
  bool repair(const std::filesystem::path& copy, std::uint64_t index, const std::function<void()>& before_replacing);
  /// The applied state. On a follower, advance() may install a snapshot, which invalidates the reference.
  storage::store& state() noexcept { return *store_; }
  const storage::store& state() const noexcept { return *store_; }

 private:
  struct waiting {
    std::uint64_t number = 0;
    std::vector<message> messages;
  };

  enum class copy_damage : std::uint8_t {
    none,
    located,  // checksums show which entries are damaged
    unknown,  // the state cannot be copied, or it may differ from the majority
  };
  struct copy_repair {
    std::uint64_t index = 0;
    std::atomic<repair_result> result{repair_result::under_way};
    std::jthread thread;
  };

  /// A snapshot in progress for a follower.
  struct state_copy {
    std::optional<snapshot_metadata> made;
    copy_damage damage = copy_damage::none;
    std::atomic<bool> over{false};
    std::jthread thread;
  };

  std::jthread in_background(const std::function<void(const std::stop_token&)>& task) const;
  void begin(work w);
  void send(message m);
  void apply(const entry& e);
  void apply_to_state(const entry& e);
  void install(const snapshot_offer& offer);
  std::uint64_t adopt_copy(const std::filesystem::path& copy, const storage::state_position& place) const;
  void close_state();
  void replace_state(const std::filesystem::path& copy, const storage::state_position& place);
  void fetch(std::uint64_t from);
  void copy_state(std::uint64_t least);
  bool withholds_snapshots() const;
  bool offer_copy();
  bool log_continues_from(std::uint64_t index) const;
  void pass_tick();
  bool is_copy_of(const std::filesystem::path& state, std::uint64_t index) const;

  const replica_dependencies parts_;
  storage::shared_log& log_ = *parts_.storage.node_log;
  std::shared_ptr<storage::write_ahead_log> segments_;
  storage::shared_log::ticket appended_ = 0;
  storage::state_position place_;
  std::unique_ptr<storage::replica_store> store_;
  replica_row row_;
  replica_identity identity_;
  ballot last_ballot_;
  std::uint64_t ticks_since_commit_ = 0;      // counted only while this replica leads
  std::uint64_t applied_ = 0, last_ = 0;      // the index of the last applied entry, and of the last entry in the log
  std::uint64_t last_membership_change_ = 0;  // the index of the latest membership change in the log
  open_proposals proposals_;
  std::vector<waiting> waiting_;    // work and messages that wait for the next log sync
  std::filesystem::path received_;  // the directory of the copy that came with the latest snapshot offer
  log_retention retention_{parts_.directory, parts_.consensus.election_ticks};
  std::unique_ptr<state_copy> copy_;
  std::optional<snapshot_metadata> offered_;  // describes the copy in offered_state()
  copy_damage offered_damage_ = copy_damage::none;
  std::unique_ptr<copy_repair> copy_repair_;
  std::optional<consensus> consensus_;  // always set once the constructor has finished
};

}  // namespace crema::cluster
