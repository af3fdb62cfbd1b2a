#include "core/reports/health_report.hpp"

#include <algorithm>
#include <iterator>

#include "core/encoding/json.hpp"

namespace crema {

using nlohmann::json;

namespace {

json json_of(const telemetry::background_job& d, timestamp now) {
  json j{{"status", d.is_overdue() ? "DEGRADED" : "UP"}};
  if (d.age) j["succeededUntil"] = to_iso_text({now.ms - d.age->count()});
  if (d.time_left) j["dueAt"] = to_iso_text({now.ms + d.time_left->count()});
  if (!d.last_error.empty()) j["lastError"] = d.last_error;
  return j;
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
bool is_more_urgent(const json& a, const json& b) {
  if (a.at("status") != b.at("status")) return b.at("status") == "UP";
  if (a.at("status") == "UP" && a.contains("lastError") != b.contains("lastError")) return a.contains("lastError");
  return a.contains("dueAt") && (!b.contains("dueAt") || a.at("dueAt") < b.at("dueAt"));
}

void put_job(json& details, const std::string& name, const json& job) {
  auto& shown = details["backgroundJobs"]["details"][name];
  if (shown.is_null() || is_more_urgent(job, shown)) shown = job;
}

}  // namespace

void health_report::add_job(const telemetry::background_job& d, timestamp now, std::vector<condition_key> causes, waiting_work waiting) {
  put_job(details, d.name, json_of(d, now));
  if (!d.is_overdue()) return;
  auto& added = conditions.emplace_back(condition_of(d, now));
  added.causes = std::move(causes);
  added.waiting = std::move(waiting);
}

void health_report::add_shard(std::size_t number, health_report of_shard) {
  std::ranges::move(of_shard.conditions, std::back_inserter(conditions));
  for (const auto& [name, component] : of_shard.details.items()) {
    if (name == "backgroundJobs") {
      for (const auto& job : component.at("details").items()) put_job(details, job.key(), job.value());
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
