#include "core/queries/health.hpp"

#include <nlohmann/json.hpp>

#include "core/encoding/json.hpp"

namespace crema {

using nlohmann::json;

namespace {

json json_of(const telemetry::duty& d, timestamp now) {
  json j{{"status", duty_status(d)}};
  if (d.age) j["succeededUntil"] = to_iso_text({now.ms - d.age->count()});
  if (d.time_left) j["dueAt"] = to_iso_text({now.ms + d.time_left->count()});
  if (!d.last_error.empty()) j["lastError"] = d.last_error;
  return j;
}

std::string describe(const std::string& name, const json& duty) {
  auto text = "The duty '" + name + "' is overdue. ";
  text +=
      duty.contains("succeededUntil") ? "It has succeeded up to " + duty.value("succeededUntil", "") + "." : "It has not succeeded yet.";
  return duty.contains("lastError") ? text + " Last error: " + duty.value("lastError", "") : text;
}

// The clocks of two reports may differ, so the status comes first. ISO texts sort as their times do.
bool is_more_urgent(const json& a, const json& b) {
  if (a.at("status") != b.at("status")) return b.at("status") == "UP";
  if (a.at("status") == "UP" && a.contains("lastError") != b.contains("lastError")) return a.contains("lastError");
  return a.contains("dueAt") && (!b.contains("dueAt") || a.at("dueAt") < b.at("dueAt"));
}

void put(json& details, const std::string& name, const json& duty) {
  if (!details.contains(name) || is_more_urgent(duty, details.at(name))) details[name] = duty;
}

void judge(json& component) {
  auto problems = json::array();
  for (const auto& [name, duty] : component.at("details").items())
    if (duty.at("status") != "UP") problems.push_back(describe(name, duty));
  component["status"] = problems.empty() ? "UP" : "DEGRADED";
  component["problems"] = std::move(problems);
}

json& details_in(json& components) { return *components["duties"].emplace("details", json::object()).first; }

}  // namespace

const char* duty_status(const telemetry::duty& d) { return d.is_overdue() ? "DEGRADED" : "UP"; }

std::string describe_overdue(const telemetry::duty& d, timestamp now) { return describe(d.name, json_of(d, now)); }

void add_duties(json& components, const std::vector<telemetry::duty>& duties, timestamp now) {
  auto& details = details_in(components);
  for (const auto& d : duties) put(details, d.name, json_of(d, now));
  judge(components["duties"]);
}

void merge_duties(json& components, const json& duties) {
  auto& details = details_in(components);
  for (const auto& [name, duty] : duties.at("details").items()) put(details, name, duty);
  judge(components["duties"]);
}

std::string overall_status(const json& components) {
  std::string worst = "UP";
  for (const auto& component : components)
    if (const auto status = component.value("status", "UP"); status != "UP" && worst != "DOWN") worst = status;
  return worst;
}

}  // namespace crema
