// What a standalone node reports about its supervisors: the tree from /actuator/supervisors, and their decisions from its log.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/drill/deployment.hpp"

namespace crema::drill {

/// A supervisor's reaction to the failure of a child.
struct supervisor_decision {
  std::string child;                      ///< "payment/partition-0", or "payment" for a context's supervisor
  std::optional<std::string> backoff_ms;  ///< before the restart; none: the supervisor escalated
};

/// All that the node has logged, oldest first.
std::vector<supervisor_decision> supervisor_decisions(const deployment& nodes);

class supervision_tree {
 public:
  explicit supervision_tree(const deployment& nodes) : root_(nodes.request("GET", "/actuator/supervisors")) {}

  /// `child` as in supervisor_decision. The result is "root", or a fault target.
  std::string supervisor_of(const std::string& child) const;
  /// Whether the context's supervisor and all actors below it are running.
  bool is_running(const std::string& context) const;
  /// One indented line for each of these actors.
  std::string text_of(const std::string& context) const;

 private:
  const json& context_named(const std::string& name) const;

  json root_;
};

}  // namespace crema::drill
