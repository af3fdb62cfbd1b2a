// Makes one report about contexts and microservices from the reports of several shards (ADR 172). Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"
#include "core/reports/report.hpp"

namespace crema::operations {

struct shard_reports {
  const system_declaration& system;
  std::vector<nlohmann::json> parts;  ///< each shard's report; null if the shard gave no report
  shard_mask missing = {};            ///< the shards that were asked, but did not answer
  /// Each shard's leader. The list may be empty if each microservice has one shard.
  std::vector<std::string> leaders{};
};

/// Merges the shards' responses to an operation. Throws json::exception if a part is not such a response.
template <class Operation>
typename Operation::response merged(const shard_reports& all) {
  using response = typename Operation::response;
  std::optional<response> whole;
  for (const auto& part : all.parts) {
    if (part.is_null()) continue;
    auto more = reports::read<response>(part);
    if (!whole)
      whole = std::move(more);
    else if constexpr (requires { Operation::merge_rule; })
      Operation::merge_rule(*whole, more);
    else
      reports::by_fields()(*whole, more);
  }
  auto made = std::move(whole).value_or(response());
  if constexpr (requires { Operation::after_merge(made, all); }) Operation::after_merge(made, all);
  return made;
}

}  // namespace crema::operations
