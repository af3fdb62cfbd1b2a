// Starts a shard's actors when the node becomes leader, stops them when it loses leadership, and updates the command forwarder.
//
//   node leads ──▶ actors start ──▶ actors are ready ──▶ forwarder sends them commands
//   node stops leading ──▶ forwarder stops sending ──▶ actors finish their commands ──▶ actors stop
//
// actor_loop calls step() in a separate event loop, because starting and stopping actors waits for commits, and the loop that runs Raft
// must not block.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "cluster/environment.hpp"
#include "cluster/facade/command_forwarder.hpp"
#include "cluster/host/context/shard_status.hpp"

namespace crema::cluster {

/// A shard's actors, while this node leads it.
struct running_actors {
  std::shared_ptr<shard_facade> facade;
  std::function<void()> stop;                           ///< stops the actors, after which the facade rejects requests
  std::function<bool(bool aborts)> end_transactions{};  ///< see actors::shard::end_transactions(); may be empty
};

class actor_runner {
 public:
  struct ports {
    std::function<running_actors()> start;  ///< may throw
    std::function<void(std::uint64_t leadership_version)> on_ended;
    /// Reports that the actors have failed to start, or have stopped by themselves. The runner does not decide whether this is fatal,
    /// because only shard_machine can tell whether the cause was a loss of leadership.
    std::function<void(std::uint64_t leadership_version, const std::string& why)> on_failure;
  };
  explicit actor_runner(ports p) : ports_(std::move(p)) {}

  /// Starts or stops the actors according to `lead`, and returns the time of the next step. `failure` is the reason for which the actors
  /// have stopped by themselves, or empty if they have not.
  instant step(command_forwarder& forwarder, const leadership_state& lead, std::uint64_t leadership_version, const std::string& failure,
               instant now);
  /// Stops the actors, if they are running.
  void end(command_forwarder& forwarder);
  /// The term of the actors that are running, or that ran last. Their commits carry it as a fencing token. Any thread may call this.
  std::uint64_t term() const noexcept { return term_; }

 private:
  enum class phase : std::uint8_t { idle, finishing, ending_transactions, starting, serving };
  void enter(phase next, instant now) {
    phase_ = next;
    since_ = now;
  }
  instant fail(const std::string& why);
  instant change(command_forwarder& forwarder, const leadership_state& lead, instant now);

  const ports ports_;
  running_actors actors_;
  phase phase_ = phase::idle;
  instant since_;
  std::uint64_t leadership_version_ = 0;
  std::atomic<std::uint64_t> term_{0};
};

}  // namespace crema::cluster
