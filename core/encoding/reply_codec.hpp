// Answers and rejections as bytes, for a caller on another node. FROZEN: docs/formats/peer-protocol.md.
#pragma once

#include <string>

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

}  // namespace crema
