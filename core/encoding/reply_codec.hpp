// Encodes the replies and rejections of commands as bytes, to send them to a caller on another node, or to store them for a retry. The
// format is FROZEN (docs/internals/formats/peer-protocol.md).
#pragma once

#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/result.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

void put_rejection(std::string& out, const rejection& why);
/// Throws decode_error.
rejection read_rejection(wire::reader& in);

/// Encodes a participant's reply to an ask. The reply may be empty, and its type need not be listed in the declaration.
void put_reply(wire::writer& out, const value& answer, const type_catalog& types);
/// Throws decode_error if the bytes are invalid, or if this program does not have the reply's type.
value read_reply(wire::reader& in, const type_catalog& types);

/// Encodes the value that a rule returns to a client, for another node or for the journal. An empty value is encoded as an empty string.
std::string encode_answer(const value& answer);
/// Decodes the output of encode_answer(), skipping fields that the type does not declare. Throws decode_error if the bytes are invalid, or
/// if no rule of this program returns that type.
value decode_answer(std::string_view bytes);

}  // namespace crema
