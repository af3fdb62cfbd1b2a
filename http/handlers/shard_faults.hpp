// Injected faults in a system with several shards. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/operations/shard_reports.hpp"
#include "core/reports/fault.hpp"

namespace crema::http {

/// The lowest id of a fault that is injected into several shards at once. Such a fault has one id in all those shards. Faults of a single
/// shard are numbered from 1 by their shard.
inline constexpr std::uint64_t first_shared_fault_id = 100'000;
/// Merges the injected faults that the shards report, each as one fault or as a list. A fault that was injected into several shards appears
/// only once in the result.
std::vector<reports::fault> merge_faults(const operations::shard_reports& all);
/// Returns the shards in which an injected fault with this target can take effect. Returns all shards if the target names no bounded
/// context.
shard_mask shards_of_fault_target(const system_declaration& system, std::string_view target, shard_id total);

}  // namespace crema::http
