// The migration of imported lines from format 11, which stored only the sum of 1,024 checksums.
#pragma once

#include "core/encoding/codec.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Stores the checksum of each imported line, from the line's journal record. It reads the journal up to the last such record, and may
/// commit several times. It can be repeated after a crash. A line whose record is corrupt gets no checksum, as if it had been erased.
void derive_line_checksums(store& s, const type_catalog& types);

}  // namespace crema::storage
