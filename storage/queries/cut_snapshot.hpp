// One shard's part of a consistent cut (ADR 179): a snapshot that is rolled forward, in memory, to a given commit sequence.
//
// The *commit sequence* of a step is the sequence of the record that committed its transaction. It is the same for all steps of a
// transaction, in all shards, and is higher than that of every cause. So the steps with a commit sequence below some number, the *cut*,
// form a state with whole transactions and without an effect that lacks its cause. A snapshot has only such steps if the cut is at or above
// the end of its journal. The remaining steps are taken from later snapshots.
//
// Only one thread at a time may use an object. The methods throw query_rejected, storage_error or decode_error.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/queries/overlay_store.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::storage {

inline std::uint64_t commit_sequence(const journal_record& r) noexcept { return r.coordinator ? r.coordinator->sequence : r.sequence; }

/// What a reader needs of one shard. The ids are stored ids. Those that this version of the program does not declare are ignored.
struct cut_scope {
  std::vector<stored_id> states{};   ///< the contexts whose aggregates are read
  std::vector<stored_id> sources{};  ///< the contexts whose steps change anything that is read
  std::vector<stored_id> views{};    ///< the views that are read, and whose rows this shard stores
};

/// Describes a snapshot before it is rolled forward.
struct cut_start {
  std::uint64_t end = 1;                            ///< the end of the snapshot's journal
  std::uint64_t least_cut = 1;                      ///< no step that the snapshot shows has this commit sequence, or a higher one
  bool has_view = false, has_lagging_view = false;  ///< whether the scope has a readable view, and one that lacks records of the snapshot
  /// For each shard, the first sequence that some view over all shards has not read. Empty if the scope has no such view.
  std::vector<std::uint64_t> view_positions{};
};

struct cut_progress {
  std::uint64_t steps = 0;      ///< how many steps have been added to the snapshot so far
  std::uint64_t least_cut = 0;  ///< if it exceeds the requested cut, that cut would split the steps of an aggregate
  bool has_intents = false;     ///< whether a step below the cut may have committed without being recorded yet
};

class cut_snapshot {
 public:
  struct catalogs {
    const system_declaration& system;
    const type_catalog& types;
    const derived_catalog& derived;
    shard_position place;
  };

  cut_snapshot(const catalogs& of, pinned_snapshot base, cut_scope scope);

  /// The state with all steps that have been added.
  const store& state() const noexcept { return state_; }
  cut_start start() const;

  /// Whether advance() would have no record to decode.
  bool has_followed(const snapshot& later) const;
  /// Adds the steps of a later snapshot that have a commit sequence below `cut`. The cut must never decrease.
  cut_progress advance(const snapshot& later, std::uint64_t cut);
  /// Encodes the state's records with events, from this sequence on, for project() in the shard of a view.
  std::string records_from(std::uint64_t sequence) const;
  /// Brings the scope's views to the cut. `of_sources` has the results of records_from() that the views over all shards need, concatenated.
  /// Further calls do nothing.
  void project(std::string_view of_sources);

 private:
  std::vector<const view_declaration*> readable_views(const snapshot& now) const;
  std::vector<record_ptr> own_records_from(std::uint64_t sequence) const;
  void add_step(const record_ptr& r);

  const catalogs of_;
  const cut_scope scope_;
  overlay_store state_;
  const std::uint64_t base_end_;
  std::uint64_t followed_end_ = base_end_;
  std::vector<record_ptr> added_, beyond_cut_;  // the records with events since `base_end_`, each list in journal order
  bool has_projected_ = false;
};

}  // namespace crema::storage
