#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "actors/transactions/steps/step_dependencies.hpp"
#include "kernel/aggregate_state.hpp"
#include "storage/states/state_rebuild.hpp"

namespace crema::actors {

using kernel::aggregate_state;

/// Reads an aggregate's state from the store. If another version of the context wrote the state, the loader rebuilds it from the events.
class state_loader {
 public:
  state_loader(const step_dependencies& shared, const context_declaration& context, std::uint64_t id)
      : shared_(shared), context_(context), id_(id) {}

  /// Returns the state, or nullopt while an outdated state is still being rebuilt; each call does one step of the rebuild. Throws if the
  /// state cannot be read.
  std::optional<aggregate_state> advance(std::optional<fence> guard = {});
  /// Returns the stored state, or nullopt if it is outdated; this function does not rebuild it. Throws if the state cannot be read.
  std::optional<aggregate_state> read_if_current();

 private:
  aggregate_state state_in(std::string_view row, bool is_archived) const;

  const step_dependencies& shared_;
  const context_declaration& context_;
  const std::uint64_t id_;
  std::unique_ptr<storage::state_rebuild> outdated_;
};

/// Looks up the id of the aggregate with this key in the stored index. Throws if the index cannot be read.
std::optional<std::uint64_t> stored_id_of_key(const storage::store& store, const context_declaration& context, std::string_view key);

}  // namespace crema::actors
