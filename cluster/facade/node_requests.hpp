// Forwards management requests (/actuator) to other nodes through the request layer, and serves the requests that other nodes forward.
// cluster_facade owns it, and the HTTP server calls it through the interface other_nodes.
//
// These requests have no idempotency key. A request that changes something is therefore executed at most once. If its response is lost, the
// caller is told that the outcome is unknown.
//
// Thread-safe. No callback runs under a lock, except the handler that was passed to set_request_handler().
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "actors/network/requests/request_endpoint.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/other_nodes.hpp"

namespace crema::cluster {

class node_requests final : public other_nodes {
 public:
  struct parts {
    actors::request_layer& layer;
    shard_id shard = 0;
    /// Returns the name of the node whose actors accept requests, or an empty string if no such node is known.
    std::function<std::string()> leader;
    std::function<std::vector<std::string>()> reachable = {};
    std::function<bool()> is_only_node = {};
  };
  explicit node_requests(parts p);

  // The implementation of the interface other_nodes.
  bool leader_is_local() const override { return parts_.leader() == parts_.layer.node(); }
  bool has_leader() const override { return !parts_.leader().empty(); }
  bool is_unavailable() const override { return is_down() || (leader_wait_timed_out_ && !has_leader()); }
  bool is_down() const override { return route_.is_down(); }
  void mark_unavailable() override { leader_wait_timed_out_ = true; }
  void ask_leader(const node_request& asked, node_responses done) override;
  bool is_only_node() const override { return parts_.is_only_node(); }
  void ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) override;
  void set_request_handler(handler h) override;

  /// Call periodically. After mark_unavailable(), the shard counts as unavailable whenever it has no leader. This function clears that mark
  /// once the shard has a leader again, so that requests wait during the next failover instead of failing at once.
  void tick();

 private:
  void ask(actors::destination to, const node_request& asked, const actors::call_options& options, node_responses done) const;

  const parts parts_;
  const actors::shard_route& route_;
  std::atomic<bool> leader_wait_timed_out_ = false;
  mutex handler_mutex_;
  handler handler_ GUARDED_BY(handler_mutex_);
  actors::request_endpoint endpoint_;
};

}  // namespace crema::cluster
