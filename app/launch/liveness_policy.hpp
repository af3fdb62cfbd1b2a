// Decides from the results of liveness probes when a node's process must be replaced. It does no I/O; supervised_node sends the probes.
//
// The policy counts probes instead of measuring time. So if the launcher itself was suspended, it does not mistake the lost time for a
// failure of its nodes.
#pragma once

#include <chrono>
#include <cstdint>

namespace crema::launch {

class liveness_policy {
 public:
  static constexpr std::chrono::seconds period{3};  ///< the time between probes, and the time limit of each probe
  static constexpr std::int64_t failures_max = 5;   ///< the consecutive failed probes after which the process is replaced

  enum class probe : std::uint8_t {
    live,
    not_live,
    timed_out,      ///< the process did not respond within the time limit
    not_listening,  ///< the process does not listen, so it is starting or stopping
  };
  /// What to do with the process. A process that still responds is terminated, so that it can stop gracefully. A process that does not
  /// respond is killed.
  enum class action : std::uint8_t { none, terminate, kill };

  /// `stop_time_max`: how long a graceful stop may take.
  explicit liveness_policy(std::chrono::milliseconds stop_time_max) : probes_not_listening_max_(stop_time_max / period + 1) {}

  /// Records the result of a probe, and returns the action to take. There is no time limit before the process first listens, because a
  /// restore or a verification may take hours.
  action after(probe result) {
    has_listened_ = has_listened_ || result != probe::not_listening;
    probes_not_listening_ = result == probe::not_listening && has_listened_ ? probes_not_listening_ + 1 : 0;
    failures_ = result == probe::not_live || result == probe::timed_out ? failures_ + 1 : 0;
    if (failures_ >= failures_max) return result == probe::timed_out ? action::kill : action::terminate;
    return probes_not_listening_ > probes_not_listening_max_ ? action::kill : action::none;
  }
  /// Records that the process has responded to another request, such as a readiness probe.
  void note_listening() noexcept { has_listened_ = true; }

  bool has_listened() const noexcept { return has_listened_; }
  bool is_failing() const noexcept { return failures_ > 0; }
  /// Whether the process has closed its listener, which means that it is shutting down.
  bool is_stopping() const noexcept { return probes_not_listening_ > 0; }

 private:
  std::int64_t probes_not_listening_max_, probes_not_listening_ = 0, failures_ = 0;
  bool has_listened_ = false;
};

}  // namespace crema::launch
