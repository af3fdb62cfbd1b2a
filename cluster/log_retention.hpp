// Keeps a replica's log entries from being trimmed, and decides when they are released. The receiver of a snapshot needs the later entries
// to catch up, and a damaged replica needs them after its own repair.
//
// Only the replica's thread uses it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>

#include "cluster/consensus.hpp"
#include "storage/kv/log/write_ahead_log.hpp"

namespace crema::cluster {

class log_retention {
 public:
  /// `directory` has the replica's state.
  log_retention(std::filesystem::path directory, std::uint64_t election_ticks)
      : directory_(std::move(directory)), election_ticks_(election_ticks) {}

  /// Retains the entries of `stream` after `index`. Call end() before the replica leaves the stream or the log.
  void retain_after(storage::write_ahead_log& log, std::uint16_t stream, std::uint64_t index);
  bool is_active() const noexcept { return active_.has_value(); }
  /// Call this for each tick while is_active(). `is_copying` is true while a copy of the state is being made.
  void age(bool is_copying, const consensus_status& status);
  void end();

  void on_transfer_begun(replica_id to);
  void on_transfer_ended(replica_id to);
  /// A follower is still catching up from the log.
  void on_fetch() noexcept;

 private:
  struct retention {
    storage::write_ahead_log* log = nullptr;
    std::uint16_t stream = 0;
    std::set<replica_id> receivers = {};  // the replicas to which a snapshot is being transferred
    std::uint64_t busy_ticks = 0, quiet_ticks = 0;
  };

  const std::filesystem::path directory_;
  const std::uint64_t election_ticks_;
  std::optional<retention> active_;
};

}  // namespace crema::cluster
