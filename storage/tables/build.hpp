// A build creates or removes one view or one index, or rebuilds one context's states. It works in bounded steps while the node continues to
// handle commands (ADR 94).
//
// Each step is one commit that also stores the build's progress, so a new object can resume after a crash at any point.
// actors/background/builder.cpp drives the builds. Only one thread at a time may use an object.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "storage/states/state_rebuild.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

class build {
 public:
  /// `from` must be an element of unfinished_builds(), read after plan_builds() has run for the catalog's system. The other arguments must
  /// outlive this object.
  build(build_state from, const derived_catalog& catalog, const store& s, const type_catalog& types);

  /// The build's progress as of the last step.
  const build_state& state() const noexcept { return state_; }
  /// Whether no step is left. A view that spans shards is still empty at that point; the projector that follows all shards fills it.
  bool finished() const noexcept;

  /// Prepares the next step, which covers `size` records, rows or entries, or up to eight times as many if the journal is growing. The
  /// caller must commit the step before the next call. Passes on exceptions from the store or a projection; nothing has changed then, and
  /// the step may be tried again.
  commit_item step(std::uint32_t size);
  /// Call it after step() has thrown. Returns the commit that marks the build as failed, for readers and operators to see.
  commit_item note_failure();

 private:
  std::uint64_t with_growth(std::uint32_t size);
  build_state clear(commit_item& item, std::uint64_t size) const;
  build_state fill_view(commit_item& item, std::uint64_t size);
  build_state fill_index(commit_item& item, std::uint32_t size) const;
  build_state fill_states(commit_item& item, std::uint32_t size);

  build_state state_;
  const derived_catalog::entry* declared_;  // null if the view or index is being removed
  const store& store_;
  const type_catalog& types_;
  const shard_position place_;
  std::optional<std::uint64_t> journal_end_;  // the journal's next sequence at the last step
  std::unique_ptr<projection> view_;          // set while a view is being filled
  std::unique_ptr<state_rebuild> states_;     // the current batch of states, if it needs more than one step
  state_rebuild::scan scanned_;               // the scan's position after the current batch
  std::string fold_error_;                    // the first error of `evolve`; empty if there was none
};

/// Returns the build state for a view whose projection has failed: a failed build that resumes at the view's checkpoint. Once this state is
/// stored, reads of the view are rejected.
build_state state_after(const view_failure& failure, const snapshot& s);

}  // namespace crema::storage
