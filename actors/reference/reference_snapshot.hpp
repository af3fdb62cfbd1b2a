// The decoded reference data of all shards, as rules read them. A copy shares its rows with the original, so a decision keeps its snapshot
// while a change makes the next one, and that change costs only the changed rows (ADR 167).
//
// Thread-safety: as persistent_map.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/reference/persistent_map.hpp"
#include "storage/tables/reference_delta.hpp"

namespace crema::actors {

class reference_snapshot {
 public:
  /// The rows of one context.
  class collection {
   public:
    /// These stay valid while any snapshot has the same rows.
    reference_rows rows() const noexcept;
    const reference_row* with_id(std::uint64_t id) const;
    const reference_row* with_key(std::string_view key) const;

    /// Whether another version of the context has produced one of the rows.
    bool has_outdated_rows() const noexcept { return outdated_ > 0; }
    /// Throws decode_error if a row could not be decoded. No row must be used then.
    void require_readable() const;

   private:
    friend class reference_snapshot;
    struct listed_row {
      reference_row row;  // without a state if it could not be decoded
      std::string key;
      shard_id owner = 0;
      bool is_outdated = false;
    };
    using rows_by_id = persistent_map<std::uint64_t, listed_row>;

    void put(const map_edit& edit, const context_declaration& context, shard_id owner, const storage::reference_delta::entry& e);
    void erase(const map_edit& edit, std::uint64_t id);
    void erase_all_of(const map_edit& edit, shard_id owner);
    void forget(const map_edit& edit, const listed_row& old, std::string_view next_key);

    rows_by_id by_id_;
    persistent_map<std::string, std::uint64_t> ids_by_key_;
    std::size_t outdated_ = 0, unreadable_ = 0;
    std::string decode_failure_;  // the last one
  };

  /// Without rows. `system` must outlive it.
  reference_snapshot(const system_declaration& system, shard_id shards);

  /// `delta` is whole, or continues from the rows that this snapshot has of that owner.
  void apply(shard_id owner, const storage::reference_delta& delta);

  const collection& of(const context_declaration& context) const { return collections_[context.index]; }
  /// Of the version of that owner's rows.
  std::uint64_t hash_of(shard_id owner) const { return hashes_[owner]; }

 private:
  const system_declaration* system_;
  std::vector<collection> collections_;  // by context
  std::vector<std::uint64_t> hashes_;    // by owner
};

}  // namespace crema::actors
