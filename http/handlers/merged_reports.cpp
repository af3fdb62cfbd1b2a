#include "http/handlers/merged_reports.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>

namespace crema::http {

namespace {

// Per-shard limits, which must not be summed.
constexpr std::array<std::string_view, 5> names_of_limits{"limits", "pendingSeconds", "intensity", "periodMs", "backoffMs"};

// Of contexts, services and supervisors, of circuits, books and builds. 0: all is well, or it is no state.
int severity_of(const nlohmann::json& state) {
  if (state == "unavailable") return 3;
  if (state == "stopped" || state == "OPEN" || state == "paused" || state == "broken" || state == "failed") return 2;
  return state == "starting" || state == "restarting" || state == "HALF_OPEN" || state == "pending" ? 1 : 0;
}

bool have_same_name(const nlohmann::json& a, const nlohmann::json& b) {
  return a.contains("name") && b.contains("name") && a["name"] == b["name"];
}

}  // namespace

void merge_reports(nlohmann::json& into, const nlohmann::json& other) {
  if (into.is_object() && other.is_object()) {
    for (const auto& [key, value] : other.items()) {
      if (key == "oldestAgeMs")
        into[key] = std::max(into[key], value);  // null is less than any number
      else if (!into.contains(key) || std::ranges::count(names_of_limits, key) == 0)
        merge_reports(into[key], value);
    }
    if (const auto actors = into.find("actors"); actors != into.end())
      std::stable_sort(actors->begin(), actors->end(),
                       [](const auto& a, const auto& b) { return b.at("oldestAgeMs") < a.at("oldestAgeMs"); });
  } else if (into.is_array() && other.is_array()) {
    for (const auto& item : other) {
      const auto same = !item.contains("name")
                            ? into.end()
                            : std::find_if(into.begin(), into.end(), [&](const auto& own) { return have_same_name(own, item); });
      same == into.end() ? into.push_back(item) : merge_reports(*same, item);
    }
  } else if (into.is_number_float() && other.is_number()) {
    into = into.get<double>() + other.get<double>();
  } else if (into.is_number() && other.is_number()) {
    into = into.get<std::int64_t>() + other.get<std::int64_t>();
  } else if (into.is_boolean() && other.is_boolean()) {  // "running": it is so if it is so in all
    into = into.get<bool>() && other.get<bool>();
  } else if (into.is_null() || severity_of(other) > severity_of(into)) {
    into = other;
  }
}

}  // namespace crema::http
