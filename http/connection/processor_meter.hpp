#pragma once

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <utility>

#include "http/connection/payer.hpp"

namespace crema::http {

/// Measures this thread's processor time during a scope. Charges it to the value that `who` has at the end, so a client that has
/// authenticated as staff meanwhile pays nothing. Does nothing if `who` is empty at the start, or another meter is running.
class processor_meter {
 public:
  /// Work on an I/O thread is brief and never waits. So elapsed time stands for it, which takes no system call. Remote work is
  /// done by another node while this thread waits, so elapsed time stands for it, too.
  enum class work : std::uint8_t { brief, lengthy, remote };

  explicit processor_meter(const payer& who, work kind = work::brief)
      : who_(who), kind_(kind), measures_(who && !std::exchange(is_running_, true)), start_ms_(measures_ ? used_ms() : 0) {}
  processor_meter(const processor_meter&) = delete;
  processor_meter& operator=(const processor_meter&) = delete;
  ~processor_meter() {
    if (!measures_) return;
    is_running_ = false;
    constexpr double brief_ms_max = 2;     // beyond it, the thread was probably preempted
    constexpr double remote_ms_max = 100;  // beyond it, the other node was probably unavailable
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
