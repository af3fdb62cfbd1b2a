// Serves the linearizable reads of a shard without waiting for its state machine, where that is possible (ADR 138). It asks the leader for
// read indexes, and on the leader it answers these requests from the lease. It owns the read_access that the readers share with the
// machine.
//
// Thread-safe. Its methods run on the readers' threads and on the transport thread.
#pragma once

#include <cstdint>

#include "actors/network/requests/request_endpoint.hpp"
#include "cluster/environment.hpp"
#include "cluster/host/context/host_requests.hpp"
#include "cluster/host/context/host_settings.hpp"
#include "cluster/host/driver/input_queue.hpp"
#include "cluster/host/driver/published_status.hpp"
#include "cluster/host/state/read_access.hpp"
#include "core/base/process/lifetime_guard.hpp"

namespace crema::cluster {

/// The lag that a node reports if it cannot know how stale its data are, for example after a reset. It is the largest safe integer in JSON.
inline constexpr std::int64_t unknown_lag_ms = (std::int64_t{1} << 53U) - 1;

class read_index_service {
 public:
  /// `guard` must be closed before this object is destroyed.
  read_index_service(const host_settings& settings, environment& env, const actors::request_endpoint& endpoint, input_queue& inputs,
                     const published_status& status, const process::lifetime_guard& guard);

  read_access& readers() noexcept { return readers_; }
  /// Calls `resume` once the local state includes every acknowledged change. A node without a replica waits until its shard metadata are
  /// that recent.
  void await_linearizable(read_handler resume);
  /// The time since the local state was last known to be current, or unknown_lag_ms if it never was.
  std::int64_t lag_ms() noexcept;
  /// Records that the shard's data are confirmed as current, and resumes the reads that wait for that.
  void confirm();
  /// Answers a node's request for a read index.
  void serve(const read_index_request& request, const actors::responder<read_index_response>& respond);

 private:
  actors::request_handle ask_leader(std::uint64_t request_id);

  const shard_id shard_;
  environment& env_;
  const actors::request_endpoint& endpoint_;
  input_queue& inputs_;
  const published_status& status_;
  const process::lifetime_guard& lifetime_guard_;
  read_access readers_;
};

}  // namespace crema::cluster
