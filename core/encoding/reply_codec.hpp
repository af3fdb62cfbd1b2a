// Answers and rejections as bytes, for a caller on another node, or for its retry. FROZEN: docs/formats/peer-protocol.md.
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

/// The answer to an ask. It may be empty, and its type need not be in the declaration.
void put_reply(wire::writer& out, const value& answer, const type_catalog& types);
/// Throws decode_error, also if this program has no such type.
value read_reply(wire::reader& in, const type_catalog& types);

/// The answer to a request, for another node or for the journal. No answer has no bytes.
std::string encode_answer(const value& answer);
/// Skips fields that the type does not have. Throws decode_error, also if no rule of this program answers with that type.
value decode_answer(std::string_view bytes);

}  // namespace crema
