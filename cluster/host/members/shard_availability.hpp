// Decides whether a shard is down or only restarting, as this node sees it, and whether this node accepts requests for the shard. Part of
// shard_machine.
//
// A leader that stops without a successor sends a shutdown notice to the nodes that have no replica (see node_departure). Those nodes then
// treat the shard as restarting rather than down, so their requests wait instead of failing. That lasts until the shard has a leader again,
// or until the time limit has passed (ADR 156).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/host/context/shard_context.hpp"

namespace crema::cluster {

class shard_availability {
 public:
  explicit shard_availability(shard_context& shard) : shard_(shard) {}

  void start() noexcept { started_at_ = shard_.now; }
  /// Sets the status's `is_down` and `is_restarting`. Call it periodically, and when a connection is lost.
  void update();
  /// Call it when shard metadata from the leader have arrived.
  void on_leader_metadata();
  /// Call it when the leader of `term` has sent a shutdown notice.
  void expect_restart(std::uint64_t term);
  /// Decides whether this node accepts requests, and sets `takes_requests` in the shard's status. Call it before the status is published.
  /// `is_forming` is true while a new shard still waits for its initial voters.
  void update_readiness(bool is_forming);

 private:
  struct announced_stop {
    std::uint64_t term = 0;
    instant awaited_until;
  };
  // Everything that takes_requests() depends on. Most steps change none of these values, and can skip the computation.
  struct readiness_basis {
    std::uint64_t revision = 0;
    bool is_forming = true, has_replica = false;
    friend bool operator==(const readiness_basis&, const readiness_basis&) = default;
  };

  bool is_down() const;
  bool takes_requests();

  shard_context& shard_;
  instant started_at_;
  std::optional<announced_stop> leader_shutdown_;  // the latest shutdown notice from another node
  readiness_basis basis_;
  bool has_been_ready_ = false;  // whether this node has been ready at any time since it started
};

}  // namespace crema::cluster
