#include "cluster/health/node_health_view.hpp"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <iterator>

namespace crema::cluster {

std::optional<defect> node_health_view::defect_of(const std::string& name, shard_bits shards) const {
  const auto report = reports.find(name);
  if (report == reports.end()) return std::nullopt;
  auto worst = defect::none;
  for (const auto& f : report->second.findings)
    if ((f.shards & shards) != 0) worst = std::max(worst, f.is);
  return worst;
}

bool node_health_view::is_healthier(const std::string& name, const std::string& than, shard_bits shards) const {
  const auto one = defect_of(name, shards), other = defect_of(than, shards);
  return one && other && *one < *other;
}

bool node_health_view::defers_to_healthier_node() const {
  return std::ranges::any_of(reports, [this](const auto& r) { return r.second.is_ready && is_healthier(r.first, node, every_shard); });
}

bool node_health_view::confirms_time(std::int64_t wall_ms) const {
  const auto tolerance = clock_offset_max + report_age_max;
  const auto agrees = [&](const auto& r) { return r.first == node || std::abs(r.second.wall_ms - wall_ms) <= tolerance.count(); };
  const auto agreeing = static_cast<std::size_t>(std::ranges::count_if(reports, agrees));
  return 2 * agreeing > nodes || (agreeing > 1 && agreeing == reports.size());
}

std::string node_health_view::less_loaded(const std::vector<std::string>& candidates) const {
  if (!reports.contains(node)) return {};
  std::string best;
  auto limit = std::popcount(reports.at(node).leads) - 1;
  for (const auto& name : candidates) {
    const auto report = reports.find(name);
    if (report == reports.end() || std::popcount(report->second.leads) >= limit) continue;
    limit = std::popcount(report->second.leads);
    best = name;
  }
  return best;
}

std::vector<std::string> node_health_view::defects_of(const std::string& name) const {
  std::vector<std::string> all;
  if (const auto report = reports.find(name); report != reports.end())
    for (const auto& f : report->second.findings) all.push_back(name + " is degraded: " + f.reason);
  return all;
}

std::vector<std::string> node_health_view::problems() const {
  std::vector<std::string> all;
  for (const auto& [name, report] : reports) std::ranges::move(defects_of(name), std::back_inserter(all));
  for (const auto& [name, report] : reports)
    for (const auto& warning : report.warnings)
      if (std::ranges::count(all, warning) == 0) all.push_back(warning);
  return all;
}

}  // namespace crema::cluster
