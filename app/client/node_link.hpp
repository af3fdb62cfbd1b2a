#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "app/client/task_queue.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/trace.hpp"
#include "core/feed/event_feed.hpp"
#include "core/ports/system_facade.hpp"

namespace crema {

/// The connection from a client and its subscriptions to a node. The node may stop while they still exist, so they reach it only through
/// use(). Thread-safe.
class node_link {
 public:
  /// The parts of the node that a client uses. They are valid until disconnect().
  struct ports {
    system_facade& facade;
    std::function<feed::event_feed&()> feed;
    telemetry::trace_ring* traces = nullptr;
    /// The number of events that a subscription claims in one batch. It must not exceed http.pageSizeMax.
    std::uint32_t batch_size = 1000;
    std::string time_zone = "UTC";  ///< the setting node.timeZone
  };
  /// Runs the node until the predicate holds and nothing is left to do.
  using stepper = std::function<void(const std::function<bool()>& until)>;

  /// `run_until` is set only for tests in virtual time. The task queues then have no threads, and `run_until` runs their tasks.
  node_link(std::function<std::int64_t()> steady_us, stepper run_until)
      : steady_us_(std::move(steady_us)), run_until_(std::move(run_until)) {}

  void connect(ports to) {
    const lock_guard lock(mutex_);
    ports_.emplace(std::move(to));
    is_connected_ = true;
  }
  /// Disconnects from the node. Waits until all running calls of use() have returned.
  void disconnect() {
    // Clear the flag before locking. The lock prefers readers, so new calls of use() could otherwise block disconnect() forever.
    is_connected_ = false;
    const lock_guard lock(mutex_);
    ports_.reset();
  }
  /// Calls work(const ports&) and returns true, or returns false if no node is connected.
  template <class Work>
  bool use(const Work& work) const {
    if (!is_connected_) return false;
    const shared_lock lock(mutex_);
    if (ports_) work(*ports_);
    return ports_.has_value();
  }

  std::int64_t now_us() const { return steady_us_(); }
  std::int64_t now_ms() const { return steady_us_() / 1000; }
  task_queue make_queue(std::string name) const {
    return {std::move(name), [now_us = steady_us_] { return now_us() / 1000; }, !is_virtual()};
  }
  bool is_virtual() const noexcept { return run_until_ != nullptr; }
  /// In virtual time, runs the node until `done` returns true and no work is left. Does nothing in real time.
  void run_until(const std::function<bool()>& done = [] { return true; }) const {
    if (is_virtual()) run_until_(done);
  }

 private:
  const std::function<std::int64_t()> steady_us_;
  const stepper run_until_;
  mutable shared_mutex mutex_;
  std::optional<ports> ports_ GUARDED_BY(mutex_);
  std::atomic<bool> is_connected_ = false;
};

inline rejection node_has_stopped() { return rejection::stopped("The node has stopped."); }

}  // namespace crema
