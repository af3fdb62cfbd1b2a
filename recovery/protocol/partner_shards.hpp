// Decides whether a shard is current, and keeps a shard that is not apart from the others (docs/adr/0089). Thread-safe.
//
// Every message between shards has a stamp: the sender's lineage, and the last point of the receiver that the sender knows. A shard stores
// what it knows of its partners with each commit. It takes nothing from a partner that lacks that point, and stops for good if it lacks a
// point of its own.
//
// The stamp also has the sender's origin. Shards with different origins are of different histories, so what one knows of the other proves
// nothing. They take nothing from each other, and only the one with the weaker claim stops: see claim_of().
//
// It owns the shard's endpoint in the request layer, so no message of the shard's actors can pass without a stamp.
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
#include "recovery/tables/lineage.hpp"

namespace crema::actors {

class partner_shards {
 public:
  /// The purpose of the requests that a recovery waits for.
  static constexpr std::string_view recovery_purpose = "recovery";
  /// How long is_confirmed() waits for a partner without a known leader: time enough to connect to a node that runs.
  static constexpr std::chrono::milliseconds leader_wait_max{1500};
  /// How long it waits for a partner that has a leader. That is longer than any leader defers the start of its actors.
  static constexpr std::chrono::seconds answer_wait_max{15};

  /// A shard greets a partner on another node this long after a commit. That partner can then notice if the commit is lost.
  static constexpr std::chrono::milliseconds witness_delay{1000};

  struct ports {
    request_layer& requests;
    std::function<void(const std::string& why)> on_not_current;
    std::function<void(shard_id, std::chrono::milliseconds delay)> greet;  ///< that partner must see this shard's stamp
    /// Set: the shard has yet to show that it is current, and this is called once it has. Any thread.
    std::function<void()> on_confirmed;
  };

  /// Before any actor runs. Throws not_current() if the shard has gone back in time.
  partner_shards(const shard_dependencies& shared, const std::vector<context_status>& contexts, ports p);

  /// For all messages between this shard's actors and those of other shards. Unless this shard serves, only those of a recovery pass.
  request_endpoint& network() noexcept { return network_; }
  const request_endpoint& network() const noexcept { return network_; }
  storage::lineage known_of(shard_id partner);
  storage::lineage own();
  /// As storage::numbering_contexts().
  const std::vector<std::uint16_t>& numbering_contexts() const noexcept { return numbering_; }
  /// The highest number that any of the numbering contexts has allocated.
  std::uint64_t highest_number() const;
  /// On the journal's thread, for each commit.
  void add_to(storage::transaction& commit);

  bool serves() const noexcept { return phase_ == phase::serving; }
  bool is_recovering() const noexcept { return phase_ == phase::recovering; }
  /// It serves, and if it awaits confirmation, each partner has been heard or has had its time.
  bool is_confirmed() const noexcept;
  bool has_heard(shard_id partner) const noexcept { return (heard_ >> partner & 1U) != 0; }
  /// Its latest stamp had another origin. Only its greetings and their replies pass.
  bool is_foreign(shard_id partner) const noexcept { return (foreign_ >> partner & 1U) != 0; }
  /// `resumed_at`: where its journal goes on.
  void end_recovery(std::uint64_t resumed_at);

  /// The names of the partners that a recovery waits for.
  std::vector<std::string> awaited_names() const;

 private:
  enum class phase : std::uint8_t { serving, recovering, not_current };
  struct partner {
    storage::lineage known;
    std::size_t knows_run = 0;  // the index of this shard's run that it has last named. Stamps begin there
    bool is_stored = true, has_new_runs = false;
    bool lacks_origin = false;  // as its latest stamp said
  };
  enum class verdict : std::uint8_t { accepted, refused, foreign, dropped };

  std::optional<std::string> stamp_for(shard_id to, message_kind kind);
  bool admit(shard_id from, message_kind kind, std::string_view stamp);
  verdict read_stamp(shard_id from, std::string_view stamp);
  void catch_up() REQUIRES(mutex_);
  static bool learn(partner& p, const storage::lineage& presented);
  void learn_origin(shard_id from, std::uint64_t presented, bool is_recovering_there);
  void inform_witness();
  std::string name_of(shard_id shard) const;
  void stop_for(const std::string& cause, bool is_remembered);

  const shard_dependencies shared_;
  const std::vector<context_status>& contexts_;
  const ports ports_;
  const std::vector<std::uint16_t> numbering_;
  const std::uint64_t first_sequence_, run_, history_;
  const std::int64_t started_at_ms_;
  std::atomic<phase> phase_{phase::serving};
  std::atomic<std::uint64_t> heard_, foreign_{0};  // a bit for each shard
  mutable std::atomic<bool> is_confirmed_;

  mutex mutex_;  // no callbacks under it
  storage::lineage own_ GUARDED_BY(mutex_);
  std::vector<partner> partners_ GUARDED_BY(mutex_);  // by shard
  std::uint64_t origin_ GUARDED_BY(mutex_) = 0;
  bool is_run_stored_ GUARDED_BY(mutex_) = false;

  // Only for add_to(), which the journal calls for one commit at a time.
  shard_id last_witness_ = 0;
  std::int64_t next_witness_at_ms_ = 0;

  request_endpoint network_;  // the last member, because its guard uses the others
};

}  // namespace crema::actors
