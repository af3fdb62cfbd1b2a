// Runs a shard's actor_runner in an event loop of its own, because starting and stopping actors waits for commits. It owns the loop, the
// runner, and the reason why the actors have stopped by themselves.
//
// Any thread may call wake() and term(). The thread that starts and stops the host calls the other methods.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/environment.hpp"
#include "cluster/facade/command_forwarder.hpp"
#include "cluster/facade/node_requests.hpp"
#include "cluster/host/driver/input_queue.hpp"
#include "cluster/host/driver/published_status.hpp"
#include "cluster/host/leadership/actor_runner.hpp"
#include "cluster/host/state/read_access.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

/// Starts the shard's actors. They call `on_failure`, on any thread, if they stop by themselves, which includes a loss of leadership.
using actor_starter = std::function<running_actors(storage::store&, std::function<void(const std::string& why)> on_failure)>;

class actor_loop {
 public:
  /// The arguments must outlive the loop.
  actor_loop(environment& env, const actor_starter& start_actors, const published_status& status, input_queue& inputs,
             read_access& readers);

  /// Sets the parts of the facade that must know when the actors start and stop. Call this before the first wake().
  void attach(command_forwarder& forwarder, const node_requests& requests) noexcept;
  /// Call this when the published leadership has changed.
  void wake() { loop_->wake(); }
  /// Waits for the current step, and takes no more steps.
  void stop() { loop_->stop(); }
  /// Stops the actors if they are still running. Call this after attach() and stop().
  void end_actors() { runner_.end(*forwarder_); }
  /// See actor_runner::term().
  std::uint64_t term() const noexcept { return runner_.term(); }

 private:
  instant step();
  void set_failure(const std::string& why);

  environment& env_;
  const published_status& status_;
  read_access& readers_;
  command_forwarder* forwarder_ = nullptr;
  const node_requests* requests_ = nullptr;
  mutex mutex_;
  std::string failure_ GUARDED_BY(mutex_);
  actor_runner runner_;
  const std::shared_ptr<event_loop> loop_;  // last, so that no step outlives the members that it uses
};

}  // namespace crema::cluster
