// Passes operators' requests to other nodes through the request layer, and serves theirs. Part of the clustered facade.
//
// These requests have no idempotency key. So a change is executed at most once, and its caller may learn that the outcome is unknown.
//
// Thread-safe. Runs no callbacks under a lock, except the handler of answer_by().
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
    std::function<std::string()> leader;  ///< whose actors take requests; empty: none is known
    std::function<std::vector<std::string>()> reachable = {};
  };
  explicit node_requests(parts p);

  // other_nodes
  bool leader_is_local() const override { return parts_.leader() == parts_.layer.node(); }
  bool has_leader() const override { return !parts_.leader().empty(); }
  bool is_unavailable() const override { return is_down() || (leader_wait_timed_out_ && !has_leader()); }
  bool is_down() const override { return route_.is_down(); }
  void mark_unavailable() override { leader_wait_timed_out_ = true; }
  void ask_leader(const node_request& asked, node_responses done) override;
  void ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) override;
  void answer_by(handler h) override;

  /// Call periodically: once the shard has had a leader again, requests wait for the next failover.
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
