#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

namespace crema {

namespace telemetry {
struct span_excerpt;
struct span_query;
}  // namespace telemetry

/// An aggregate's causal tree as the journal has it, with the spans of this node. The spans of other nodes can be added before it is
/// written. It stays usable if its node stops leading. One thread at a time, and no I/O thread.
class causal_tree_draft {
 public:
  virtual ~causal_tree_draft() = default;

  /// What to ask the other nodes.
  virtual const telemetry::span_query& wanted() const noexcept = 0;
  /// Takes their answers, in place of earlier ones. Returns true if they must be asked again, because wanted() has grown. That happens
  /// once at most.
  virtual bool take(std::vector<telemetry::span_excerpt> of_others) = 0;
  /// Null if the aggregate has no step at all.
  virtual nlohmann::json write() const = 0;
};

}  // namespace crema
