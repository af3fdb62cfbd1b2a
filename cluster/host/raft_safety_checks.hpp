// Safety checks of a shard's state machine. They run after every step, also in release builds. On a violation, the node stops before it
// publishes the step, and the other nodes continue without it.
//
// shard_machine calls check() before it publishes its status. The checks do no I/O.
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>

#include "cluster/consensus.hpp"
#include "core/base/process/assertion.hpp"

namespace crema::cluster {

class raft_safety_checks {
 public:
  struct observation {
    replica_id replica = 0;
    consensus_status raft;
    std::uint64_t applied = 0;
    bool acts = false;  ///< whether the shard's actors are allowed to run on this node
    bool has_actors = false, has_lease = false, is_readable = false;
  };

  /// Compares the observation with the previous observation. Throws std::logic_error if a safety rule is violated.
  void check(const observation& now) {
    require(now.applied <= now.raft.committed && now.raft.committed <= now.raft.last, "only committed entries of the log are applied");
    require(!now.acts || now.raft.current_role == role::leader, "only a leader runs actors");
    require(!now.acts || now.is_readable, "actors run on a readable replica");
    require(!now.has_lease || now.acts, "only an acting leader has a lease");
    if (now.replica == last_.replica) {
      require(now.raft.term >= last_.raft.term, "the term never decreases");
      require(now.applied >= last_.applied && now.raft.committed >= last_.raft.committed, "a commit is never rolled back");
    } else {
      require(!now.has_actors, "a replica is not replaced under its actors");
    }
    if (now.raft.term != last_.raft.term) leader_of_term_ = 0;
    require(leader_of_term_ == 0 || now.raft.leader == 0 || now.raft.leader == leader_of_term_, "a term has one leader");
    if (now.raft.leader != 0) leader_of_term_ = now.raft.leader;
    last_ = now;
  }

 private:
  static void require(bool holds, std::string_view rule) {
    if (!holds) throw std::logic_error(std::string(assertion_failed_prefix).append(rule));
  }

  observation last_;
  replica_id leader_of_term_ = 0;
};

}  // namespace crema::cluster
