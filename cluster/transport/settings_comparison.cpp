#include "cluster/transport/settings_comparison.hpp"

#include <algorithm>

namespace crema::cluster {

namespace {

const shared_setting* counterpart_in(const std::vector<shared_setting>& all, const shared_setting& of) {
  const auto found = std::ranges::find_if(all, [&](const shared_setting& s) { return s.name == of.name && s.detail == of.detail; });
  return found == all.end() ? nullptr : &*found;
}

std::string describe_difference(const shared_setting& s, const std::string& own, std::string_view here, const std::string& other,
                                std::string_view there) {
  return s.name + (s.detail.empty() ? "" : " (" + s.detail + ")") + " is " + own + " " + std::string(here) + ", but " + other + " " +
         std::string(there);
}

}  // namespace

std::vector<shared_setting> without_defaults(std::vector<shared_setting> all) {
  std::erase_if(all, [](const shared_setting& s) { return s.value == s.default_value && s.access == openness::by_default; });
  return all;
}

std::vector<std::string> differences(const std::vector<shared_setting>& own, std::string_view here,
                                     const std::vector<shared_setting>& changed_there, std::string_view there) {
  std::vector<std::string> all;
  const auto compare = [&](const shared_setting& s, const std::string& own_value, const std::string& other) {
    if (own_value != other) all.push_back(describe_difference(s, own_value, here, other, there) + ".");
  };
  for (const auto& s : own) {
    const auto* const other = counterpart_in(changed_there, s);
    compare(s, s.value, other != nullptr ? other->value : s.default_value);
  }
  for (const auto& s : changed_there)  // settings that only the other node knows, such as a grant from its permissions file
    if (s.access == openness::opened && counterpart_in(own, s) == nullptr) compare(s, s.default_value, s.value);
  return all;
}

std::optional<std::string> check_openness(const transport_settings& own, const std::vector<shared_setting>& changed_there,
                                          std::string_view there) {
  std::string reasons, names;
  std::string_view last_name;
  for (const auto& s : own.shared) {
    const auto* const other = counterpart_in(changed_there, s);
    if (s.access <= (other != nullptr ? other->access : openness::by_default) || std::ranges::count(own.allow_open, s.name) > 0) continue;
    const auto& value_there = other != nullptr ? other->value : s.default_value;
    if (s.value == value_there) continue;  // the values are equal, so another setting causes the difference, and is reported instead
    reasons += (reasons.empty() ? "" : "; ") + describe_difference(s, s.value, "here", value_there, there);
    if (s.name != last_name) names += (names.empty() ? "" : ",") + s.name;
    last_name = s.name;
  }
  if (reasons.empty()) return std::nullopt;
  return "this node would be more open than its cluster: " + reasons +
         ". Give it the settings of the other nodes. To open the cluster on purpose, set cluster.allowOpen=" + names;
}

}  // namespace crema::cluster
