// A global view is a view that is built from the events of all shards, because it declares no rule that would keep each row and its events
// within one shard (ADR 137). The first shard of the view's microservice stores all rows of the view, and builds them from the merged
// journals.
//
// If records of different shards do not depend on each other, the order in which the view applies them depends on when they arrived. That
// order cannot be derived again, so it is stored with the rows. Two readers need it to compute the same rows: `crema verify`, and the copy
// of the view in another database. Format: docs/internals/formats/tables.md.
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

/// The prefix of the view's keys in the table `meta`. FROZEN.
std::string global_view_prefix(stored_id view);
inline constexpr std::string_view global_views_prefix = "global/";
/// The key in `meta` that requests a rebuild. While it exists, the view must be cleared and built again, because an erasure has changed
/// records in some shard.
std::string rebuild_request_key(stored_id view);
/// Whether the view's rows may contain personal data, or anything that is derived from personal data.
bool may_have_personal_data(const view_declaration& view);

/// Whether the view reads this shard's journal. If a single shard records all of the view's events, the view reads only that shard.
/// Otherwise it also reads the other shards that have aggregates, to establish the causal order.
bool reads_shard(const system_declaration& system, const view_declaration& view, shard_position shard);

/// Returns a copy of the record that has only what is needed to apply it to the view, and to order it after the records that it depends on.
/// The view's shard may store this copy while it waits for those records. An erasure of personal data would not find the stored copy, so
/// the copy must carry no unnecessary personal data.
record_ptr reduced_for(const view_declaration& view, const journal_record& whole);

/// The stored list of the records that a global view has applied, in the order in which it applied them.
struct applied_order {
  std::uint64_t build = 0;  ///< changes each time the view is rebuilt; 0 if the view has applied nothing
  std::uint64_t count = 0;

  /// Reads the build number and the count of applied records. Throws decode_error.
  static applied_order read(const snapshot& first_shard, const view_declaration& view);
  /// Visits the applied records from position `from` on, until `visit` returns false, or until a shard's snapshot does not have the next
  /// record yet. Returns the position of the record at which it stopped, or `count` if it reached the end. Throws storage_error or
  /// decode_error.
  static std::uint64_t visit(std::span<const snapshot* const> shards, const view_declaration& view, const type_catalog& types,
                             std::uint64_t from, const std::function<bool(const record_ptr&)>& visit);
};

/// Restores the stored positions and deferred records of the view into a new merge, and returns its applied order. Returns nullopt if the
/// view has stored nothing yet. Throws decode_error.
std::optional<applied_order> read_sources(const snapshot& first_shard, const view_declaration& view, const type_catalog& types,
                                          causal_merge& into);

/// Builds the rows of one global view. Only one thread at a time may use an object. After an exception, discard the object; a new one
/// resumes from the last commit.
class global_view {
 public:
  /// If the view has no build number (applied_order::build) yet, it gets the number `new_build`. Throws as the constructor of projection
  /// does. All arguments must outlive this object.
  global_view(const view_declaration& view, const store& first_shard, const type_catalog& types, std::uint64_t new_build);

  causal_merge& sources() noexcept { return sources_; }
  /// Call it with each record that sources() releases. Returns whether the record had events for the view. Throws as projection::apply()
  /// does.
  bool apply(const record_ptr& released);
  /// Returns the changes since the last call, including the positions in all journals. Returns nullopt if the changes are not worth a
  /// commit, unless `always` is true. The changes must be committed before the next apply().
  std::optional<commit_item> take(bool always);

 private:
  const view_declaration& view_;
  const type_catalog& types_;
  projection rows_;
  causal_merge sources_;
  applied_order order_;
  std::vector<record_ref> applied_;  // the records with events for the view since the last take()
  std::size_t unwritten_ = 0;        // how many records were passed to apply() since the last commit
};

}  // namespace crema::storage
