#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "actors/transactions/steps/aggregate_state.hpp"
#include "actors/transactions/steps/step_dependencies.hpp"
#include "storage/states/refold.hpp"

namespace crema::actors {

/// Reads an aggregate's state from the store, and folds it again if it is from another version of its context.
class state_loader {
 public:
  state_loader(const step_dependencies& shared, const context_declaration& context, std::uint64_t id)
      : shared_(shared), context_(context), id_(id) {}

  /// Returns nullopt while an outdated state is being folded; each call takes one step of that. Throws if the state cannot be read.
  std::optional<aggregate_state> advance(std::optional<fence> guard = {});
  /// Returns nullopt for an outdated state, and folds nothing. Throws if the state cannot be read.
  std::optional<aggregate_state> read_if_current();

 private:
  aggregate_state state_in(std::string_view row, bool is_archived) const;

  const step_dependencies& shared_;
  const context_declaration& context_;
  const std::uint64_t id_;
  std::unique_ptr<storage::refold> outdated_;
};

/// The number under which the index has this key. Throws if the index cannot be read.
std::optional<std::uint64_t> stored_id_of_key(const storage::store& store, const context_declaration& context, std::string_view key);

}  // namespace crema::actors
