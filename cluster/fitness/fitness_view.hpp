// The fitness rule (ADR 129). Start here.
//
// A node gives way to a fitter one: it hands over leadership, campaigns later, and is not ready. Nodes are only ever compared with each
// other, so the least unfit one serves. A node without a recent report has shown nothing, and no node gives way to it.
//
// The rule never changes what a replica votes for or acknowledges. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/fitness/fitness_report.hpp"

namespace crema::cluster {

struct fitness_view {
  std::string node;                                    ///< this one
  std::map<std::string, fitness_report> reports = {};  ///< its own, and the recent ones of nodes that it reaches
  std::size_t nodes = 0;                               ///< in the cluster
  std::chrono::milliseconds clock_offset_max{0};
  std::int64_t clock_offset_ms = 0;  ///< how far this node's clock is ahead of most others

  /// The node's worst defect in these shards. Nothing: it has not reported.
  std::optional<defect> defect_of(const std::string& name, shard_bits shards) const;
  /// False if either has not reported.
  bool is_fitter(const std::string& name, const std::string& than, shard_bits shards) const;
  /// Whether this node is to fail its readiness check, because a fitter node is ready.
  bool leaves_requests_to_others() const;
  /// Whether the other nodes' reports show about this time: those of a majority, or all that there are.
  bool confirms_time(std::int64_t wall_ms) const;
  /// The one of `candidates` that leads the fewest shards, if one more shard there improves the balance with this node. Else empty.
  std::string less_loaded(const std::vector<std::string>& candidates) const;

  /// Sentences, the worst first.
  std::vector<std::string> defects_of(const std::string& name) const;
  /// The defects and the warnings of all nodes.
  std::vector<std::string> problems() const;
};

}  // namespace crema::cluster
