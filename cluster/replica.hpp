// A shard's replica on one node: applies the decisions of consensus to the log and state on disk.
//
//   entries ──▶ log, one sync ──▶ acknowledged ──▶ committed by a majority ──▶ state
//
// The log may have uncommitted entries; the state has only committed ones. Each entry is a write set, so applying it needs no domain logic.
// A replica that is too far behind for any log receives a copy of the state.
//
// A shard's only member is its own majority. So it applies its whole log when it opens, elects itself at once, and leaves a state that
// needs no log when it closes.
//
// The owner calls tick() at regular intervals, receive() for peer messages, and advance() after each and after `on_durable`. After a
// storage_error, the disk contents are unknown: destroy the replica and reopen it.
//
// Threads: one at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <crema/time.hpp>
#include "cluster/byte_layout.hpp"
#include "cluster/consensus.hpp"
#include "storage/kv/logged/logged_store.hpp"

namespace crema::cluster {

// A replica's metadata, stored with the shard's data. FROZEN: docs/formats/log.md.

/// Stored in the state, together with the entry that changed it.
struct replica_row {
  std::uint64_t term = 0;  ///< of the last entry
  members who;
  std::uint64_t cluster = 0;  ///< its id: random, of the node that began it; 0: none yet
};
void layout(auto& io, is<replica_row> auto& row) {
  io(row.term);
  for (auto* const ids : {&row.who.voters, &row.who.learners, &row.who.voters_outgoing, &row.who.learners_next}) io.fixed64(*ids);
  io(row.who.auto_leave);
  io.fixed64(row.cluster);
}

/// Stored in the state, but not replicated.
struct replica_identity {
  replica_id id = 0;
};
void layout(auto& io, is<replica_identity> auto& identity) { io.fixed64(identity.id); }

/// The note of its stream in the log.
void layout(auto& io, is<ballot> auto& last) {
  io(last.term);
  io.fixed64(last.vote);
  io(last.committed);
}

struct outgoing {
  message what;
  /// For a snapshot offer: the directory with the copy, which must reach the receiver before the message. Valid until the next copy.
  std::filesystem::path state;
};

enum class proposal_result : std::uint8_t {
  committed,
  refused,  ///< not the leader: the entry will never be committed
  unknown,  ///< leadership was lost before a majority answered: it may or may not be committed
};

enum class mend_result : std::uint8_t {
  under_way,
  intact,
  no_copy,     ///< it is not there, or the disk has failed: another copy may succeed
  impossible,  ///< it has damage for which this replica has no remedy
};

struct replica_dependencies {
  consensus_options consensus;  ///< `id` is for make_replica: later it is what the disk says
  std::filesystem::path directory;
  storage::logged_options storage;  ///< with open_copy. Without `node_log`, advance() syncs the log of the directory
  /// Opens the state store in a directory, or makes it.
  std::function<std::shared_ptr<storage::store>(const std::filesystem::path&)> open_state;
  /// As storage::mend_copy.
  std::function<void(const std::filesystem::path& copy, const storage::store& own, const std::stop_token&)> mend_copy;
  bool copy_in_background = true;          ///< a state for a follower is copied on a thread of its own; false: by the call that needs it
  storage::commit_order* order = nullptr;  ///< of transactions on state()
  timestamp started_at{};  ///< of the process: make_replica notes it in a backup as the time of its restore; see also make_successor
  std::function<void(outgoing)> send;
  std::function<void(const read_state&)> on_read;  ///< answers consensus::read_index
  storage::waker on_durable = [] {};               ///< what awaits_disk() waited for has ended
  /// The entry of this index is committed, and readers of the state are about to see it.
  std::function<void(std::uint64_t index)> on_applying = [](std::uint64_t) {};
  /// Called when the state has these changes and no later ones.
  std::function<void(std::string_view changes)> on_applied = [](std::string_view) {};
  /// Any thread that finds damage in the state sets this. It is cleared when the state is replaced.
  std::shared_ptr<std::atomic<bool>> is_damaged = std::make_shared<std::atomic<bool>>(false);
};

/// Initializes a replica. The directory is empty, or holds a replica that is waiting to join, or data that need no log, such as
/// restored data. `who`: empty for a joining replica; otherwise the same on all initial members. `first_changes`: the state's initial write
/// set. Throws storage_error.
void make_replica(const replica_dependencies& parts, const members& who, std::string_view first_changes = {});

/// Turns a cleanly closed copy of a replica's state into the only member of the same cluster. Its term and index follow from
/// `parts.started_at`, and are ahead of all that the lost replicas can have reached. So nodes that knew those accept it. Throws
/// storage_error.
void make_successor(const replica_dependencies& parts);
/// Likewise for a replica that is waiting to join `cluster`, whose data are all lost. `first` writes its state.
void make_empty_successor(const replica_dependencies& parts, std::uint64_t cluster,
                          const std::function<void(storage::transaction&)>& first);

/// Nothing: the state is not a replica's.
std::optional<replica_row> read_replica_row(const storage::snapshot& state);

/// Whether this state is of a replica that has become a member of a cluster.
bool has_joined_cluster(const storage::snapshot& state);

class replica {
 public:
  /// Throws storage_error: format (there is no replica), corrupt, full, io.
  explicit replica(replica_dependencies parts);
  ~replica();
  replica(const replica&) = delete;
  replica& operator=(const replica&) = delete;

