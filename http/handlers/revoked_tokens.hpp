// Makes the tokens of signed-out users known at every node of a cluster (ADR 59). Format: docs/formats/peer-protocol.md.
//
// A sign-out is sent to all nodes that can be reached. A node that has missed one, or has restarted, finds it by anti-entropy: it sends a
// digest of its list, and a node with another list responds with that. No shard takes part. Thread-safe; nothing blocks.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/ports/other_nodes.hpp"
#include "http/identity/tokens.hpp"

namespace crema::http {

inline constexpr std::chrono::seconds revoked_tokens_interval{1};

/// `revocations`: as token_verifier::revoke returns them. `done` is called when all have answered, or their time is up.
void send_revoked_tokens(other_nodes& others, std::string revocations, std::function<void()> done);
/// Call it every revoked_tokens_interval.
void fetch_revoked_tokens(other_nodes& others, const std::shared_ptr<identity::token_verifier>& tokens, std::int64_t now_s);
/// Answers the requests of these two, and returns nullopt for any other. `tokens` is null if this node accepts none.
std::optional<node_response> answer_revoked_tokens(const node_request& asked, identity::token_verifier* tokens, std::int64_t now_s);

}  // namespace crema::http
