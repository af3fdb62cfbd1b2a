// Offline work on a data directory: is everything on disk what the journal says (verify), views made anew, and a backup copied
// or replayed into an empty directory (restore).
//
// Called by app/commands/offline.cpp (`crema verify`, `crema restore`), with no node running on the store.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include "storage/journal/stored_journal.hpp"
#include "storage/maintenance/forget.hpp"
#include "storage/maintenance/job_options.hpp"
#include "storage/node_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Data as they lie: one store, or one of each shard.
template <class Store>
struct shard_stores : std::vector<Store*> {
  shard_stores(Store& only) : std::vector<Store*>{&only} {}  // NOLINT(google-explicit-constructor)
  explicit shard_stores(const std::vector<std::unique_ptr<store>>& shards) {
    for (const auto& s : shards) this->push_back(s.get());
  }
};
using data_source = shard_stores<const store>;
using data_target = shard_stores<store>;

/// The journals of all shards as one, in the order of their events.
/// Of several shards, those records that all of them have come to: a message is never there without its sender's record.
class merged_log {
 public:
  explicit merged_log(const data_source& from);

  struct entry {
    shard_id shard = 0;
    raw_record raw;
  };
  /// Its body dies with the next call. Throws as journal_reader does.
  std::optional<entry> next();
  /// Of its first event, among those of all shards.
  std::uint64_t offset_of(const entry& e) const noexcept { return e.raw.sequence * shards_.size() + e.shard; }
  /// Behind the last one.
  std::uint64_t end_offset() const noexcept { return end_ * shards_.size(); }

 private:
  struct one {
    std::unique_ptr<snapshot> now;
    std::unique_ptr<journal_reader> log;
    std::optional<raw_record> front;
  };
  std::vector<one> shards_;
  std::optional<shard_id> given_;
  std::uint64_t end_;  // a sequence
};

/// "order"; "context 7" where a damaged record names one that the system does not have.
std::string context_name(const system_declaration& system, std::uint16_t context);

struct verify_report {
  std::uint64_t records = 0, events = 0, aggregates = 0, rows = 0, view_rows = 0, index_entries = 0, outbox_entries = 0, timers = 0,
                idempotency_keys = 0, dead_letters = 0;
  std::uint64_t last_offset = 0;          ///< of the last event or bookkeeping record, 0 for an empty journal
  std::uint64_t view_records_behind = 0;  ///< records that the views had not taken in yet: they do so at the next start
  std::chrono::milliseconds elapsed{0};
  std::vector<std::string> faults;  ///< one sentence each, with the place; at most faults_max
  std::uint64_t faults_total = 0;
  std::string advice;              ///< what mends them, where that is not what mends most
  std::vector<std::string> notes;  ///< no faults, but worth knowing: records that were dated by a wrong clock; at most notes_max
  bool readable = true;            ///< false: the file's pages are damaged, and nothing else was looked at; then there are faults

  static constexpr std::size_t faults_max = 100, notes_max = 100;
  bool clean() const noexcept { return faults_total == 0; }
};

/// Compares everything that is derived with what the journal derives. Never modifies; damage is a fault in the report, and only what
/// keeps the store from being read at all is thrown (storage_error). Reads the journal once, and again only for each `aggregates_max`
/// that are half-way at one time. Memory: those, a tenth as many rows of each view, and a bit for each other view row.
inline constexpr std::size_t verify_aggregates_max = 1'000'000;
verify_report verify(const store& s, const system_declaration& system, const job_options& job = progress_to_stderr,
                     std::size_t aggregates_max = verify_aggregates_max);

/// Deletes all views, then projects the whole journal again. Until that has ended, the data are not served (format.hpp: making). If a view
/// throws, so does this, and a node goes on building the unfinished views.
void rebuild_views(store& s, const system_declaration& system, const job_options& job);

/// The same, then verifies.
verify_report rebuild_and_verify(store& s, const system_declaration& system, const job_options& job = progress_to_stderr);

/// Before a node goes on from there: where the store has doubts that it is whole (store::doubt), all of it is verified, and accepted
/// where nothing is at fault. Throws storage_error (corrupt) otherwise.
void check_whole(store& s, const system_declaration& system, const job_options& job = progress_to_stderr);

/// Throws what check_whole throws, of a report that is not clean.
[[noreturn]] void refuse_what_is_not_whole(const std::string& doubt, const verify_report& report);

std::string to_text(const verify_report& report);
std::string to_json(const verify_report& report);

/// Up to where to restore: all of it where neither is set; at most one is.
struct restore_target {
  std::optional<std::uint64_t> sequence;  ///< offset of the last event to keep
  std::optional<timestamp> time;          ///< of the last record to keep
};

struct restore_report {
  std::uint64_t records = 0;
  std::uint64_t last_offset = 0;                    ///< of the last event kept
  timestamp last_time;                              ///< of its record
  std::map<std::string, std::uint64_t> records_of;  ///< by context
  std::size_t respelled = 0;                        ///< spellings of phone numbers that were rewritten
  std::vector<std::string> stopped;                 ///< contexts that an operator has stopped; they stay so
  std::vector<std::string> paused;                  ///< external services: those in use get no calls at first
  std::vector<std::string> not_kept;                ///< what the restored data lack: one phrase each
};

/// A target as an offset. A time keeps everything up to the last record that is not later; a clock that ran back by less than a second is
/// no reason to ask. Reads the whole journal for a time, none of it for an offset.
/// Throws storage_error (format) for what cannot be meant, with the range that can: an offset that is not in the journal, a time in the
/// future of `now` or before the first record; and for a time that came more than once, with the offsets among which to choose.
restore_target resolve_target(const data_source& from, const system_declaration& system, const restore_target& target, timestamp now);

/// What `restore` would keep. Writes nothing, and throws as it does. `shards`: into how many; 0: as before.
restore_report plan_restore(const data_source& from, const system_declaration& system, const restore_target& resolved,
                            const job_options& job = progress_to_stderr, eraser* forgets = nullptr, shard_id shards = 0);

/// Replays the journal of `from` into the empty `to`, which may have another number of shards (redistribution.hpp), up to a target that
/// resolve_target gave. A chain that the cut leaves half-finished is undone at the next start. What follows is another history than what
/// followed in `from`: `new_history` is its id, random. `forgets` comes new, and takes out what is personal of those whom it has to.
/// Calls to external services stay paused until something that is recorded after `now` resumes them (restore_marks.hpp).
/// Throws storage_error: format (`to` is not empty, `from` is of another system or lacks a shard, there is nothing of somebody who is to be
/// forgotten), corrupt (a record of `from` is damaged), and what a write throws.
restore_report restore(const data_source& from, const data_target& to, const system_declaration& system, std::uint64_t new_history,
                       const restore_target& resolved, const job_options& job = progress_to_stderr, eraser* forgets = nullptr,
                       timestamp now = {});

/// Why restore_by_copy did not copy. It has left no data in the target, and `restore` can do the work.
struct needs_replay : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Restores all of a backup into the same number of shards: copies its files, and checks every checksum meanwhile. `from` is opened from
/// the directories `backup`, whose pages are fit to copy (page_check.hpp). Without directories `to`, it is a dry run.
/// Throws needs_replay, and what `restore` throws.
restore_report restore_by_copy(const data_source& from, const std::vector<std::filesystem::path>& backup,
                               const std::vector<std::filesystem::path>& to, const node_store_options& options,
                               const system_declaration& system, std::uint64_t new_history, const job_options& job, timestamp now);

std::string to_text(const restore_report& report);

}  // namespace crema::storage
