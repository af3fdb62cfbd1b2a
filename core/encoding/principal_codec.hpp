// Encodes a principal (who caused a change) as bytes and as JSON. The journal and other nodes use the binary format, which is FROZEN
// (docs/internals/formats/journal.md).
#pragma once

#include <string>

#include <crema/principal.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

void put_principal(wire::writer& out, const principal& p);
void put_principal(std::string& out, const principal& p);
/// Throws decode_error.
principal read_principal(wire::reader& in);

/// Appends an object such as `{"kind":"device","id":"3","name":"Front till"}`. An empty id or name is omitted.
void append_principal_json(std::string& out, const principal& p);

}  // namespace crema
