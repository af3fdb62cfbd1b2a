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
  std::optional<std::string> backoff_ms;  ///< the delay before the restart; nullopt if the supervisor escalated
};

/// Returns all decisions that the node has logged, oldest first.
std::vector<supervisor_decision> supervisor_decisions(const deployment& nodes);

class supervision_tree {
 public:
  explicit supervision_tree(const deployment& nodes) : root_(nodes.request("GET", "/actuator/supervisors")) {}

  /// Returns the name of the child's supervisor, which is "root" or a fault target such as "payment/bulkhead". `child` has the format of
  /// supervisor_decision::child.
  std::string supervisor_of(const std::string& child) const;
  /// Whether the context's supervisor and all actors below it are running.
  bool is_running(const std::string& context) const;
  /// Returns the context's supervisor and all actors below it, with one indented line for each.
  std::string text_of(const std::string& context) const;

 private:
  const json& context_named(const std::string& name) const;

  json root_;
};

}  // namespace crema::drill
