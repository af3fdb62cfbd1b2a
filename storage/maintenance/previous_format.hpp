// Reads the journal of format 8, for `crema restore` alone. There, contexts, fields and the values of enumerations are stored by position.
// The table `schemas` has the names of the fields. Contexts and values have to be declared in the order that they had.
#pragma once

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

bool has_previous_format(const snapshot& s);

/// With which the journal of a restore's source is decoded, of either format. Throws storage_error (format) where `system` cannot read it.
type_catalog catalog_of_source(const snapshot& s, const system_declaration& system);

}  // namespace crema::storage
