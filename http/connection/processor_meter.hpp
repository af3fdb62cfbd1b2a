#pragma once

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <utility>

#include "http/connection/payer.hpp"

namespace crema::http {

/// Measures this thread's processor time during a scope, and charges it to the quota of the client `who`. The meter does nothing if `who`
/// is empty at the start, or if another meter is already running on this thread.
///
/// `who` is a reference, and is read again at the end of the scope. So a client that has meanwhile authenticated as staff, who have no
/// quota, is charged nothing.
class processor_meter {
 public:
  /// Selects the clock.
  /// - brief: work on an I/O thread. It never waits, so elapsed time is a good estimate, and reading that clock needs no system call.
  /// - lengthy: work on a background thread, measured by the thread's CPU clock.
  /// - remote: another node does the work while this thread waits, so elapsed time is the estimate.
  enum class work : std::uint8_t { brief, lengthy, remote };

  explicit processor_meter(const payer& who, work kind = work::brief)
      : who_(who), kind_(kind), measures_(who && !std::exchange(is_running_, true)), start_ms_(measures_ ? used_ms() : 0) {}
  processor_meter(const processor_meter&) = delete;
  processor_meter& operator=(const processor_meter&) = delete;
  ~processor_meter() {
    if (!measures_) return;
    is_running_ = false;
    constexpr double brief_ms_max = 2;     // if brief work took longer, the thread was probably preempted
    constexpr double remote_ms_max = 100;  // if remote work took longer, the other node was probably unavailable
    const auto ms = used_ms() - start_ms_;
    who_.charge(kind_ == work::lengthy ? ms : std::min(ms, kind_ == work::brief ? brief_ms_max : remote_ms_max));
  }

 private:
  double used_ms() const noexcept {
    timespec t{};
    clock_gettime(kind_ == work::lengthy ? CLOCK_THREAD_CPUTIME_ID : CLOCK_MONOTONIC, &t);
    return static_cast<double>(t.tv_sec) * 1e3 + static_cast<double>(t.tv_nsec) / 1e6;
  }

  static inline thread_local bool is_running_ = false;
  const payer& who_;
  const work kind_;
  const bool measures_;
  const double start_ms_;
};

}  // namespace crema::http
