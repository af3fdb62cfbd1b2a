// The stored state of each view and finder index: the declaration that it was built from, and its build progress. The state is part of the
// shard's data, so it survives a crash, is replicated, and is in every backup. Format: docs/formats/tables.md.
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

/// A view, a context's states, or the index of one finder, by the ids that its keys have.
struct derived_ref {
  collection_id collection;
  std::optional<stored_id> finder{};  ///< absent: the rows themselves

  bool is_states() const noexcept { return !collection.view && !finder; }
  /// In the table `meta`.
  std::string key() const;
  friend auto operator<=>(const derived_ref&, const derived_ref&) = default;
};

/// The values are on disk.
enum class build_phase : std::uint8_t {
  complete = 0,
  clearing = 1,  ///< what another declaration left is being deleted; `filling` follows
  filling = 2,
  removing = 3,  ///< it is no longer declared; the state is deleted last
};

struct build_state {
  derived_ref of;
  std::string name;               ///< its path: "mypages", "orders/search/findByQty"
  std::uint64_t fingerprint = 0;  ///< of its declaration, or a context's version; 0 while it is being removed
  build_phase phase = build_phase::complete;
  bool failed = false;        ///< the last step failed
  std::uint64_t done = 0;     ///< of this phase: keys examined, journal offsets of a view, or rows
  std::uint64_t total = 0;    ///< while filling: the estimate of `done` at the end
  std::string next{};         ///< where the next step begins; empty: at the beginning. A view that is filling has its checkpoint instead
  std::uint64_t last_id = 0;  ///< while rows are walked: later rows are complete when they are written

  /// The same view or finder at the beginning of a phase.
  build_state entering(build_phase next_phase) const { return {of, name, fingerprint, next_phase}; }
  /// "clearing", "building", "removing", "failed" or "complete".
  std::string_view status() const noexcept;
  /// "42 % (4200 of 10000 records)".
  std::string progress() const;
  std::string encode() const;
};

/// What the keys of all states begin with; those of views and their finders go on with 'v'.
inline constexpr std::string_view build_states_prefix = "built/";

/// These throw storage_error or decode_error.
std::optional<build_state> read_build_state(const snapshot& s, const derived_ref& of);
std::vector<build_state> read_build_states(const snapshot& s);
/// Whether the context's states are being folded again.
bool is_refolding(const snapshot& s, const context_declaration& context);
/// Those that are not complete.
std::vector<build_state> unfinished_builds(const snapshot& s);

}  // namespace crema::storage
