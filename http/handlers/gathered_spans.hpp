// Gathers tracing spans from the other nodes of a cluster, for a causal tree: the tree of all steps that followed from one aggregate's
// commands (ADR 154). Format: docs/internals/formats/peer-protocol.md.
//
// The request has no HTTP path, so only another node can send it. The spans are not filtered by permissions here; the causal tree that
// shows them is filtered later. Thread-safe. No function blocks while it waits for another node.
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

/// Requests tracing spans from the other nodes, adds those that arrive in time to `tree`, and then calls `done`. Both happen on the
/// executor `run`, which must stay callable for as long as `others` exists.
void gather_spans(other_nodes& others, const std::shared_ptr<causal_tree_draft>& tree,
                  const std::function<void(std::function<void()>)>& run, const std::function<void()>& done);
/// Answers the request that gather_spans() sends from another node. Returns nullopt for any other request. `own` is null if this node keeps
/// no spans.
std::optional<node_response> answer_span_query(const node_request& asked, const telemetry::trace_ring* own);

}  // namespace crema::http
