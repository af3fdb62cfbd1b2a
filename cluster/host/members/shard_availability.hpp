// Whether a shard is down or only restarting, as this node sees it, and whether this node takes requests for it.
//
// A leader that stops without a successor tells the nodes that have no replica (node_departure). For them, the shard is then restarting
// rather than down, until it has a leader again or the time limit has passed (ADR 156).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class shard_availability {
 public:
  explicit shard_availability(shard_context& shard) : shard_(shard) {}

  void start() noexcept { started_at_ = shard_.now; }
  /// Sets the status's `is_down` and `is_restarting`. Call it periodically, and when a connection is lost.
  void update();
  /// The leader's metadata have arrived.
  void hear_of_leader();
  /// The leader stops on purpose.
  void expect_restart(std::uint64_t term);
  /// Sets the status's `takes_requests`. Call it before the status is published. `is_forming`: as in shard_founder.
  void update_readiness(bool is_forming);

 private:
  struct announced_stop {
    std::uint64_t term = 0;
    instant awaited_until;
  };
  // All that takes_requests() depends on. Most steps change none of it.
  struct readiness_basis {
    std::uint64_t revision = 0;
    bool is_forming = true, has_replica = false;
    friend bool operator==(const readiness_basis&, const readiness_basis&) = default;
  };

  bool is_down() const;
  bool takes_requests();

  shard_context& shard_;
  instant started_at_;
  std::optional<announced_stop> leaders_stop_;  // the latest that another node has announced
  readiness_basis basis_;
  bool has_been_ready_ = false;  // once, since it started
};

}  // namespace crema::cluster
