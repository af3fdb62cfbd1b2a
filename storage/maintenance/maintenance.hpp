// Offline maintenance of a data directory: verifying the stored data against the journal, and rebuilding views.
//
// Called by app/commands/offline.cpp (`crema verify`), with no node running on the store.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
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
  /// Where to stop reading each shard's journal. If no ends are given, reading stops at the sequence that all shards have reached.
  restore_cut cut = {};
};
using data_target = shard_stores<store>;

/// Merges the journals of all shards in event order. Stops at a consistent cut (data_source::cut), so a message never appears without its
/// sender's record.
class merged_log {
 public:
  /// Reading may begin a little before the sequence `first`.
  explicit merged_log(const data_source& from, std::uint64_t first = 0);

  struct entry {
    shard_id shard = 0;
    raw_record raw;
  };
  /// Returns the next record, or nullopt at the end. The record's body is valid until the next call. Throws the same errors as
  /// journal_reader.
  std::optional<entry> next();
  /// The offset of the entry's first event in the merged order of all shards.
  std::uint64_t offset_of(const entry& e) const noexcept { return e.raw.sequence * shards_.size() + e.shard; }
  /// The offset after the last event.
  std::uint64_t end_offset() const noexcept { return end_ * shards_.size(); }
  /// Returns the sequence at which reading of this shard's journal stops. That sequence itself is not read.
  std::uint64_t end_of(shard_id shard) const { return shards_[shard].end; }

 private:
  struct one {
    std::unique_ptr<snapshot> now;
    std::unique_ptr<journal_reader> log;
    std::optional<raw_record> front;
    std::uint64_t end = 0;
  };
  std::vector<one> shards_;
  std::optional<shard_id> returned_;
  std::uint64_t end_ = 0;  // the highest `end` of all shards
};

/// Returns the context's name, such as "order". If a damaged record names a context that the system does not have, returns for example
/// "context 7".
std::string context_name(const system_declaration& system, std::uint16_t context);

struct verify_report {
  std::uint64_t records = 0, events = 0, aggregates = 0, rows = 0, view_rows = 0, index_entries = 0, outbox_entries = 0, timers = 0,
                idempotency_keys = 0, dead_letters = 0;
  std::uint64_t last_offset = 0;          ///< the offset of the last event or control record; 0 for an empty journal
  std::uint64_t view_records_behind = 0;  ///< records that the views will apply at the next start
  std::chrono::milliseconds elapsed{0};
  std::vector<std::string> faults;  ///< one sentence for each fault, with its location; at most faults_max
  std::uint64_t faults_total = 0;
  /// How many of the faults are failed builds of a view, an index or states. They are not damage: a node starts, and retries the builds.
  std::uint64_t failed_builds = 0;
  /// How many of the faults are violated constraints. They are not damage either: the rows are corrected on a running node.
  std::uint64_t violated_constraints = 0;
  /// Whether there are open items: inconsistencies that an operator must resolve after a loss of data. They count as one fault, but are not
  /// damage, and can be resolved only on a running node.
  bool has_open_items = false;
  std::string advice;  ///< how to repair the faults, if the usual advice does not apply
  /// Findings that are not faults, such as records that were dated by a wrong clock. There are at most notes_max.
  std::vector<std::string> notes;
  /// False if the file's pages are damaged. The report then has faults, and nothing else was checked.
  bool readable = true;

  static constexpr std::size_t faults_max = 100, notes_max = 100;
  bool clean() const noexcept { return faults_total == 0; }
};

/// verify() compares all derived data with what follows from the journal. It never modifies the store. Damage becomes a fault in the
/// report, and storage_error is thrown only if the store cannot be read at all.
///
/// It keeps an aggregate in memory from its first record to its last. It reads the journal once, and makes further passes only if more than
/// `aggregates_max` aggregates would be in memory at one time. It also needs memory for a tenth as many rows of each view, and one bit for
/// each other view row.
inline constexpr std::size_t verify_aggregates_max = 1'000'000;
verify_report verify(const store& s, const system_declaration& system, const job_options& job = progress_to_stderr,
                     std::size_t aggregates_max = verify_aggregates_max);

/// Checks what cannot be checked within one shard: that each key names only one aggregate, the invariants whose amounts may cross shards,
/// the constraints, and the views that are built from all shards. Call this after verify() of each shard. Of the report's counts, it sets
/// only `records` and `view_rows`.
verify_report verify_across_shards(const data_source& shards, const system_declaration& system,
                                   const job_options& job = progress_to_stderr);

/// Adds the violated constraints to the report as faults. A shard whose data are elsewhere is null in `shards`. verify() does this for a
/// system with one shard, and verify_across_shards() for any other.
void add_violated_constraints(verify_report& report, std::span<const store* const> shards, const system_declaration& system,
                              const job_options& job);

/// Deletes all views, and then projects the whole journal again. No node serves the data until that has finished (see format.hpp). If a
/// projection throws, this function throws too, and a node later continues to build the unfinished views.
void rebuild_views(store& s, const system_declaration& system, const job_options& job);

/// Calls rebuild_views(), and then verify().
verify_report rebuild_and_verify(store& s, const system_declaration& system, const job_options& job = progress_to_stderr);

/// Call this before a node serves the store. If the store's integrity is in doubt (store::integrity_warning), this verifies the whole
/// store, and then either accepts it or throws storage_error (corrupt).
void check_integrity(store& s, const system_declaration& system, const job_options& job = progress_to_stderr);

/// Throws the error of check_integrity for a report that is not clean.
[[noreturn]] void throw_integrity_error(const std::string& integrity_warning, const verify_report& report);

std::string to_text(const verify_report& report);
std::string to_json(const verify_report& report);

}  // namespace crema::storage
