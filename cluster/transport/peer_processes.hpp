// Proves that the processes of another node have ended. A timeout, a reset or a refused connection is no proof, because a firewall or a
// proxy causes the same errors. There are two proofs:
//
// - The process has said that it is stopping. It says so when its transport is destroyed, and its actors have ended before that.
// - The process's beacon has disappeared. A beacon is an abstract Unix socket whose name contains the process's random incarnation number.
//   If this process finds the beacon during the handshake, both processes run on one kernel and in one network namespace. The kernel
//   releases the name only when the last thread of the process has exited, so a paused process keeps its beacon.
//
// A node runs one process at a time, because the process locks the node's data directory. So a process that accepts a connection proves
// that all other processes that had this node's name before the connection was dialled have ended.
//
// Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "core/base/process/mutex.hpp"

namespace crema::cluster {

class peer_processes {
 public:
  using time = std::chrono::steady_clock::time_point;
  /// The incarnation of a process that has made no handshake with this node. There is neither of the two proofs for such a process.
  static constexpr std::uint64_t unknown_incarnation = 0;

  /// Opens the beacon of this process. If that fails, other nodes only lack that proof.
  explicit peer_processes(std::uint64_t own_incarnation);
  ~peer_processes();
  peer_processes(const peer_processes&) = delete;
  peer_processes& operator=(const peer_processes&) = delete;
  peer_processes(peer_processes&&) = delete;
  peer_processes& operator=(peer_processes&&) = delete;

  /// Adds a process of `node`. Call this before any message of that process is handled.
  void add(const std::string& node, std::uint64_t incarnation);
  /// Adds a process that has accepted a connection, and forgets the other processes of `node` that were added before the time of dialling.
  void add_successor(const std::string& node, std::uint64_t incarnation, time dialled_at);
  /// Records that a process has said that it is stopping.
  void record_stop(const std::string& node, std::uint64_t incarnation);

  /// Whether a process of `node` has been added, and all such processes are proven to have ended. Asks the kernel, and does not block.
  bool have_ended(const std::string& node) const;

 private:
  struct process {
    time added_at;
    bool had_beacon = false;
    bool has_stopped = false;
  };

  const int beacon_;
  mutable mutex mutex_;
  std::map<std::string, std::map<std::uint64_t, process>> processes_ GUARDED_BY(mutex_);  // by node name and incarnation
};

}  // namespace crema::cluster
