// Lists the derived data that a system declares: states, views and finder indexes. Each has a fingerprint of everything that its stored
// form depends on. Comparing these fingerprints with the stored build states shows what has to be built, and what may be read
// (docs/reference/views.md).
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
    build_state complete;       ///< the build state that is stored once the build has finished
    std::uint16_t context = 0;  ///< the context that owns the collection
    const resource_declaration* resource = nullptr;
    const view_declaration* view = nullptr;       ///< null if the collection is a context's, not a view's
    const finder_declaration* finder = nullptr;   ///< null if the entry describes the rows, not an index
    const context_declaration* states = nullptr;  ///< set if the entry describes this context's states
    /// The fingerprint on which two nodes must agree to exchange rows. With microservices it omits the view's definition, so that one
    /// microservice can change its views without redeploying the others.
    std::uint64_t request_fingerprint = 0;
  };

  /// `system` must outlive the catalog.
  explicit derived_catalog(const system_declaration& system);

  /// All entries. A view precedes its indexes.
  const std::map<derived_ref, entry>& entries() const noexcept { return entries_; }
  /// Returns null if the system does not declare `what`.
  const entry* find(const derived_ref& what) const noexcept;
  /// The fingerprint of a view or a finder (a declared query), on which two nodes must agree to exchange rows. Returns 0 for a plain read
  /// of a context's collection.
  std::uint64_t fingerprint_of(collection_id from, const finder_declaration* finder = nullptr) const noexcept;
  /// Whether fingerprint_of() returns this fingerprint for any collection or finder.
  bool has(std::uint64_t fingerprint) const noexcept;

  /// Returns the stored build state, or nullopt if there is none or it belongs to a different declaration.
  std::optional<build_state> state_of(const snapshot& s, const derived_ref& what) const;
  /// Returns the reason why the collection, or the index of `finder`, must not be read from this snapshot. Returns nullopt if it is
  /// completely built.
  std::optional<rejection> rejection_for(const snapshot& s, collection_id from, const finder_declaration* finder = nullptr) const;
  /// Returns one encoded row, or nullopt if it does not exist. During a state rebuild, an outdated state is rebuilt just for this read,
  /// provided that it has at most `fold_max` events and records. Otherwise the read is rejected.
  result<std::optional<std::string>> read_row(const snapshot& s, collection_id from, std::uint64_t id, std::uint32_t fold_max) const;

 private:
  const entry* find(collection_id from, const finder_declaration* finder) const noexcept;

  std::map<derived_ref, entry> entries_;
  type_catalog types_;
};

/// Returns the finder (the declared query) to which an index entry with this owner belongs.
inline derived_ref finder_of(const index_owner& owner) { return {{owner.kind == 'v', owner.collection}, owner.finder}; }

/// The rejection for a read of a view or a query that the stored data, or another node, declare differently than this node.
rejection declaration_mismatch();

/// The build states that change when this system starts on the data. A value of nullopt means that the build state is deleted.
std::map<derived_ref, std::optional<build_state>> changed_builds(const snapshot& s, const system_declaration& system);
/// Stores the build states of everything that has to be built or removed (build.hpp). It must be committed before any row is written under
/// this declaration.
void plan_builds(write_transaction& tx, const system_declaration& system);

}  // namespace crema::storage
