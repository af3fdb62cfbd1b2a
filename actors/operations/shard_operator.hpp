// Performs the operations of core/operations/operations.hpp in a running shard. Thread-safe.
#pragma once

#include "actors/faults/fault_counts.hpp"
#include "actors/intake/request_intake.hpp"
#include "actors/operations/dead_letter_resolver.hpp"
#include "actors/reports/dead_letter_counts.hpp"
#include "actors/stored_queries.hpp"
#include "actors/view_copier.hpp"
#include "core/operations/operations.hpp"

namespace crema::actors {

/// The parts of a shard that operations use.
struct operated_shard {
  services& shared;
  request_intake& requests;
  const process::lifetime_guard& answers;
  const stored_queries& queries;
  dead_letter_resolver& letters;
  dead_letter_counts& letter_counts;
  const caf::actor& root;
  const void* steps_owner = nullptr;    ///< identifies the shard's steps to the watchdog
  const view_copier* copier = nullptr;  ///< null unless views are copied
  fault_counts* node_fault_counts = nullptr;
  bool can_fail_commits = false;  ///< whether the store supports injected faults
};

void perform(const operated_shard& in, const operations::any_call& call);

}  // namespace crema::actors
