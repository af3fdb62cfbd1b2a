// Detects that a release has changed a projection without a new version of its view (docs/reference/views.md).
//
// Code cannot be compared, but its behavior can. A *sample* is one real run of a projection: its event, the rows that it read, and the rows
// that it wrote. A new release repeats the stored samples. If its projection does anything else with the same inputs, the view is rebuilt.
// Format: docs/internals/formats/tables.md.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Runs projections, and takes samples of some runs. Not thread-safe.
class projection_sampler {
 public:
  /// Like project() in projection.hpp.
  void apply(const view_declaration& view, const projection_declaration& projection, row_store& rows, const journal_record& r,
             std::size_t event);
  /// Adds the new samples to the commit that has the rows of their runs.
  void move_into(commit_item& item);

 private:
  std::vector<std::vector<std::uint64_t>> runs_;            // by view, and by the position of the projection
  std::vector<std::pair<std::string, std::string>> taken_;  // entries of the table `meta`
};

/// Whether a projection of the view behaves differently than in one of its stored samples. The view's declaration must be unchanged.
bool contradicts_samples(const snapshot& now, const view_declaration& view);

/// Returns the keys in `meta` of the view's samples, or of all samples.
std::vector<std::string> sample_keys(const snapshot& now, std::optional<stored_id> view = {});

}  // namespace crema::storage
