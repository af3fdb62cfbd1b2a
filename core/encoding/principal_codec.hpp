// A principal as bytes, for the journal and for other nodes (FROZEN: docs/formats/journal.md), and as JSON.
#pragma once

#include <string>

#include <crema/principal.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

void put_principal(wire::writer& out, const principal& p);
void put_principal(std::string& out, const principal& p);
/// Throws decode_error.
principal read_principal(wire::reader& in);

/// `{"kind":"device","id":"3","name":"Front till"}`. Empty texts are left out.
void append_principal_json(std::string& out, const principal& p);

}  // namespace crema
