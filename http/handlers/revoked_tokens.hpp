// Distributes the tokens of signed-out users to every node of a cluster (ADR 59). Format: docs/internals/formats/peer-protocol.md.
//
// A sign-out is sent to all reachable nodes. A node that has missed a sign-out, or has restarted, catches up by anti-entropy: it
// periodically sends a digest of its list, and each node whose list differs responds with its whole list. The shards are not involved.
// Each node stores its list, so a sign-out survives a restart of all nodes. Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/ports/other_nodes.hpp"
#include "core/ports/system_facade.hpp"
#include "http/identity/tokens.hpp"

namespace crema::http {

inline constexpr std::chrono::seconds revoked_tokens_interval{1};

/// Sends `revocations`, as token_verifier::revoke returns them, to all other nodes. `done` is called when all nodes have answered or timed
/// out.
void send_revoked_tokens(other_nodes& others, std::string revocations, std::function<void()> done);
/// Returns how many nodes must answer a round that begins now, so that a node that has just started has caught up. Returns nullopt if the
/// node knows no leader, because the nodes that it reaches may have missed the same sign-outs.
std::optional<std::size_t> answers_to_catch_up(const system_facade& cluster);
/// Runs one round of anti-entropy, and adds the revocations that this node lacks. With `answers_needed` answers, `tokens` is no longer
/// behind. Call it every revoked_tokens_interval. `done` is called at the end of the round, on any thread. The caller stores the new
/// revocations.
void fetch_revoked_tokens(
    other_nodes& others, std::optional<std::size_t> answers_needed, const std::shared_ptr<identity::token_verifier>& tokens,
    std::int64_t now_s, std::function<void()> done = [] {});
/// Stores this node's revocations. It blocks. If it fails, it logs the reason and returns false.
bool store_revoked_tokens(identity::token_verifier& tokens, std::int64_t now_s);
/// Answers the requests that send_revoked_tokens() and fetch_revoked_tokens() send. Returns nullopt for any other request. `tokens` is null
/// if this node does not accept tokens. It blocks while it stores a sign-out.
std::optional<node_response> answer_revoked_tokens(const node_request& asked, identity::token_verifier* tokens, std::int64_t now_s);

}  // namespace crema::http
