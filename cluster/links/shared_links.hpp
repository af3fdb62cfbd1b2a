// The links of a node whose shards share them. Each shard has channels, files and peers of its own, and sees nothing of the others.
//
// Thread-safe, as links are.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "behaviors/core/placement.hpp"
#include "cluster/links/links.hpp"

namespace crema::cluster {

class shared_links : public std::enable_shared_from_this<shared_links> {
 public:
  /// As of open_links().
  shared_links(const link_settings& settings, const link_owner& owner, shard_id shards);

  /// No event comes after the port has gone.
  std::unique_ptr<link_port> open(shard_id shard, link_events events);

 private:
  class port;
  static constexpr std::uint32_t channels = 32;  // FROZEN: of each shard. Shard 0 has those that a cluster of one shard has

  template <class Tell>
  void tell(shard_id shard, Tell tell);

  std::mutex mutex_;
  std::vector<const link_events*> events_;           // by shard; nullptr: its port is closed
  std::map<std::string, std::set<shard_id>> peers_;  // who wants a link to a node
  std::unique_ptr<link_port> links_;                 // last: events come until it has gone
};

}  // namespace crema::cluster
