// Merges the operator reports of several shards. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

namespace crema::http {

/// `other` is the same report from another shard. Counts are summed, the worst state or age wins, and limits are unchanged. List items with
/// the same "name" are merged; others are appended.
void merge_reports(nlohmann::json& into, const nlohmann::json& other);

}  // namespace crema::http
