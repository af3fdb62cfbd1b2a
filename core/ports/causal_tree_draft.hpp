#pragma once

#include <optional>
#include <vector>

#include "core/reports/traces.hpp"

namespace crema {

namespace telemetry {
struct span_excerpt;
struct span_query;
}  // namespace telemetry

/// An aggregate's causal tree shows the requests, messages and events that the aggregate took part in, linked by cause. This draft of the
/// tree is built from the journal and from this node's tracing spans. The spans of other nodes can be added before the tree is written.
/// The draft stays usable if this node loses its leadership. Use it on one thread at a time, and not on an I/O thread.
class causal_tree_draft {
 public:
  virtual ~causal_tree_draft() = default;

  /// The query for the spans that the other nodes should send.
  virtual const telemetry::span_query& query_for_other_nodes() const noexcept = 0;
  /// Stores the spans that the other nodes have sent, replacing any earlier responses. Returns true if query_for_other_nodes() now asks for
  /// more spans, so that the nodes must be queried again. That happens at most once.
  virtual bool set_remote_spans(std::vector<telemetry::span_excerpt> of_others) = 0;
  /// Returns nullopt if no step of the aggregate is known.
  virtual std::optional<reports::causal_tree> write() const = 0;
};

}  // namespace crema
