// Delays and batches the notices of a busy leader.
//
// Raft notifies followers of each commit at once; nodes that watch the shard receive its metadata. Each message costs both
// ends a wake-up and a write. A large entry indicates that the next one will follow soon. So its commit notice is sent with the next entry,
// and metadata are sent less often. Small entries cause no delay. Heartbeats make up for lost notices.
//
// Pure. `now` is steady.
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

  /// Shards commit together, so each one's entry counts as large from its share on. That of a single command does not.
  explicit leader_pacing(std::size_t shards_led = 1) : large_bytes_(std::max(large_entry_bytes / shards_led, large_entry_bytes / 4)) {}

  /// An entry has reached the state. What Raft sends from now until end_round() follows from its commit.
  void applied(std::size_t entry_bytes, bool leads) { holds_ = is_busy_ = leads && entry_bytes >= large_bytes_; }
  void end_round() { holds_ = false; }

  /// Whether a Raft message may be passed to hold(). Any other message is sent at once, after the held ones.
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
  /// When to claim metadata that were refused as too early; time::max() if there are none.
  time metadata_due_at() const { return metadata_due_at_; }
  /// Nobody waits for them.
  void drop_metadata() { metadata_due_at_ = time::max(); }

 private:
  static constexpr std::size_t large_entry_bytes = 8U << 10U, notice_bytes_max = 128;
  static constexpr std::chrono::milliseconds notices_wait_max{5}, metadata_interval{20}, busy_metadata_interval{80};

  std::size_t large_bytes_;
  bool is_busy_ = false;  // this one leads, and its last entry was large
  bool holds_ = false;    // and was committed in this round
  std::vector<notice> held_;
  time due_at_, metadata_sent_at_, metadata_due_at_ = time::max();
  std::uint64_t metadata_sent_for_ = 0;
};

}  // namespace crema::cluster
