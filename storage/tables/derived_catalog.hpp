// The states, views and finder indexes that a system declares, each with a fingerprint of all that its stored form depends on. Compared
// with the stored build states, this tells what has to be built, and what may be read. docs/views.md
//
// Immutable: any thread may use it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "storage/layout/layout.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::storage {

class derived_catalog {
 public:
  struct entry {
    build_state complete;       ///< what is stored once it is built
    std::uint16_t context = 0;  ///< that has the collection
    const resource_declaration* resource = nullptr;
    const view_declaration* view = nullptr;       ///< null: of a context's collection
    const finder_declaration* finder = nullptr;   ///< null: the rows themselves
    const context_declaration* states = nullptr;  ///< set: the rows are this context's states
    /// What two nodes must agree on to exchange its rows. A microservice may change its views without the others.
    std::uint64_t in_requests = 0;
  };

  /// The system outlives it.
  explicit derived_catalog(const system_declaration& system);

  /// A view comes before its finders.
  const std::map<derived_ref, entry>& entries() const noexcept { return entries_; }
  /// Null: it is not declared.
  const entry* find(const derived_ref& what) const noexcept;
  /// Of a view, or of a finder and its view together. 0 for a context's collection.
  std::uint64_t fingerprint_of(collection_id from, const finder_declaration* finder = nullptr) const noexcept;
  /// Whether fingerprint_of() can give this one.
  bool has(std::uint64_t fingerprint) const noexcept;

  /// The stored state, if it is of this declaration.
  std::optional<build_state> state_of(const snapshot& s, const derived_ref& what) const;
  /// Why the collection, or one of its finders, must not be read from this snapshot. Nothing: it is complete.
  std::optional<rejection> refusal(const snapshot& s, collection_id from, const finder_declaration* finder = nullptr) const;
  /// One encoded row, or nullopt. During a refold, an outdated state is folded for this read, if it has at most `fold_max` events and
  /// records.
  result<std::optional<std::string>> read_row(const snapshot& s, collection_id from, std::uint64_t id, std::uint32_t fold_max) const;

 private:
  const entry* find(collection_id from, const finder_declaration* finder) const noexcept;

  std::map<derived_ref, entry> entries_;
  type_catalog types_;
};

/// The finder whose entry this is.
inline derived_ref finder_of(const index_owner& owner) { return {{owner.kind == 'v', owner.collection}, owner.finder}; }

/// For a read that reaches data, or a node, with another declaration of the view or finder.
rejection declaration_mismatch();

/// The build states that change when this system starts on the data. nullopt: the state is deleted.
std::map<derived_ref, std::optional<build_state>> changed_builds(const snapshot& s, const system_declaration& system);
/// Notes what has to be built or removed (build.hpp). Must be committed before any row is written under this declaration.
void plan_builds(transaction& tx, const system_declaration& system);

}  // namespace crema::storage
