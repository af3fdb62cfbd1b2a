#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

#include "cluster/facade/state_listeners.hpp"
#include "cluster/host/state/linearizable_reads.hpp"
#include "cluster/host/state/shared_state.hpp"
#include "cluster/host/state/unconfirmed_reads.hpp"

namespace crema::cluster {

/// What a shard's state machine shares with readers, so that they need not wait for its next step (ADR 138). Thread-safe.
struct read_access {
  /// `has_partners` tells whether the system has other shards. If so, reads wait until those shards have confirmed that this shard's disk
  /// was not reverted to an older state; see unconfirmed_reads.
  read_access(std::uint64_t seed, read_index_requester ask, bool has_partners = false)
      : reads(seed, std::move(ask)), unconfirmed(!has_partners) {}

  /// Returns true if this node holds the leader's lease, and may therefore serve a read without contacting other nodes. Using the lease
  /// also requests its renewal.
  bool use_lease(std::int64_t now_ms) noexcept {
    if (now_ms >= lease_until_ms) return false;
    is_lease_wanted = true;
    return true;
  }

  shared_state state;
  shared_reads reads;
  unconfirmed_reads unconfirmed;
  /// Whether `state` may be read. False if the shard's replicas are on other nodes, or if the local replica is being replaced by a copy.
  std::atomic<bool> has_replica{true};
  /// The journal's next sequence as the leader last reported it. A node without a replica uses this value.
  std::atomic<std::uint64_t> reported_next_sequence{1};
  /// An upper bound on the log index that any reader of the leader's state has seen. It is raised just before an entry is applied.
  std::atomic<std::uint64_t> readable_up_to{0};
  /// The number of a read index request that this node, as the leader, has yet to pass to Raft, or 0 if there is no such request.
  std::atomic<std::uint64_t> pending_read_request{0};
  /// Whether shard_machine is about to check `pending_read_request`, so that it need not be woken.
  std::atomic<bool> is_advancing{false};
  std::atomic<std::int64_t> lease_until_ms{0};
  /// Set by readers to request a round trip to a majority. It renews the leader's lease, or measures how far the local state lags.
  std::atomic<bool> is_lease_wanted{false}, is_age_wanted{false};
  state_listeners subscribers;                 ///< the listeners that are woken when the state advances
  std::atomic<bool> are_events_polled{false};  ///< whether a client has polled for events since this node last reported that to the leader
};

}  // namespace crema::cluster
