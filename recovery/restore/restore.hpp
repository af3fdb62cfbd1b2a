// Restores a downloaded backup into an empty directory, by copy or by replay. Called by `crema restore`, while no node uses the data.
#pragma once

#include "storage/maintenance/maintenance.hpp"

namespace crema::storage {

/// The point to restore to. At most one field is set; with neither, everything is restored.
struct restore_target {
  std::optional<std::uint64_t> sequence;  ///< offset of the last event to keep
  std::optional<timestamp> time;          ///< of the last record to keep
};

struct restore_report {
  std::uint64_t records = 0;
  std::uint64_t last_offset = 0;                    ///< of the last event kept
  timestamp last_time;                              ///< of its record
  std::map<std::string, std::uint64_t> records_of;  ///< by context
  std::vector<std::string> stopped;                 ///< contexts that an operator has stopped; they stay so
  std::vector<std::string> paused;                  ///< external services: those in use get no calls at first
  std::vector<std::string> not_kept;                ///< what the restored data lack: one phrase each
  std::vector<std::string> inconsistent;            ///< see restore_cut
};

/// Converts a target to an offset. A time selects the last record at or before it; backward clock steps under a second are tolerated. Reads
/// the whole journal for a time, and none of it for an offset.
/// Throws storage_error (format) with the valid range if the offset is not in the journal, or the time is after `now`, before the first
/// record or after the last. For an ambiguous time, the error lists the candidate offsets.
/// A time after the last record is accepted up to `complete_until`.
restore_target resolve_target(const data_source& from, const system_declaration& system, const restore_target& target, timestamp now,
                              timestamp complete_until = {});

/// Up to when a restore keeps all events, if each shard has those up to `copied_until`.
timestamp restorable_until(const data_source& from, const system_declaration& system, timestamp copied_until);

/// What `restore` would keep. Writes nothing, and throws as it does. `shards`: into how many; 0: as before.
restore_report plan_restore(const data_source& from, const system_declaration& system, const restore_target& resolved,
                            const job_options& job = progress_to_stderr, shard_id shards = 0);

/// Replays the journal of `from` into the empty `to`, up to a target from resolve_target. The shard count may differ (redistribution.hpp).
/// A chain whose root lies beyond the target leaves no step. The restored data begin a new history with the random id
/// `new_history`. Calls to external services stay paused until something recorded after
/// `now` resumes them (restore_marks.hpp).
/// `origin`: as in lineage.hpp; 0: `new_history` serves.
/// Throws storage_error: format (`to` is not empty, `from` belongs to another system or lacks a shard),
/// corrupt (a record of `from` is damaged), and write errors. Throws restored_without_view.
restore_report restore(const data_source& from, const data_target& to, const system_declaration& system, std::uint64_t new_history,
                       const restore_target& resolved, const job_options& job = progress_to_stderr, timestamp now = {},
                       std::uint64_t origin = 0);

/// A view has failed on a record. The restored data are complete otherwise.
struct restored_without_view : std::runtime_error {
  restored_without_view(const std::string& why, restore_report kept) : std::runtime_error(why), report(std::move(kept)) {}
  restore_report report;
};

/// The origin for nodes that each restore all of one backup by themselves. It is the same for all that have the same cut.
std::uint64_t origin_of_automatic_restore(const data_source& from);

/// Why restore_by_copy did not copy. It has left no data in the target, and `restore` can do the work.
struct needs_replay : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Restores all of a backup into the same number of shards: copies its files, and checks every checksum meanwhile. `from` is opened from
/// the directories `backup`, whose pages are fit to copy (page_check.hpp). Without directories `to`, it is a dry run.
/// Throws needs_replay, and what `restore` throws.
restore_report restore_by_copy(const data_source& from, const std::vector<std::filesystem::path>& backup,
                               const std::vector<std::filesystem::path>& to, const node_store_options& options,
                               const system_declaration& system, std::uint64_t new_history, const job_options& job, timestamp now,
                               std::uint64_t origin = 0);

std::string to_text(const restore_report& report);

}  // namespace crema::storage
