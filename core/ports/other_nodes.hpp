// The port through which an operator's request reaches the node that can answer it. cluster/facade/node_requests.* implements it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <crema/result.hpp>

namespace crema {

/// An operator's HTTP request, authorised by the node that received it.
struct node_request {
  std::string method, target, body;
  std::string base;  ///< the base URL for links in the response, such as "https://app.example"
};
struct node_response {
  unsigned status = 0;
  std::string content_type, headers, body;
};
using node_responses = std::function<void(result<node_response>)>;

/// Forwards management requests to the other nodes of a system, usually the leader. No method blocks.
class other_nodes {
 public:
  virtual ~other_nodes() = default;

  /// Whether this node is the leader.
  virtual bool leader_is_local() const = 0;
  /// Whether this node knows the leader.
  virtual bool has_leader() const { return true; }
  /// Whether a request has timed out waiting for this shard's leader, and no leader has been known since. A request that reads all shards
  /// then skips this shard instead of waiting for it again.
  virtual bool is_unavailable() const = 0;
  virtual void mark_unavailable() = 0;
  /// Whether the shard belongs to a microservice that has too few running nodes to elect a leader. Requests do not wait for such a shard.
  virtual bool is_down() const { return false; }
  /// Sends a request to the leader. `done` is called once, on any thread. It gets a rejection if there is no leader, or if the response was
  /// lost and the outcome is unknown.
  virtual void ask_leader(const node_request& asked, node_responses done) = 0;
  /// Whether this node is known to be the only node of its cluster that is not drained.
  virtual bool is_only_node() const { return false; }
  /// Sends a request to all other reachable nodes. A node that does not respond in time is left out of the result.
  virtual void ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) = 0;

  using handler = std::function<void(node_request, std::function<void(node_response)> done)>;
  /// Sets the handler for requests from other nodes. The handler must not block. Pass {} to remove the handler, which is then not called
  /// after this function returns.
  virtual void set_request_handler(handler h) = 0;
};

}  // namespace crema
