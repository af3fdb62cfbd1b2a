// Delays and batches the commit notices and the shard metadata that a busy leader sends. raft_link and metadata_publisher use it.
//
// Raft notifies the followers of each commit at once, and nodes that watch the shard receive its metadata after each commit. Each of these
// messages costs a wake-up and a write at both ends. A large entry indicates a busy shard, in which the next entry will follow soon. So the
// commit notice of a large entry is sent together with the next entry, and metadata are sent less often. Small entries cause no delay. If a
// notice is lost, the next heartbeat carries the commit index.
//
// This class does no I/O. All times are from a steady clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace crema::cluster {

class leader_pacing {
 public:
  using time = std::chrono::steady_clock::time_point;
  struct notice {
    std::string node, message;
    friend bool operator==(const notice&, const notice&) = default;
  };

  /// An entry above a size threshold marks the shard as busy. `shards_led` is the number of shards that the node leads. The node's load is
  /// spread over these shards, which makes their entries smaller, so the threshold is divided by `shards_led`. A lower bound keeps the
  /// threshold above the size of a single command's entry.
  explicit leader_pacing(std::size_t shards_led = 1) : large_bytes_(std::max(large_entry_bytes / shards_led, large_entry_bytes / 4)) {}

  /// Call it when an entry was applied to the state. The messages that Raft sends from now until end_round() result from that entry's
  /// commit.
  void applied(std::size_t entry_bytes, bool leads) { holds_ = is_busy_ = leads && entry_bytes >= large_bytes_; }
  void end_round() { holds_ = false; }

  /// Whether a Raft message of this size may be delayed with hold(). If not, the caller must first send the delayed messages, and then this
  /// message.
  bool may_hold(std::size_t payload_bytes) const { return holds_ && payload_bytes <= notice_bytes_max; }
  void hold(notice n, time now) {
    if (held_.empty()) due_at_ = now + notices_wait_max;
    held_.push_back(std::move(n));
  }
  /// The deadline for sending the held messages; time::max() if there are none.
  time notices_due_at() const { return held_.empty() ? time::max() : due_at_; }
  std::vector<notice> take_notices() { return std::exchange(held_, {}); }

  /// Returns true if the shard metadata for index `applied` are due, and marks them as sent.
  bool claim_metadata_send(std::uint64_t applied, time now) {
    const auto due_at = metadata_sent_at_ + (is_busy_ ? busy_metadata_interval : metadata_interval);
    metadata_due_at_ = applied != metadata_sent_for_ && now < due_at ? due_at : time::max();
    if (applied == metadata_sent_for_ || now < due_at) return false;
    metadata_sent_for_ = applied;
    metadata_sent_at_ = now;
    return true;
  }
  /// When to call claim_metadata_send() again after it returned false because it was too early; time::max() if no metadata are pending.
  time metadata_due_at() const { return metadata_due_at_; }
  /// Cancels the pending metadata, because no node is watching the shard.
  void drop_metadata() { metadata_due_at_ = time::max(); }

 private:
  static constexpr std::size_t large_entry_bytes = 8U << 10U, notice_bytes_max = 128;
  static constexpr std::chrono::milliseconds notices_wait_max{5}, metadata_interval{20}, busy_metadata_interval{80};

  std::size_t large_bytes_;
  bool is_busy_ = false;  // whether this node leads, and its last entry was large
  bool holds_ = false;    // whether a large entry was committed since the last end_round(), so that commit notices are delayed
  std::vector<notice> held_;
  time due_at_, metadata_sent_at_, metadata_due_at_ = time::max();
  std::uint64_t metadata_sent_for_ = 0;
};

}  // namespace crema::cluster
