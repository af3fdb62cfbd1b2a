#include <algorithm>
#include <nlohmann/json.hpp>

#include "actors/reports/reports.hpp"
#include "core/json.hpp"
#include "storage/erasure/erasure.hpp"

namespace crema::actors {

nlohmann::json erasure_report(const storage::erasure& e) {
  std::set<std::pair<stored_id, std::uint64_t>> aggregates;  // each shard has dated them
  for (const auto& a : e.aggregates) aggregates.emplace(a.context, a.id);
  std::set<std::string> obstacles;
  for (const auto& s : e.shards)
    if (!s.obstacle.empty()) obstacles.insert(s.obstacle);
  return {{"id", e.id},
          {"requestedAt", to_iso_text(e.requested_at)},
          {"state", name_of(e.phase())},
          {"aggregates", aggregates.size()},
          {"waitsFor", obstacles}};
}

nlohmann::json erasures_report(const system_declaration& system, const storage::snapshot& now) {
  auto fields = nlohmann::json::array(), erasures = nlohmann::json::array();
  for (const auto& field : storage::personal_fields_of(system)) fields.push_back(field.first);
  for (const auto& stored : storage::read_erasures(now)) erasures.push_back(erasure_report(stored.second));
  std::sort(erasures.begin(), erasures.end(), [](const auto& a, const auto& b) { return b.at("requestedAt") < a.at("requestedAt"); });
  return {{"fields", fields}, {"erasures", erasures}};
}

}  // namespace crema::actors
