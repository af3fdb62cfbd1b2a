// Computes a request's idempotency key: a hash of the text that the client has chosen, and a fingerprint of the request. The fingerprint
// reveals if a client reuses a key for a different request. All functions are pure.
#pragma once

#include <string_view>

#include "core/encoding/parsed_json.hpp"
#include "core/ports/command_port.hpp"

namespace crema {

inline constexpr std::string_view usable_idempotency_key = "1 to 255 printable ASCII characters";
bool is_usable_idempotency_key(std::string_view text);

/// `request` must already have its command and its id. `body` is the JSON from which the command was read, if any.
idempotency_key idempotency_key_of(std::string_view text, const command_request& request, const json_node& body = {});
/// Binds the key to a principal (the sender's identity), because another principal may choose the same key text for a different request.
void bind_to_principal(idempotency_key& key, std::string_view principal);
/// Returns the key that marks the failure of this request or import line as recorded. It belongs to the same shard as `key`, and is stored,
/// so the derivation is FROZEN.
idempotency_key key_of_failure(idempotency_key key);

}  // namespace crema
