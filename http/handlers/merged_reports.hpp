// Merges the operator's reports of several shards into one report about contexts and microservices (docs/adr/0172). core/reports/ has the
// rule of each field. Pure.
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
  std::vector<nlohmann::json> parts;   ///< by shard; null: the shard has given none
  shard_mask missing = {};             ///< were asked, and have not answered
  std::vector<std::string> leaders{};  ///< by shard; may be empty if each microservice has one shard
};

/// Throws json::exception if a part is not a report of its kind.
using report_merger = nlohmann::json (*)(const shard_reports&);
/// For a GET of this fixed_path; nullptr if it has no report.
report_merger merger_of(std::string_view path);

/// `failed`: the entries of `failedShards`.
nlohmann::json merge_backlog_changes(const shard_reports& all, std::vector<nlohmann::json> failed);

/// A fault for several shards has the same id in each of them, from this one on. A shard counts the faults that are only its own from 1.
inline constexpr std::uint64_t first_shared_fault_id = 100'000;
/// Each part is a fault or a list of faults. Returns a list that has each fault once.
nlohmann::json merge_faults(const shard_reports& all);
/// The shards in which a fault with this target can fire. All shards, if the target names no context.
shard_mask shards_of_fault_target(const system_declaration& system, std::string_view target, shard_id total);

}  // namespace crema::http
