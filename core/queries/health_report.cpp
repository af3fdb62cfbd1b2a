#include "core/queries/health_report.hpp"

#include <algorithm>
#include <iterator>

#include "core/encoding/json.hpp"

namespace crema {

using nlohmann::json;

namespace {

json json_of(const telemetry::duty& d, timestamp now) {
  json j{{"status", d.is_overdue() ? "DEGRADED" : "UP"}};
  if (d.age) j["succeededUntil"] = to_iso_text({now.ms - d.age->count()});
  if (d.time_left) j["dueAt"] = to_iso_text({now.ms + d.time_left->count()});
  if (!d.last_error.empty()) j["lastError"] = d.last_error;
  return j;
}

condition condition_of(const telemetry::duty& d, timestamp now) {
  auto detail = d.age ? "It has succeeded up to " + to_iso_text({now.ms - d.age->count()}) + "." : "It has not succeeded yet.";
  if (!d.last_error.empty()) detail += " Last error: " + d.last_error;
  return {.type = condition_type::duty_overdue, .subject = d.name, .detail = detail, .since = timestamp{now.ms + d.time_left->count()}};
}

std::string sentences_of(const condition& c) { return c.summary() + (c.detail.empty() ? "." : ". " + c.detail); }

// The clocks of two reports may differ, so the status comes first. ISO texts sort as their times do.
bool is_more_urgent(const json& a, const json& b) {
  if (a.at("status") != b.at("status")) return b.at("status") == "UP";
  if (a.at("status") == "UP" && a.contains("lastError") != b.contains("lastError")) return a.contains("lastError");
  return a.contains("dueAt") && (!b.contains("dueAt") || a.at("dueAt") < b.at("dueAt"));
}

void put_duty(json& details, const std::string& name, const json& duty) {
  auto& shown = details["duties"]["details"][name];
  if (shown.is_null() || is_more_urgent(duty, shown)) shown = duty;
}

}  // namespace

void health_report::add_duty(const telemetry::duty& d, timestamp now, std::vector<condition_key> causes, waiting_work waiting) {
  put_duty(details, d.name, json_of(d, now));
  if (!d.is_overdue()) return;
  auto& added = conditions.emplace_back(condition_of(d, now));
  added.causes = std::move(causes);
  added.waiting = std::move(waiting);
}

void health_report::add_shard(std::size_t number, health_report of_shard) {
  std::ranges::move(of_shard.conditions, std::back_inserter(conditions));
  for (const auto& [name, component] : of_shard.details.items()) {
    if (name == "duties") {
      for (const auto& duty : component.at("details").items()) put_duty(details, duty.key(), duty.value());
    } else if (component.empty()) {
      details.emplace(name, component);
    } else {
      details[name]["shards"][std::to_string(number)] = component;
    }
  }
}

json health_report::components() const {
  auto all = details;
  for (const auto& [name, component] : all.items())  // such as `backup`, a component may have the name of its duty
    component["status"] = details.value(json::json_pointer("/duties/details") / name / "status", "UP");
  for (const auto& c : merge_conditions(conditions)) {
    auto& component = *all.emplace(std::string(c.kind().component), json{{"status", "UP"}}).first;
    component["problems"].push_back(sentences_of(c));
    if (c.kind().of == condition_kind::scope::halts_node) component["status"] = "DOWN";
    if (c.severity != condition_severity::info && component["status"] == "UP") component["status"] = "DEGRADED";
  }
  return all;
}

std::string describe_overdue(const telemetry::duty& d, timestamp now) { return sentences_of(condition_of(d, now)); }

std::string overall_status(const json& components) {
  std::string worst = "UP";
  for (const auto& component : components)
    if (const auto status = component.value("status", "UP"); status != "UP" && worst != "DOWN") worst = status;
  return worst;
}

}  // namespace crema
