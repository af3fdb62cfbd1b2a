// Decides from the answers to its liveness probes when one process must be replaced. Pure.
//
// It counts probes instead of measuring time, so a launcher that was suspended does not blame its nodes.
#pragma once

#include <chrono>
#include <cstdint>

namespace crema::launch {

class liveness_policy {
 public:
  static constexpr std::chrono::seconds period{3};  ///< also the time limit of a probe
  static constexpr std::int64_t failures_max = 5;   ///< in a row

  enum class probe : std::uint8_t {
    live,
    not_live,
    silent,   ///< the time limit has passed
    refused,  ///< the process does not listen, so it is starting or stopping
  };
  /// A process that still answers can stop gracefully.
  enum class action : std::uint8_t { none, terminate, kill };

  /// `stop_time_max`: how long a graceful stop may take.
  explicit liveness_policy(std::chrono::milliseconds stop_time_max) : refusals_max_(stop_time_max / period + 1) {}

  /// A start has no time limit before the process listens, because a restore or a verification may take hours.
  action after(probe result) {
    has_listened_ = has_listened_ || result != probe::refused;
    refusals_ = result == probe::refused && has_listened_ ? refusals_ + 1 : 0;
    failures_ = result == probe::not_live || result == probe::silent ? failures_ + 1 : 0;
    if (failures_ >= failures_max) return result == probe::silent ? action::kill : action::terminate;
    return refusals_ > refusals_max_ ? action::kill : action::none;
  }
  /// The process has answered another request.
  void note_listening() noexcept { has_listened_ = true; }

  bool has_listened() const noexcept { return has_listened_; }
  bool is_failing() const noexcept { return failures_ > 0; }
  /// The process has closed its listener.
  bool is_stopping() const noexcept { return refusals_ > 0; }

 private:
  std::int64_t refusals_max_, refusals_ = 0, failures_ = 0;
  bool has_listened_ = false;
};

}  // namespace crema::launch
