#pragma once

#include <atomic>
#include <future>

#include "actors/execution/clock.hpp"
#include "cluster/environment.hpp"
#include "cluster/facade/node_faults.hpp"
#include "core/base/tls/certificate_expiries.hpp"

namespace crema::cluster {

/// Applies injected faults to a node's clock, log syncs and certificates. Thread-safe.
class faulty_machine final : public actors::clock {
 public:
  /// `expiries` may be null.
  faulty_machine(const actors::clock& real, environment& env, tls::certificate_expiries* expiries)
      : real_(real), env_(env), expiries_(expiries) {}

  void inject(const machine_fault& f) {
    sync_delay_ = f.sync_delay;
    hangs_until_ms_ = f.hangs_until_ms;
    clock_offset_ms_ = f.clock_offset.count();
    if (expiries_ != nullptr) expiries_->set("an injected fault", f.has_expired_certificate ? std::optional(wall().ms) : std::nullopt);
  }

  timestamp wall() const noexcept override { return {real_.wall().ms + clock_offset_ms_}; }
  std::int64_t steady_us() const noexcept override { return real_.steady_us(); }

  /// Blocks for the injected delay, or until the fault is removed.
  void delay_sync() const {
    constexpr std::chrono::milliseconds slice{10};
    // Count the slices instead of reading the clock again. When a simulation kills the node, time stands still, and the loop would never
    // end.
    for (auto now_ms = steady_ms(); now_ms < hangs_until_ms_; now_ms += slice.count()) env_.wait(never_, slice);
    for (std::chrono::milliseconds waited{0}; waited < sync_delay_.load(); waited += slice) env_.wait(never_, slice);
  }

 private:
  const actors::clock& real_;
  environment& env_;
  tls::certificate_expiries* const expiries_;
  std::atomic<std::chrono::milliseconds> sync_delay_{std::chrono::milliseconds(0)};
  std::atomic<std::int64_t> clock_offset_ms_{0}, hangs_until_ms_{0};
  std::promise<void> unfulfilled_;
  const std::shared_future<void> never_ = unfulfilled_.get_future();
};

}  // namespace crema::cluster
