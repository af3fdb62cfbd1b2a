// A view without a placement, with several shards (docs/adr/0137). The first shard of its microservice has its rows, and projects the
// merged journals of all.
//
// The order of independent records depends on when they arrived, and cannot be derived again. So it is stored with the rows, for those who
// must come to the same rows: `verify`, and the copy in another database. Format: docs/formats/tables.md.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/journal/causal_merge.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

/// What all of the view's own keys in the table `meta` begin with. FROZEN.
std::string global_view_prefix(stored_id view);
inline constexpr std::string_view global_views_prefix = "global/";
/// Present: the view must be cleared and built again, because records have changed in some shard.
std::string rebuild_request_key(stored_id view);
/// Whether its rows may have personal data, or anything that is derived from them.
bool takes_personal_data(const view_declaration& view);

/// Whether the view reads this shard's journal. If one shard records all of its events, their order needs no other.
bool reads_shard(const system_declaration& system, const view_declaration& view, shard_position shard);

/// The record without all that the view and its order do not need. The first shard may store it for a while, where no erasure looks.
record_ptr reduced_for(const view_declaration& view, const journal_record& whole);

/// Which records a view has shown, in their order.
struct shown_order {
  std::uint64_t build = 0;  ///< differs each time that the view is built anew; 0: it has shown nothing
  std::uint64_t count = 0;

  /// Throws decode_error.
  static shown_order read(const snapshot& first_shard, const view_declaration& view);
  /// Visits the records from the `from`th on, until `visit` returns false. Returns the number of the first one that it has not seen: less
  /// than `count` also if a shard's snapshot lacks that record. Throws storage_error or decode_error.
  static std::uint64_t visit(std::span<const snapshot* const> shards, const view_declaration& view, const type_catalog& types,
                             std::uint64_t from, const std::function<bool(const record_ptr&)>& visit);
};

/// Belongs to one thread at a time. After an exception, discard it; a new one resumes from what was committed.
class global_view {
 public:
  /// `new_build`: see shown_order::build. Throws as projection does. All arguments outlive it.
  global_view(const view_declaration& view, const store& first_shard, const type_catalog& types, std::uint64_t new_build);

  causal_merge& sources() noexcept { return sources_; }
  /// Call it with each record that is taken from the sources. Returns whether the view has shown it. Throws as projection::apply().
  bool apply(const record_ptr& released);
  /// The changes since the last call, with the positions. Nothing if there are none worth a commit, unless `always`. They must be committed
  /// before the next apply().
  std::optional<commit_item> take(bool always);

 private:
  const view_declaration& view_;
  const type_catalog& types_;
  projection rows_;
  causal_merge sources_;
  shown_order order_;
  std::vector<record_ref> shown_;  // since the last take
  std::size_t unwritten_ = 0;      // records, likewise
};

}  // namespace crema::storage
