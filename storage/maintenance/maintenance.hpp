// Offline maintenance of a data directory: verifying the stored data against the journal, and rebuilding views.
//
// Called by app/commands/verify.cpp (`crema verify`), with no node running on the store.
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
#include "storage/integrity/verify_report.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/maintenance/job_options.hpp"
#include "storage/maintenance/restore_cut.hpp"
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

std::string to_text(const verify_report& report);
std::string to_json(const verify_report& report);

}  // namespace crema::storage
