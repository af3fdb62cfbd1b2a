// An in-memory implementation of the storage port (storage/store.hpp), for tests and the simulation.
//
// Committed tables are immutable maps that snapshots share. A transaction buffers its changes. commit() applies them in place if no
// snapshot is open, and otherwise to a copy of the changed tables. So with short snapshots, a commit's cost depends on its changes and not
// on the store's size.
// Threads: see storage/store.hpp. The single-writer rule is checked.
#pragma once

#include <cstdint>
#include <memory>

#include "storage/store.hpp"

namespace crema::storage {

struct memory_options {
  std::uint64_t bytes_max = 1ULL << 30U;  ///< the limit on all keys and values; a commit that exceeds it is rejected as `full`
};

std::unique_ptr<store> make_memory_store(const memory_options& options = {});

}  // namespace crema::storage
