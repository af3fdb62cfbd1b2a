// Compares a context's stored states with those that their events produce, in bounded steps. The scrub and `crema check-upgrade` use it.
// Belongs to one thread at a time.
#pragma once

#include <cstdint>
#include <memory>

#include "storage/states/refold.hpp"
#include "storage/states/row_differences.hpp"

namespace crema::storage {

class state_check {
 public:
  /// Checks the aggregates that exist in `s`. The context and the types outlive it.
  state_check(const snapshot& s, const context_declaration& context, const type_catalog& types);

  bool finished() const noexcept { return scan_.has_ended && !batch_; }
  std::uint64_t examined() const noexcept { return scan_.examined; }
  /// Reads up to `records_max` records, and returns their stored bytes. A row that changes between two steps is not counted.
  /// Throws storage_error or decode_error for damaged data.
  std::uint64_t step(const snapshot& s, std::uint64_t records_max, row_differences& found);

 private:
  const context_declaration& context_;
  const type_catalog& types_;
  refold::scan scan_;
  std::unique_ptr<refold> batch_;
};

}  // namespace crema::storage
