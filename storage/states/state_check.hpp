// Compares a context's stored states with those that their events produce, in bounded steps. The scrub and `crema check-upgrade` use it.
// Only one thread at a time may use an object.
#pragma once

#include <cstdint>
#include <memory>

#include "storage/states/row_differences.hpp"
#include "storage/states/state_rebuild.hpp"

namespace crema::storage {

class state_check {
 public:
  /// Prepares a check of the aggregates that exist in `s`. `context` and `types` must outlive this object.
  state_check(const snapshot& s, const context_declaration& context, const type_catalog& types);

  bool finished() const noexcept { return scan_.has_ended && !batch_; }
  std::uint64_t examined() const noexcept { return scan_.examined; }
  /// Reads up to `records_max` records, adds any differences to `found`, and returns the stored size of what it has read. A row that
  /// changes between two steps is skipped.
  /// Throws storage_error or decode_error for damaged data.
  std::uint64_t step(const snapshot& s, std::uint64_t records_max, row_differences& found);

 private:
  const context_declaration& context_;
  const type_catalog& types_;
  state_rebuild::scan scan_;
  std::unique_ptr<state_rebuild> batch_;
};

}  // namespace crema::storage
