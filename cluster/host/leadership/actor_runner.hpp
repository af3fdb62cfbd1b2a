// Starts a shard's actors when the node becomes leader, stops them when it loses leadership, and updates the command forwarder.
//
//   leads ──▶ actors start ──▶ they are ready ──▶ update forwarder ──▶ … ──▶ update forwarder ──▶ they finish their commands ──▶ they end
//
// A step function with a loop of its own: starting and ending wait for commits, and Raft must not wait.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "cluster/environment.hpp"
#include "cluster/facade/command_forwarder.hpp"
#include "cluster/host/shard_status.hpp"

namespace crema::cluster {

/// A shard's actors, while this node leads it.
struct running_actors {
  std::shared_ptr<shard_facade> facade;
  std::function<void()> stop;                           ///< the facade then rejects requests
  std::function<bool(bool aborts)> end_transactions{};  ///< as actors::shard::end_transactions(); may be empty
};

class actor_runner {
 public:
  struct ports {
    std::function<running_actors()> start;  ///< may throw
    std::function<void(std::uint64_t leadership_version)> on_ended;
    /// Only the state machine can tell whether the cause was a loss of leadership.
    std::function<void(std::uint64_t leadership_version, const std::string& why)> on_failure;
  };
  explicit actor_runner(ports p) : ports_(std::move(p)) {}

  /// `failure`: why the actors have ended by themselves; empty: they have not. Returns when the next step is due.
  instant step(command_forwarder& forwarder, const leadership_state& lead, std::uint64_t leadership_version, const std::string& failure,
               instant now);
  /// Ends the actors, if any run.
  void end(command_forwarder& forwarder);
  /// The fence of their commits: the term of the actors that run, or that ran last. Any thread.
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
