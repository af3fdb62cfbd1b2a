// Restores a downloaded backup into an empty directory, by copy or by replay. Called by `crema restore`, while no node uses the data.
#pragma once

#include "storage/maintenance/maintenance.hpp"

namespace crema::recovery {

/// The point to restore to. At most one field is set; with neither, everything is restored.
struct restore_target {
  std::optional<std::uint64_t> sequence;  ///< offset of the last event to keep
  std::optional<timestamp> time;          ///< the time of the last record to keep
};

struct restore_report {
  std::uint64_t records = 0;
  std::uint64_t last_offset = 0;                    ///< the offset of the last event that is kept
  timestamp last_time;                              ///< the time of the record with that event
  std::map<std::string, std::uint64_t> records_of;  ///< the number of records, by context
  std::vector<std::string> stopped;                 ///< contexts that an operator has stopped; they stay stopped
  /// External services whose calls are paused after the restore, if the settings use them.
  std::vector<std::string> paused;
  std::vector<std::string> not_kept;  ///< what the restored data lack, one phrase for each item
  /// Kept records that depend on lost records, one phrase each. See restore_cut.
  std::vector<std::string> inconsistent;
};

/// Converts a restore target to an offset. A time selects the last record at or before that time, which requires reading the whole journal.
/// Backward steps of the clock under a second are tolerated.
///
/// Throws storage_error (format), with the valid range, in these cases:
/// - The offset is not in the journal.
/// - The time is after `now`, or before the first record.
/// - The time is after both the last record and `complete_until`.
/// - The time is ambiguous. The error then lists the candidate offsets.
restore_target resolve_target(const storage::data_source& from, const system_declaration& system, const restore_target& target,
                              timestamp now, timestamp complete_until = {});

/// Returns the time up to which a restore keeps all events, given that each shard's copy has all its events up to `copied_until`.
timestamp restorable_until(const storage::data_source& from, const system_declaration& system, timestamp copied_until);

/// A dry run: reports what restore() would keep. It writes nothing, and throws the same errors as restore(). `shards` is the number of
/// shards to restore into, or 0 to keep the number.
restore_report plan_restore(const storage::data_source& from, const system_declaration& system, const restore_target& resolved,
                            const storage::job_options& job = storage::progress_to_stderr, shard_id shards = 0);

/// Replays the journal of `from` into the empty stores `to`, up to a target from resolve_target(). The number of shards may differ
/// (redistribution.hpp). If a transaction's coordinator record lies beyond the target, none of its steps is kept.
///
/// The restored data begin a new timeline with the random id `new_timeline`. `generation` is their generation (epoch_history.hpp); if it is
/// 0, `new_timeline` is used. Calls to external services stay paused until something that is recorded after `now` resumes them
/// (restore_marks.hpp).
///
/// Throws storage_error: format (`to` is not empty, or `from` belongs to another system or lacks a shard), corrupt (a record of `from` is
/// damaged), and write errors. Throws restored_without_view if a projection fails.
restore_report restore(const storage::data_source& from, const storage::data_target& to, const system_declaration& system,
                       std::uint64_t new_timeline, const restore_target& resolved,
                       const storage::job_options& job = storage::progress_to_stderr, timestamp now = {}, std::uint64_t generation = 0);

/// Thrown if a view's projection has failed on a record. Apart from that view, the restored data are complete.
struct restored_without_view : std::runtime_error {
  restored_without_view(const std::string& why, restore_report kept) : std::runtime_error(why), report(std::move(kept)) {}
  restore_report report;
};

/// Returns the generation (the id that all shards of a system share) for an automatic restore, in which each node restores the whole backup
/// independently. All nodes that restore the same backup to the same point compute the same id.
std::uint64_t generation_of_automatic_restore(const storage::data_source& from);

/// Thrown by restore_by_copy(), with the reason why a copy is not enough. The target has no data then, and restore() can be used instead.
struct needs_replay : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Restores a whole backup into the same number of shards by copying its files, and verifies every checksum meanwhile. `from` must be
/// opened from the directories `backup`, whose pages must be safe to copy (page_check.hpp). If `to` is empty, this is a dry run. Throws
/// needs_replay, and the same errors as restore().
restore_report restore_by_copy(const storage::data_source& from, const std::vector<std::filesystem::path>& backup,
                               const std::vector<std::filesystem::path>& to, const storage::node_store_options& options,
                               const system_declaration& system, std::uint64_t new_timeline, const storage::job_options& job, timestamp now,
                               std::uint64_t generation = 0);

std::string to_text(const restore_report& report);

}  // namespace crema::recovery
