// Decides whether a shard is current, that is, whether it has all the records that other shards know of. A shard that is not current is
// isolated from the other shards, which are called its partners (ADR 89). Thread-safe.
//
// Every message between shards carries a header, called a stamp. The stamp says how far the sender's journal has come (its epoch history,
// see storage/tables/epoch_history.hpp). It also names the latest point of the receiver's journal that the sender knows of. With each
// commit, a shard stores how far each partner's journal is known to have come. If a partner later falls behind that point, the shard
// accepts no messages from the partner. If the shard itself lacks a point that a partner knows of, the shard stops permanently.
//
// The stamp also contains the sender's generation: an id that all shards of a system share, and that a restore replaces. Shards with
// different generations have different histories, so their knowledge of each other proves nothing. They accept no messages from each other,
// and only the shard with the lower priority stops: see generation_priority_of().
//
// This class owns the shard's endpoint in the request layer, so no message of the shard's actors can bypass the stamps.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/tables/epoch_history.hpp"

namespace crema::actors {

class partner_shards {
 public:
  /// The label of the requests that a recovery waits for. awaited_names() finds the open requests by this label.
  static constexpr std::string_view recovery_purpose = "recovery";
  /// How long is_confirmed() waits for a partner that has no known leader. This is enough time to connect to a running node.
  static constexpr std::chrono::milliseconds leader_wait_max{1500};
  /// How long is_confirmed() waits for a partner that has a leader. This is longer than any leader defers the start of its actors.
  static constexpr std::chrono::seconds answer_wait_max{15};

  /// This long after a commit, a shard tells a shard on another node how far its journal has come. That other shard acts as a witness: it
  /// can detect if the commit is later lost.
  static constexpr std::chrono::milliseconds witness_delay{1000};

  struct ports {
    request_layer& requests;
    std::function<void(const std::string& why)> on_not_current;
    /// Sends an empty message to another shard after `delay`. Its header tells that shard how far this shard's journal has come.
    std::function<void(shard_id, std::chrono::milliseconds delay)> greet;
    /// If this callback is set, the shard checks with the other shards that it has lost no records (see is_confirmed()). The callback is
    /// called on any thread when that check has finished.
    std::function<void()> on_confirmed;
  };

  /// Construct this before any of the shard's actors runs. Throws not_current() if the shard is known to have lost records.
  partner_shards(const shard_dependencies& shared, const std::vector<context_status>& contexts, ports p);

  /// The endpoint for all messages between this shard's actors and other shards. While this shard is not serving, only recovery messages
  /// pass.
  request_endpoint& network() noexcept { return network_; }
  const request_endpoint& network() const noexcept { return network_; }
  storage::epoch_history known_of(shard_id partner);
  storage::epoch_history own();
  /// The contexts that allocate ids, as returned by storage::allocating_contexts().
  const std::vector<std::uint16_t>& allocating_contexts() const noexcept { return allocating_; }
  /// The highest id that any of the allocating contexts has allocated.
  std::uint64_t highest_id() const;
  /// Adds to a commit this shard's epoch, and what it has newly learned about the other shards' journals. The journal's thread calls this
  /// for each commit.
  void add_to(storage::write_transaction& commit);

  bool serves() const noexcept { return phase_ == phase::serving; }
  bool is_recovering() const noexcept { return phase_ == phase::recovering; }
  /// Whether the shard is serving and has finished checking that it has lost no records: each other shard has sent a message, or the wait
  /// for it has timed out.
  bool is_confirmed() const noexcept;
  bool has_received_stamp(shard_id partner) const noexcept { return (stamps_received_ >> partner & 1U) != 0; }
  /// Whether the other shard's latest message had a different generation id, which means that its data are from another system or another
  /// restore. Only greetings and their replies are accepted from that shard.
  bool is_foreign(shard_id partner) const noexcept { return (foreign_ >> partner & 1U) != 0; }
  /// Lets the shard serve again. `resumed_at` is the sequence at which its journal has resumed.
  void end_recovery(std::uint64_t resumed_at);

  /// The names of the partners that a recovery waits for.
  std::vector<std::string> awaited_names() const;

 private:
  enum class phase : std::uint8_t { serving, recovering, not_current };
  struct partner {
    storage::epoch_history known;
    // The index of this shard's latest epoch that the other shard is known to have seen. Messages to that shard omit the earlier epochs.
    std::size_t knows_epoch = 0;
    bool is_stored = true, has_new_epochs = false;
    bool lacks_generation = false;  // the other shard's latest message carried no generation id
  };
  enum class stamp_status : std::uint8_t { accepted, rejected, foreign, dropped };

  std::optional<std::string> stamp_for(shard_id to, message_kind kind);
  bool admit(shard_id from, message_kind kind, std::string_view stamp);
  stamp_status read_stamp(shard_id from, std::string_view stamp);
  void update_own_epoch() REQUIRES(mutex_);
  static bool merge_epoch_history(partner& p, const storage::epoch_history& presented);
  void adopt_generation(shard_id from, std::uint64_t presented, bool is_recovering_there);
  void inform_witness();
  std::string name_of(shard_id shard) const;
  void stop_as_not_current(const std::string& cause, bool is_remembered);

  const shard_dependencies shared_;
  const std::vector<context_status>& contexts_;
  const ports ports_;
  const std::vector<std::uint16_t> allocating_;
  const std::uint64_t first_sequence_, epoch_id_, timeline_;
  const std::int64_t started_at_ms_;
  std::atomic<phase> phase_{phase::serving};
  std::atomic<std::uint64_t> stamps_received_, foreign_{0};  // bit sets, with one bit for each shard
  mutable std::atomic<bool> is_confirmed_;

  mutex mutex_;  // no callback is called while this mutex is held
  storage::epoch_history own_ GUARDED_BY(mutex_);
  std::vector<partner> partners_ GUARDED_BY(mutex_);  // by shard
  std::uint64_t generation_ GUARDED_BY(mutex_) = 0;
  bool is_epoch_stored_ GUARDED_BY(mutex_) = false;

  // Only add_to() uses these members. They need no lock, because the journal calls add_to() for one commit at a time.
  shard_id last_witness_ = 0;
  std::int64_t next_witness_at_ms_ = 0;

  // Declared last, because its callbacks use the other members.
  request_endpoint network_;
};

}  // namespace crema::actors
