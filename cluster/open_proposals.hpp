// The entries that a replica has proposed, and whose proposers still wait for the result. Each proposer gets exactly one result.
//
// Only the replica's thread uses it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "cluster/consensus.hpp"

namespace crema::cluster {

enum class proposal_result : std::uint8_t {
  committed,
  rejected,  ///< this replica was not the leader, so the entry will never be committed
  unknown,   ///< leadership was lost before a majority answered, so the entry may or may not be committed
};

class open_proposals {
 public:
  void add(std::uint64_t index, std::uint64_t term, std::function<void(proposal_result)> done) {
    by_index_.insert_or_assign(index, proposal{term, std::move(done)});
  }
  /// Ends the proposal with the index of `e`, if there is one.
  void on_applied(const entry& e);
  /// Ends the proposals of the terms in which this replica no longer leads. Their result is unknown.
  void end_lost(const consensus_status& now);
  /// Ends all proposals with an unknown result.
  void end_all();

 private:
  struct proposal {
    std::uint64_t term = 0;
    std::function<void(proposal_result)> done;
  };

  std::map<std::uint64_t, proposal> by_index_;
};

}  // namespace crema::cluster
