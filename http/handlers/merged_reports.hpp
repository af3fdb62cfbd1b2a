// Merges the /actuator reports of several shards into one report about contexts and microservices (ADR 172). core/reports/ defines
// how each field is merged. other_nodes.cpp calls these functions, which are pure.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema::http {

struct shard_reports {
  const system_declaration& system;
  std::vector<nlohmann::json> parts;  ///< each shard's report; null if the shard gave no report
  shard_mask missing = {};            ///< the shards that were asked, but did not answer
  /// Each shard's leader. The list may be empty if each microservice has one shard.
  std::vector<std::string> leaders{};
};

/// Merges one kind of report. Throws json::exception if a part is not a report of that kind.
using report_merger = nlohmann::json (*)(const shard_reports&);
/// Returns the merger for a GET of this built-in path, or nullptr if the path has no report.
report_merger merger_of(std::string_view path);

/// Merges the shards' results of an operator's retry, replay or drop of messages. `failed` describes the shards that failed, and becomes
/// the JSON member `failedShards`.
nlohmann::json merge_backlog_changes(const shard_reports& all, std::vector<nlohmann::json> failed);

/// The lowest id of a fault that is injected into several shards at once. Such a fault has one id in all those shards. Faults of a single
/// shard are numbered from 1 by their shard.
inline constexpr std::uint64_t first_shared_fault_id = 100'000;
/// Merges the injected faults that the shards report, each as one fault or as a list. A fault that was injected into several shards appears
/// only once in the result.
nlohmann::json merge_faults(const shard_reports& all);
/// Returns the shards in which an injected fault with this target can take effect. Returns all shards if the target names no bounded
/// context.
shard_mask shards_of_fault_target(const system_declaration& system, std::string_view target, shard_id total);

}  // namespace crema::http
