#include <algorithm>

#include "actors/background/job_names.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/encoding/json.hpp"
#include "storage/erasure/erasure.hpp"

namespace crema::actors {

namespace {

std::set<std::string> obstacles_of(const storage::erasure& e) {
  std::set<std::string> obstacles;
  for (const auto& s : e.shards)
    if (!s.obstacle.empty()) obstacles.insert(s.obstacle);
  return obstacles;
}

}  // namespace

telemetry::background_job erasures_job(const storage::snapshot& stored, timestamp now) {
  using namespace std::chrono_literals;
  constexpr std::chrono::milliseconds blocked_time_max = 1min, time_max = 1h;
  auto most_urgent = telemetry::job_with_age(job_names::erasures, 0ms, time_max);
  for (const auto& [id, e] : storage::read_erasures(stored)) {
    if (e.is_dry_run || e.phase() == storage::erasure_phase::complete) continue;
    const auto obstacles = obstacles_of(e);
    auto d = telemetry::job_with_age(job_names::erasures, std::chrono::milliseconds(now.ms - e.requested_at.ms),
                                     obstacles.empty() ? time_max : blocked_time_max);
    for (const auto& obstacle : obstacles)
      d.last_error.append(d.last_error.empty() ? "The erasure " + id + " is delayed. " : " ").append(obstacle);
    if (d.time_left < most_urgent.time_left) most_urgent = std::move(d);
  }
  return most_urgent;
}

reports::erasure erasure_report(const system_declaration& system, const storage::erasure& e, std::set<std::string> waits) {
  waits.merge(obstacles_of(e));
  // `e.aggregates` may contain the same aggregate several times, each with a different date. The set counts each aggregate only once.
  std::set<std::pair<stored_id, std::uint64_t>> aggregates;
  for (const auto& a : e.aggregates) aggregates.emplace(a.context, a.id);
  const bool is_previewed = e.is_dry_run && e.phase() == storage::erasure_phase::complete;
  const std::string_view state = is_previewed ? "previewed" : name_of(e.is_dry_run ? storage::erasure_phase::searching : e.phase());
  reports::erasure report{e.id, to_iso_text(e.requested_at), std::string(state), aggregates.size(), std::move(waits)};
  if (!e.is_dry_run) return report;
  auto& paths = report.would_erase.emplace();
  for (const auto& c : system.contexts)
    for (const auto& [context, id] : aggregates)
      if (context == c.id && c.resource && e.aggregates.contains({context, id, 0}))
        paths.push_back("/" + c.resource->collection + "/" + std::to_string(id));
  return report;
}

reports::erasures erasures_report(const services& shared, const storage::snapshot& now) {
  const auto& system = shared.system;
  reports::erasures report;
  for (const auto& field : storage::personal_fields_of(system)) report.personal_fields.emplace_back(field.first);
  std::set<std::string> waits;
  for (const auto& [shard, waited] : shared.shards_awaited_by(job_names::erasures))
    waits.insert(describe_unresponsive_shard(shared, shard));
  for (const auto& [id, e] : storage::read_erasures(now))
    report.listed.push_back(erasure_report(system, e, e.phase() == storage::erasure_phase::complete ? std::set<std::string>() : waits));
  std::ranges::sort(report.listed, std::greater(), &reports::erasure::requested_at);
  return report;
}

}  // namespace crema::actors
