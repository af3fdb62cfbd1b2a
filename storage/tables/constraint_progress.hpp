// How far the existing rows of a context have been checked against its constraints in one shard, and which rows violate them. The progress
// is part of the shard's data, so it survives a crash and is replicated. Format: docs/internals/formats/tables.md.
//
// A finished check stays valid, because each later step is checked before it is recorded. So a check begins again only if its *basis*
// changes: the declaration, or the data by other means than a step.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// The prefix of this file's keys in the table `meta`. FROZEN.
inline constexpr std::string_view constraint_keys_prefix = "constraints/";

struct constraint_progress {
  static constexpr std::size_t listed_max = 50;

  std::uint64_t basis = 0;
  std::uint64_t reached_id = 0;  ///< the walk has checked the rows up to this id
  std::uint64_t last_id = 0;     ///< where the walk ends; newer rows were checked when they were written
  /// The constraint that each row violates, by id. The text is empty if the row could not be checked.
  std::map<std::uint64_t, std::string> listed{};
  std::uint64_t unlisted = 0;           ///< how many further rows violated a constraint when the walk passed them
  std::uint64_t first_unlisted_id = 0;  ///< the first row for which the list had no room, or 0

  bool is_walking() const noexcept { return reached_id < last_id; }
  /// Notes the result for the next row of the walk, or for a listed row. `finding` is a value for `listed`, or nullopt if the row is fine.
  void note(std::uint64_t id, const std::optional<std::string>& finding);
  /// Lets the walk return to the rows that are not listed, once the list has enough room to make that worthwhile.
  void resume_if_list_has_room();

  std::string encode() const;
  friend bool operator==(const constraint_progress&, const constraint_progress&) = default;
};

std::string constraint_progress_key(const context_declaration& context);
/// The contexts with constraints whose aggregates this shard may hold.
std::vector<const context_declaration*> constrained_contexts(const system_declaration& system, shard_position place);

// The following functions throw storage_error or decode_error.

/// Returns the stored progress, or nullopt if no check has begun on the current basis.
std::optional<constraint_progress> read_constraint_progress(const snapshot& s, const system_declaration& system,
                                                            const context_declaration& context);
/// The progress of a check that begins with this snapshot.
constraint_progress begin_constraint_check(const snapshot& s, const system_declaration& system, const context_declaration& context);
/// Returns the write to the table `meta` that makes all checks of the shard begin again.
std::pair<std::string, std::string> request_constraint_checks(const snapshot& s);
/// Erases the progress that this declaration makes obsolete, so that it cannot count for a later declaration that is equal to an earlier
/// one. Completes the check of each context without rows. It must be committed before any row is written under this declaration.
void plan_constraint_checks(write_transaction& tx, const system_declaration& system, shard_position place);

}  // namespace crema::storage
