// The port through which an operator's request reaches the node that can answer it. Adapter: cluster/facade/node_requests.*.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <crema/result.hpp>

namespace crema {

/// An operator's HTTP request, authorised by the node that received it.
struct node_request {
  std::string method, target, body;
  std::string base;  ///< "https://app.example": the base URL of links in the response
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
  /// Whether a request timed out waiting for a leader, and none has been known since. Requests to all shards do not wait for this one
  /// again.
  virtual bool is_unavailable() const = 0;
  virtual void mark_unavailable() = 0;
  /// Whether the shard is of a microservice that has too few nodes up to elect a leader. No request waits for it.
  virtual bool is_down() const { return false; }
  /// `done` is called once, on any thread. It gets a rejection if there is no leader, or if the response was lost and the outcome is
  /// unknown.
  virtual void ask_leader(const node_request& asked, node_responses done) = 0;
  /// Asks all other reachable nodes. A node that does not answer in time is left out.
  virtual void ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) = 0;

  using handler = std::function<void(node_request, std::function<void(node_response)> done)>;
  /// Sets the handler for requests from other nodes; it must not block. Pass {} to remove it: it is not called after this returns.
  virtual void answer_by(handler h) = 0;
};

}  // namespace crema
