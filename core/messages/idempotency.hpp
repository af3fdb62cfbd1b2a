// Makes the idempotency key of a request from the text that its client has chosen. Pure.
#pragma once

#include <string_view>

#include "core/encoding/parsed_json.hpp"
#include "core/ports/command_port.hpp"

namespace crema {

inline constexpr std::string_view usable_idempotency_key = "1 to 255 printable ASCII characters";
bool is_usable_idempotency_key(std::string_view text);

/// The request has its command and its id. `body`: the JSON from which the command was read, if any.
idempotency_key idempotency_key_of(std::string_view text, const command_request& request, const json_node& body = {});
/// Binds the key to a principal, since another one may use the same text for a different request.
void bind_to_principal(idempotency_key& key, std::string_view principal);

}  // namespace crema
