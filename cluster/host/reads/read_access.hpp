#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

#include "cluster/facade/state_listeners.hpp"
#include "cluster/host/reads/linearizable_reads.hpp"
#include "cluster/host/reads/shared_state.hpp"
#include "cluster/host/reads/unconfirmed_reads.hpp"

namespace crema::cluster {

/// What a shard's state machine shares with readers, so that they need not wait for its next step (ADR 138). Thread-safe.
struct read_access {
  /// `has_partners`: there are other shards, which must confirm that this one is current.
  read_access(std::uint64_t seed, read_index_asker ask, bool has_partners = false)
      : reads(seed, std::move(ask)), unconfirmed(!has_partners) {}

  /// Whether this node may answer a read without asking anybody. A lease that is used is renewed.
  bool use_lease(std::int64_t now_ms) noexcept {
    if (now_ms >= lease_until_ms) return false;
    is_lease_wanted = true;
    return true;
  }

  shared_state state;
  shared_reads reads;
  unconfirmed_reads unconfirmed;
  /// False: `state` is not to be read, as the shard's replicas are on other nodes, or this one is being copied anew.
  std::atomic<bool> has_replica{true};
  std::atomic<std::uint64_t> reported_next_sequence{1};  ///< of the journal, for a node without a replica
  std::atomic<std::uint64_t> readable_up_to{0};          ///< no reader of a leader's state has seen an entry behind it
  std::atomic<std::uint64_t> question_for_raft{0};       ///< that this node, as the leader, has put to itself; 0: there is none
  std::atomic<bool> is_advancing{false};                 ///< the machine is about to look at that question, and need not be woken for it
  std::atomic<std::int64_t> lease_until_ms{0};
  std::atomic<bool> is_lease_wanted{false}, is_age_wanted{false};
  state_listeners subscribers;                 ///< are woken when the state advances
  std::atomic<bool> are_events_polled{false};  ///< since the last announcement
};

}  // namespace crema::cluster
