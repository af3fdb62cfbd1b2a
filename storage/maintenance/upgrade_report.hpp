// `crema check-upgrade`: reports what this version of a system would do with data that another version has written. It only reads the data.
#pragma once

#include <map>
#include <set>
#include <string>

#include "storage/maintenance/maintenance.hpp"
#include "storage/maintenance/verify_constraints.hpp"
#include "storage/states/row_differences.hpp"

namespace crema::storage {

struct upgrade_report {
  struct collection : row_differences {
    bool is_built = false;          ///< a node would rebuild the collection's rows
    std::string advice;             ///< how to make a node rebuild the rows
    std::set<std::string> lacking;  ///< the new mandatory fields, which the old rows lack

    bool keeps_old_rows() const noexcept { return (is_built ? not_outdated : differing) > 0; }
  };

  /// Why a node would not start. If this is set, nothing else is reported.
  std::string startup_error;
  /// One sentence for each view, index or other derived data that a node would build or remove after its start.
  std::set<std::string> builds;
  /// The result for each context and each stored view, by name, summed over all shards.
  std::map<std::string, collection> collections;
  /// The invariants whose stored sums differ from the journal, and that a node would not count again.
  std::set<std::string> differing_invariants;
  constraint_report constraints;

  /// Whether a node would start, all derived data would then match the journal, and no row would violate a constraint.
  bool passed() const;
};

/// Reads each shard's journal twice. Throws storage_error or decode_error if the data are damaged.
upgrade_report check_upgrade(const data_source& from, const system_declaration& system, const job_options& job = progress_to_stderr);

std::string to_text(const upgrade_report& report);

}  // namespace crema::storage
