// Offline maintenance of a data directory: verifying the stored data against the journal, and rebuilding views.
//
// Called by app/commands/offline.cpp (`crema verify`), with no node running on the store.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include "recovery/restore/restore_cut.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/maintenance/job_options.hpp"
#include "storage/node_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// A data set: a single store, or one store per shard.
template <class Store>
struct shard_stores : std::vector<Store*> {
  shard_stores(Store& only) : std::vector<Store*>{&only} {}  // NOLINT(google-explicit-constructor)
  template <class Owner>
  explicit shard_stores(const std::vector<Owner>& shards) {
    for (const auto& s : shards) this->push_back(&*s);
  }
};
struct data_source : shard_stores<const store> {
  using shard_stores::shard_stores;
  restore_cut cut = {};  ///< without ends: the sequence that all shards have reached
};
using data_target = shard_stores<store>;

/// Merges the journals of all shards in event order. Stops at their cut, so a message never appears without its sender's record.
class merged_log {
 public:
  /// It may begin a little before the sequence `first`.
  explicit merged_log(const data_source& from, std::uint64_t first = 0);

  struct entry {
    shard_id shard = 0;
    raw_record raw;
  };
  /// Its body is valid until the next call. Throws as journal_reader does.
  std::optional<entry> next();
  /// The global offset of the entry's first event.
  std::uint64_t offset_of(const entry& e) const noexcept { return e.raw.sequence * shards_.size() + e.shard; }
  /// The offset after the last event.
  std::uint64_t end_offset() const noexcept { return end_ * shards_.size(); }
  /// The sequence before which the shard is read.
  std::uint64_t end_of(shard_id shard) const { return shards_[shard].end; }

 private:
  struct one {
    std::unique_ptr<snapshot> now;
    std::unique_ptr<journal_reader> log;
    std::optional<raw_record> front;
    std::uint64_t end = 0;
  };
  std::vector<one> shards_;
  std::optional<shard_id> given_;
  std::uint64_t end_ = 0;  // the highest of the shards
};

/// "order"; "context 7" where a damaged record names one that the system does not have.
std::string context_name(const system_declaration& system, std::uint16_t context);

struct verify_report {
  std::uint64_t records = 0, events = 0, aggregates = 0, rows = 0, view_rows = 0, index_entries = 0, outbox_entries = 0, timers = 0,
                idempotency_keys = 0, dead_letters = 0;
  std::uint64_t last_offset = 0;          ///< of the last event or bookkeeping record, 0 for an empty journal
  std::uint64_t view_records_behind = 0;  ///< records that the views will apply at the next start
  std::chrono::milliseconds elapsed{0};
  std::vector<std::string> faults;  ///< one sentence each, with the place; at most faults_max
  std::uint64_t faults_total = 0;
  std::uint64_t failed_builds = 0;  ///< faults that are no damage: a node starts, and retries them
  bool has_open_items = false;      ///< one more such fault: only a running node can settle them
  std::string advice;               ///< how to repair them, if the usual advice does not apply
  std::vector<std::string> notes;   ///< no faults, but worth knowing: records that were dated by a wrong clock; at most notes_max
  bool readable = true;             ///< false: the file's pages are damaged, and nothing else was looked at; then there are faults

  static constexpr std::size_t faults_max = 100, notes_max = 100;
  bool clean() const noexcept { return faults_total == 0; }
};

/// Compares everything that is derived with what the journal derives. Never modifies; damage is a fault in the report, and only what
/// keeps the store from being read at all is thrown (storage_error). Reads the journal once, and again only for each `aggregates_max`
/// that are half-way at one time. Memory: those, a tenth as many rows of each view, and a bit for each other view row.
inline constexpr std::size_t verify_aggregates_max = 1'000'000;
verify_report verify(const store& s, const system_declaration& system, const job_options& job = progress_to_stderr,
                     std::size_t aggregates_max = verify_aggregates_max);

/// Checks what no single shard can tell, after verify() of each: that a key names one aggregate, the books whose amounts may cross
/// shards, and the views without a placement. Only `faults`, `notes`, `records`, `view_rows` and `elapsed` are set.
verify_report verify_across_shards(const data_source& shards, const system_declaration& system,
                                   const job_options& job = progress_to_stderr);

/// Deletes all views, then projects the whole journal again. Until that has ended, the data are not served (format.hpp: making). If a view
/// throws, so does this, and a node goes on building the unfinished views.
void rebuild_views(store& s, const system_declaration& system, const job_options& job);

/// The same, then verifies.
verify_report rebuild_and_verify(store& s, const system_declaration& system, const job_options& job = progress_to_stderr);

/// Call before a node serves the store. If the store is in doubt (store::integrity_warning), verifies all of it, and then accepts it or
/// throws storage_error (corrupt).
void check_integrity(store& s, const system_declaration& system, const job_options& job = progress_to_stderr);

/// Throws the error of check_integrity for a report that is not clean.
[[noreturn]] void throw_integrity_error(const std::string& integrity_warning, const verify_report& report);

std::string to_text(const verify_report& report);
std::string to_json(const verify_report& report);

}  // namespace crema::storage
