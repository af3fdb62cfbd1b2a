// The stored state of each view and finder index: the declaration that it was built from, and its build progress. The state is part of the
// shard's data, so it survives a crash, is replicated, and is in every backup. Format: docs/internals/formats/tables.md.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// Identifies derived data by the ids in their keys: a view, the states of a context, or the index of one finder (a declared query).
struct derived_ref {
  collection_id collection;
  std::optional<stored_id> finder{};  ///< nullopt if this refers to the rows, not to an index

  bool is_states() const noexcept { return !collection.view && !finder; }
  /// The key of the build state in the table `meta`.
  std::string key() const;
  friend auto operator<=>(const derived_ref&, const derived_ref&) = default;
};

/// The phase of a build. The values are FROZEN, because they are stored.
enum class build_phase : std::uint8_t {
  complete = 0,
  clearing = 1,  ///< the data of an earlier declaration are being deleted; `filling` follows
  filling = 2,
  removing = 3,  ///< the view or index is no longer declared; its build state is deleted last
};

struct build_state {
  derived_ref of;
  std::string name;               ///< its path: "mypages", "orders/search/findByQty"
  std::uint64_t fingerprint = 0;  ///< the declaration's fingerprint, or the context's version; 0 during removal
  build_phase phase = build_phase::complete;
  bool failed = false;      ///< the last step failed
  std::uint64_t done = 0;   ///< the progress of this phase, in keys examined, journal offsets (for a view), or rows
  std::uint64_t total = 0;  ///< while filling: the estimate of `done` at the end
  /// The key at which the next step begins; empty at the beginning. A view that is being filled uses its checkpoint instead.
  std::string next{};
  std::uint64_t last_id = 0;  ///< the last row that the build must visit; newer rows are complete when they are written

  /// Returns the build state of the same view or index at the beginning of `next_phase`.
  build_state entering(build_phase next_phase) const { return {of, name, fingerprint, next_phase}; }
  /// Returns "clearing", "building", "removing", "failed" or "complete".
  std::string_view status() const noexcept;
  /// Describes the progress for operators, for example "42 % (4200 of 10000 rows)".
  std::string progress() const;
  std::string encode() const;
};

/// The prefix of the keys of all build states. For views and their indexes, a 'v' follows.
inline constexpr std::string_view build_states_prefix = "built/";

/// Returns the stored build state, if any. This function and the next three throw storage_error or decode_error.
std::optional<build_state> read_build_state(const snapshot& s, const derived_ref& of);
std::vector<build_state> read_build_states(const snapshot& s);
/// Whether the context's states are being rebuilt from their events.
bool is_rebuilding_states(const snapshot& s, const context_declaration& context);
/// The stored build states whose phase is not `complete`.
std::vector<build_state> unfinished_builds(const snapshot& s);

}  // namespace crema::storage
