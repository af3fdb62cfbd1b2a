// Gathers the spans of a causal tree from the other nodes of a cluster (ADR 154). Format: docs/formats/peer-protocol.md.
//
// The request has no HTTP path, so only a node can send it. Spans are not filtered by permissions; the tree that shows them is.
// Thread-safe; nothing waits for another node.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "core/ports/causal_tree_draft.hpp"
#include "core/ports/other_nodes.hpp"

namespace crema::telemetry {
class trace_ring;
}

namespace crema::http {

/// Adds the spans of the nodes that answer in time to `tree`, and then calls `done`. Both happen through `run`, which must be callable for
/// as long as `others` exists.
void gather_spans(other_nodes& others, const std::shared_ptr<causal_tree_draft>& tree,
                  const std::function<void(std::function<void()>)>& run, const std::function<void()>& done);
/// Answers its request, and returns nullopt for any other. `own` is null if this node keeps no spans.
std::optional<node_response> answer_span_query(const node_request& asked, const telemetry::trace_ring* own);

}  // namespace crema::http
