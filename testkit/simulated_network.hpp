// A network between replicas in virtual time. The seed decides which messages are lost, delayed, duplicated, reordered or cut off.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/consensus.hpp"
#include "testkit/rng.hpp"

namespace crema::testing {

class simulated_network {
 public:
  struct delivery {
    cluster::replica_id from = 0, to = 0;
    std::string payload;
    std::uint32_t channel = 0;  ///< opaque to the network
  };

  explicit simulated_network(rng& random) : random_(random) {}

  void send(delivery d, std::uint64_t now) {
    if (is_cut(d.from, d.to) || (loses_one_in_ > 0 && random_.one_in(loses_one_in_))) return;
    if (loses_one_in_ > 0 && random_.one_in(30)) in_flight_.emplace(now + delay(), d);
    in_flight_.emplace(now + delay(), std::move(d));
  }
  /// Removes and returns the messages that arrive by the tick `now`. Their order may differ from the order of sending.
  std::vector<delivery> arrivals(std::uint64_t now) {
    std::vector<delivery> all;
    for (auto at = in_flight_.begin(); at != in_flight_.end() && at->first <= now; at = in_flight_.erase(at))
      all.push_back(std::move(at->second));
    return all;
  }

  /// Drops all messages from `from` to `to`.
  void cut(cluster::replica_id from, cluster::replica_id to) { cuts_.insert({from, to}); }
  bool is_cut(cluster::replica_id from, cluster::replica_id to) const { return cuts_.contains({from, to}); }
  void heal_partitions() { cuts_.clear(); }
  /// From now on nothing is lost or late.
  void heal() {
    heal_partitions();
    loses_one_in_ = 0;
  }

 private:
  // The latency in ticks. It is usually short, but occasionally so long that the receiver has moved on to another Raft term.
  std::uint64_t delay() { return 1 + (loses_one_in_ == 0 ? 0 : random_.one_in(40) ? random_.below(60) : random_.below(3)); }

  rng& random_;
  std::uint64_t loses_one_in_ = 20;
  std::multimap<std::uint64_t, delivery> in_flight_;  // the messages in flight, by their tick of arrival
  std::set<std::pair<cluster::replica_id, cluster::replica_id>> cuts_;
};

}  // namespace crema::testing
