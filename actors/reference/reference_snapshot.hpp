// The decoded reference data of all shards, in the form in which rules read it. A copy of a snapshot shares its rows with the original. So
// a rule can keep its snapshot while a change creates the next snapshot, and the cost of that change depends only on the changed rows
// (ADR 167).
//
// Different copies may be used on different threads. One object must not be changed while another thread reads or copies it.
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
    struct listed_row {
      reference_row row;  ///< has no state if the row could not be decoded
      std::string key;
      shard_id owner = 0;
      bool is_outdated = false;
    };

    /// The results of these three functions stay valid for as long as any snapshot has the same rows.
    reference_rows rows() const noexcept;
    const listed_row* with_id(std::uint64_t id) const { return by_id_.find(id); }
    const listed_row* with_key(std::string_view key) const;

    /// Whether any row was produced by another version of the context, and has not been rebuilt yet.
    bool has_outdated_rows() const noexcept { return outdated_ > 0; }
    /// Throws decode_error if any row could not be decoded. In that case, no row of the collection may be used.
    void require_readable() const;

   private:
    friend class reference_snapshot;
    using rows_by_id = persistent_map<std::uint64_t, listed_row>;

    void put(const map_edit& edit, const context_declaration& context, shard_id owner, const storage::reference_delta::entry& e);
    void erase(const map_edit& edit, std::uint64_t id);
    void erase_all_of(const map_edit& edit, shard_id owner);
    void forget(const map_edit& edit, const listed_row& old, std::string_view next_key);

    rows_by_id by_id_;
    persistent_map<std::string, std::uint64_t> ids_by_key_;
    std::size_t outdated_ = 0, unreadable_ = 0;
    std::string decode_failure_;  // the error of the last row that could not be decoded
  };

  /// Creates a snapshot without rows. `system` must outlive the snapshot.
  reference_snapshot(const system_declaration& system, shard_id shards);

  /// Applies changes to the rows of the shard `owner`. `delta` must either contain all rows of that shard, or continue from the version
  /// that this snapshot has.
  void apply(shard_id owner, const storage::reference_delta& delta);

  const collection& of(const context_declaration& context) const { return collections_[context.index]; }

 private:
  const system_declaration* system_;
  std::vector<collection> collections_;  // by context
  std::vector<std::uint64_t> hashes_;    // by owner
};

}  // namespace crema::actors
