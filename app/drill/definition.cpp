#include "app/drill/definition.hpp"

#include <stdexcept>
#include <string_view>
#include <utility>

namespace crema::drill {

namespace {

constexpr std::pair<std::string_view, std::string_view> drill_files[] = {
#include "drill_files.inc"
};

json embedded_json(const std::string& name) {
  for (const auto& [file, text] : drill_files)
    if (file == name) return json::parse(std::string(text), nullptr, true, /*ignore_comments=*/true);
  throw std::logic_error(name + " is not embedded; see app/drill/definitions.cmake");
}

}  // namespace

definition::definition(const std::string& name) : system(name) {
  const json j = embedded_json("definitions.json").at(name), next = j.value("followUp", json::object());
  j.at("contexts").get_to(contexts);
  orders = j.at("orders");
  shard_key = j.value("shardKey", "");
  needs = j.value("needs", json::array());
  follow_up = next.value("collection", "");
  follow_up_status = next.value("status", "");
  participant = (next.empty() ? j : next).at("participant");
  stopped_participant = j.value("down", json::object()).value("participant", participant);
  async_receiver = j.at("later");
  coordinator = j.at("diskLoss").at("coordinator");
  const auto& c = j.at("diskLoss").at("change");
  change = {c.at("of"), c.value("collection", orders), c.at("method"), c.value("body", json())};
  const auto& b = j.at("breaker");
  breaker.config = b.at("config");
  breaker.settings = embedded_json(breaker.config).front();
  b.at("customers").get_to(breaker.customers);
  breaker.pause_max = std::chrono::milliseconds(b.at("pauseMsMax").get<int>());
  breaker.original_load = b.value("originalLoad", "");
  breaker.times_out = b.value("timesOut", false);
  original = j.at("original");
}

std::vector<std::string> defined_systems() {
  const auto all = embedded_json("definitions.json");
  std::vector<std::string> names;
  for (auto at = all.begin(); at != all.end(); ++at) names.push_back(at.key());
  return names;
}

}  // namespace crema::drill
