// Checks the constraints on the data of a stopped system, for `crema verify` and `crema check-upgrade`. It uses none of the constraints'
// indexes, because they may be damaged, or not built yet. States of another version of their context are rebuilt from their events.
//
// It reads each row of the concerned contexts once, sorts the hashes of the unique values, and keeps its lists in spill_memory.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/maintenance/job_options.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct constraint_report {
  std::vector<std::string> violations;  ///< one sentence for each violated constraint, with the ids of its rows
  std::vector<std::string> notes;       ///< what could not be checked
};

/// `shards` has one element for each shard of the system, which is null if the shard's data are elsewhere. Throws storage_error or
/// decode_error if the data are damaged.
constraint_report verify_constraints(std::span<const store* const> shards, const system_declaration& system, const job_options& job);

}  // namespace crema::storage
