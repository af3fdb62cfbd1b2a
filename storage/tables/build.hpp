// Builds or removes one view or one finder's index, or refolds one context's states, in bounded steps while commands go on. docs/adr/0094
//
// Each step is one commit that also stores how far the build has come, so a new object goes on after a crash at any point.
// Belongs to one thread at a time. Called by actors/background/builder.cpp.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "storage/states/refold.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

class build {
 public:
  /// `from` is one of unfinished_builds(), after plan_builds() with the catalog's system. The other arguments outlive it.
  build(build_state from, const derived_catalog& catalog, const store& s, const type_catalog& types);

  /// As of the last step.
  const build_state& state() const noexcept { return state_; }
  /// Whether no step is left. A view that spans shards is then still to be filled, by the actor that follows them.
  bool finished() const noexcept;

  /// The next step, of `size` records, rows or entries; up to eight times that under load. It must be committed before the next call.
  /// Throws what the store or a projection throws; then nothing has changed, and the step may be tried again.
  commit_item step(std::uint32_t size);
  /// After step() threw: the commit that tells readers and operators so.
  commit_item note_failure();

 private:
  std::uint64_t with_growth(std::uint32_t size);
  build_state clear(commit_item& item, std::uint64_t size) const;
  build_state fill_view(commit_item& item, std::uint64_t size);
  build_state fill_index(commit_item& item, std::uint32_t size) const;
  build_state fill_states(commit_item& item, std::uint32_t size);

  build_state state_;
  const derived_catalog::entry* declared_;  // null: it is being removed
  const store& store_;
  const type_catalog& types_;
  const shard_position place_;
  std::optional<std::uint64_t> journal_end_;  // at the last step
  std::unique_ptr<projection> view_;          // while a view is filling
  std::unique_ptr<refold> states_;            // those that need more than one step
  refold::scan scanned_;                      // up to their end
  std::string fold_error_;                    // the first one
};

/// A view that has failed becomes a failed build, which resumes at the view's checkpoint. Once this is stored, reads are refused.
build_state state_after(const view_failure& failure, const snapshot& s);

}  // namespace crema::storage
