// The port through which an operator's request reaches the node that can answer it. Adapter: cluster/door/node_requests.*.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <crema/result.hpp>

namespace crema {

/// An operator's HTTP request, authorised by the node that received it.
struct node_request {
  std::string method, target, body;
  std::string base;  ///< "https://shop.example": what links in the answer begin with
};
struct node_answer {
  unsigned status = 0;
  std::string content_type, headers, body;
};
using node_answers = std::function<void(result<node_answer>)>;

/// The other nodes that serve a system: for what operators ask, and only the node that leads can answer. Nothing waits.
class other_nodes {
 public:
  virtual ~other_nodes() = default;

  /// The actors run on another node, or on none.
  virtual bool lead() const = 0;
  /// This node knows which one leads.
  virtual bool has_leader() const { return true; }
  /// A request has waited for a leader in vain, and none has been known since. Requests to all shards do not wait for this one again.
  virtual bool is_unavailable() const = 0;
  virtual void note_unavailable() = 0;
  /// `done` is called once, on any thread. Refused: nobody leads, or the answer was lost, and whether it was carried out is not known.
  virtual void ask_leader(const node_request& asked, node_answers done) = 0;
  /// Of all others that can be reached. A node that does not answer in time is left out.
  virtual void ask_all(const node_request& asked, std::function<void(std::vector<node_answer>)> done) = 0;

  using handler = std::function<void(node_request, std::function<void(node_answer)> done)>;
  /// Sets what answers the requests of other nodes; it must not block. {}: nothing any more, once this returns.
  virtual void answer_by(handler h) = 0;
};

}  // namespace crema