  void tick();
  /// As consensus::skip_ticks().
  void skip_ticks(std::uint32_t ticks, std::uint32_t silence_max);
  /// The transfer of a snapshot has ended.
  void report_snapshot(replica_id to, bool arrived);
  /// `state`: the directory with the durable copy that the message offers; `snapshot`: its index from the message. If another copy has
  /// replaced it, the message is dropped and the sender offers again. Throws storage_error (corrupt) if this replica has lost data; it must
  /// then be removed, and rejoin as a new one.
  void receive(std::string_view message, const std::filesystem::path& state = {}, std::uint64_t snapshot = 0);
  /// Runs all pending work. Throws storage_error.
  void advance();
  /// Whether some work waits for the log's next sync. Throws storage_error.
  bool awaits_disk();
  /// The replica will never be opened again: its state is closed as if it had no log. Returns its stream, which the caller must purge.
  std::uint16_t leave_log() noexcept;

  /// `done` is called by advance(), or at once on refusal. `decided_in`: the term in which the proposer became leader. A later term refuses
  /// the proposal, since it may be based on stale state. 0 disables this check.
  void propose(std::string_view changes, std::function<void(proposal_result)> done, std::uint64_t decided_in = 0);

  /// For everything that needs neither log nor state.
  consensus& agreement() noexcept { return *consensus_; }
  const consensus& agreement() const noexcept { return *consensus_; }
  replica_id id() const noexcept { return identity_.id; }
  const members& who() const noexcept { return row_.who; }  ///< as of the applied index
  std::uint64_t applied() const noexcept { return applied_; }
  std::uint64_t cluster() const noexcept { return row_.cluster; }  ///< its id; 0: this replica has not joined yet
  /// It is the only member, and no other member is being added.
  bool is_alone() const { return is_only_member(row_.who, id()) && last_membership_change_ <= applied_; }
  /// This replica leads, and its state has everything that was acknowledged before its term.
  bool is_ready_to_lead() const;
  /// A damaged replica sends no snapshots, unless its shard cannot commit without one.
  bool is_damaged() const noexcept { return *parts_.is_damaged; }
  void mark_damaged() const noexcept { *parts_.is_damaged = true; }
  /// The index of a copy of the state in offered_state(), which is `least` or higher. If there is none, it begins to make one: ask again
  /// later. A damaged replica has one only if checksums show where the damage is.
  std::optional<std::uint64_t> copy_for_repair(std::uint64_t least);
  std::filesystem::path offered_state() const { return parts_.directory / "offered"; }
  /// Moves another replica's copy as of `index`, which this one has applied, to mended_state(). There it verifies the copy, and replaces
  /// its damaged entries by its own. Call it again while that is under way. Throws storage_error.
  mend_result mend(const std::filesystem::path& copy, std::uint64_t index);
  std::filesystem::path mended_state() const { return parts_.directory / "mended"; }
  /// Replaces a damaged state by another replica's copy as of `index`, which this one has applied. It keeps its id, its vote and its log.
  /// `before_replacing` is called when the old state is closed. Afterwards, destroy the replica and reopen it. Returns false, and changes
  /// nothing, if the copy or the entries after it are not there. Throws storage_error.
  bool repair(const std::filesystem::path& copy, std::uint64_t index, const std::function<void()>& before_replacing);
  /// On a replica that is not the leader, advance() invalidates the reference.
  storage::store& state() noexcept { return *store_; }
  const storage::store& state() const noexcept { return *store_; }

 private:
  struct proposal {
    std::uint64_t term = 0;
    std::function<void(proposal_result)> done;
  };
  struct waiting {
    std::uint64_t number = 0;
    std::vector<message> messages;
  };

  enum class copy_damage : std::uint8_t {
    none,
    located,  // by checksums
    unknown,  // the state cannot be copied, or it may differ from the majority
  };
  struct mending {
    std::uint64_t index = 0;
    std::atomic<mend_result> result{mend_result::under_way};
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
  // Of log entries, for the receivers of snapshots, or for this replica's repair.
  void retain_after(std::uint64_t index);
  struct retention {
    std::set<replica_id> receivers;  // of transfers in progress
    std::uint64_t busy_ticks, quiet_ticks;
  };
  void pass_tick();
  void age_retention();
  void end_retention();
  bool is_copy_of(const std::filesystem::path& state, std::uint64_t index) const;
  void end_proposals();

  const replica_dependencies parts_;
  storage::shared_log& log_ = *parts_.storage.node_log;
  std::shared_ptr<storage::write_ahead_log> segments_;
  storage::shared_log::ticket appended_ = 0;
  storage::state_position place_;
  std::unique_ptr<storage::replica_store> store_;
  replica_row row_;
  replica_identity identity_;
  ballot last_ballot_;
  std::uint64_t ticks_since_commit_ = 0;         // as leader
  std::uint64_t applied_ = 0, last_ = 0;         // of the state, and of the log
  std::uint64_t last_membership_change_ = 0;     // its index in the log
  std::map<std::uint64_t, proposal> proposals_;  // by index
  std::vector<waiting> waiting_;                 // for the next sync
  std::filesystem::path received_;               // the copy that came with the last message that offered one
  std::optional<retention> retention_;
  std::unique_ptr<state_copy> copy_;
  std::optional<snapshot_metadata> offered_;  // what is in offered_state()
  copy_damage offered_damage_ = copy_damage::none;
  std::unique_ptr<mending> mending_;
  std::optional<consensus> consensus_;  // from the end of the constructor on
};

}  // namespace crema::cluster
