#include "core/reports/health_report.hpp"

#include <algorithm>
#include <iterator>

#include "core/encoding/json.hpp"

namespace crema {

using nlohmann::json;

namespace {

using shown_job = reports::jobs_health::job;

shown_job report_of_job(const telemetry::background_job& d, timestamp now) {
  shown_job shown{.status = d.is_overdue() ? "DEGRADED" : "UP", .last_error = reports::unless_empty(d.last_error)};
  if (d.age) shown.succeeded_until = to_iso_text({now.ms - d.age->count()});
  if (d.time_left) shown.due_at = to_iso_text({now.ms + d.time_left->count()});
  return shown;
}

condition condition_of(const telemetry::background_job& d, timestamp now) {
  auto detail = d.age ? "It has succeeded up to " + to_iso_text({now.ms - d.age->count()}) + "." : "It has not succeeded yet.";
  if (!d.last_error.empty()) detail += " Last error: " + d.last_error;
  return {.type = condition_type::background_job_overdue,
          .subject = d.name,
          .detail = detail,
          .since = timestamp{now.ms + d.time_left->count()}};
}

std::string sentences_of(const condition& c) { return c.summary() + (c.detail.empty() ? "." : ". " + c.detail); }

// Whether the report `a` of a background job is more urgent than `b`. The status is compared before the deadlines, because the two reports
// may come from different clocks. The deadlines are ISO 8601 texts, which sort in time order.
bool is_more_urgent(const shown_job& a, const shown_job& b) {
  if (a.status != b.status) return b.status == "UP";
  if (a.status == "UP" && a.last_error.has_value() != b.last_error.has_value()) return a.last_error.has_value();
  return a.due_at && (!b.due_at || a.due_at < b.due_at);
}

void put_job(json& details, const std::string& name, const shown_job& job) {
  auto& shown = details[reports::jobs_health::component]["details"][name];
  if (shown.is_null() || is_more_urgent(job, reports::read<shown_job>(shown))) shown = reports::write(job);
}

}  // namespace

void health_report::add_job(const telemetry::background_job& d, timestamp now, std::vector<condition_key> causes, waiting_work waiting) {
  put_job(details, d.name, report_of_job(d, now));
  if (!d.is_overdue()) return;
  auto& added = conditions.emplace_back(condition_of(d, now));
  added.causes = std::move(causes);
  added.waiting = std::move(waiting);
}

void health_report::add_shard(std::size_t number, health_report of_shard) {
  std::ranges::move(of_shard.conditions, std::back_inserter(conditions));
  for (const auto& [name, component] : of_shard.details.items()) {
    if (name == reports::jobs_health::component) {
      for (const auto& [of, job] : reports::read<reports::jobs_health>(component).details) put_job(details, of, job);
    } else if (component.empty()) {
      details.emplace(name, component);
    } else {
      details[name]["shards"][std::to_string(number)] = component;
    }
  }
}

json health_report::components() const {
  auto all = details;
  // If a health component has the same name as a background job, such as `backup`, its initial status is the job's status. The conditions
  // below can then make the status worse.
  for (const auto& [name, component] : all.items())
    component["status"] = details.value(json::json_pointer("/backgroundJobs/details") / name / "status", "UP");
  for (const auto& c : merge_conditions(conditions)) {
    auto& component = *all.emplace(std::string(c.kind().component), json{{"status", "UP"}}).first;
    component["problems"].push_back(sentences_of(c));
    if (c.kind().of == condition_kind::scope::halts_node) component["status"] = "DOWN";
    if (c.severity != condition_severity::info && component["status"] == "UP") component["status"] = "DEGRADED";
  }
  return all;
}

std::string describe_overdue(const telemetry::background_job& d, timestamp now) { return sentences_of(condition_of(d, now)); }

std::string overall_status(const json& components) {
  std::string worst = "UP";
  for (const auto& component : components)
    if (const auto status = component.value("status", "UP"); status != "UP" && worst != "DOWN") worst = status;
  return worst;
}

}  // namespace crema
