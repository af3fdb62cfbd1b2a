#include "core/queries/settlement.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "core/base/text/program_name.hpp"

namespace crema {

namespace {

void add_missing_elements(nlohmann::json& list, const nlohmann::json& more) {
  std::set<nlohmann::json> all(list.begin(), list.end());
  all.insert(more.begin(), more.end());
  list = all;
}

// The identity under which the shards' entries for one item are merged. It excludes the time at which the item was settled, because each
// shard records its own time.
nlohmann::json identity_of_item(const nlohmann::json& item) {
  auto settlement = item.value("settlement", nlohmann::json::object());
  settlement.erase("at");
  return nlohmann::json::array({item.at("id"), settlement});
}

}  // namespace

void join_open_items(nlohmann::json& report) {
  using nlohmann::json;
  for (const auto* const which : {"open", "settled"}) {
    auto joined = json::array();
    std::map<json, std::size_t> places;
    for (auto& item : report.at(which)) {
      const auto [place, is_first] = places.try_emplace(identity_of_item(item), joined.size());
      if (is_first) {
        joined.push_back(std::move(item));
        continue;
      }
      auto& all = joined[place->second];
      all["at"] = std::min(all.at("at"), item.at("at"));
      for (const auto* const list : {"aggregates", "fenced", "events"}) add_missing_elements(all.at(list), item.at(list));
      for (const auto& [invariant, ids] : item.at("aggregateIds").items()) add_missing_elements(all["aggregateIds"][invariant], ids);
      std::sort(all["events"].begin(), all["events"].end(), [](const json& a, const json& b) { return a.at("offset") < b.at("offset"); });
    }
    report[which] = std::move(joined);
  }
}

void settle_open_items(const settlement_request& wanted, const settlement_step_runner& in_all_shards, const settlement_handler& done) {
  using nlohmann::json;
  const bool may_repeat = wanted.writes_off && !wanted.id.empty();
  in_all_shards({{"step", "find"}, {"id", wanted.id}, {"mayRepeat", may_repeat}}, [=](const result<json>& found) {
    if (!found) return done(found);
    std::set<std::string> ids;
    std::map<std::string, std::set<std::uint64_t>> aggregate_ids;  // by invariant
    bool is_complete = true;
    for (const auto& of_shard : *found) {
      is_complete = is_complete && of_shard.at("complete").get<bool>();
      for (const auto& item : of_shard.at("open")) {
        ids.insert(item.at("id").get<std::string>());
        for (const auto& [invariant, some] : item.at("aggregateIds").items())
          aggregate_ids[invariant].merge(some.get<std::set<std::uint64_t>>());
      }
    }
    if (ids.empty() && !wanted.id.empty())
      return done(
          rejection::not_found("There is no open item '" + wanted.id + with_program_name("'; 'crema losses list' shows the open items.")));
    const json close{{"step", "close"},        {"ids", ids}, {"writesOff", wanted.writes_off}, {"by", wanted.by}, {"reason", wanted.reason},
                     {"mayRepeat", may_repeat}};
    const json outcome{{"settled", ids}, {"complete", is_complete}};
    in_all_shards({{"step", "invariants"}, {"aggregateIds", aggregate_ids}, {"writesOff", wanted.writes_off}},
                  [=](const result<json>& checked) {
                    if (!checked) return done(checked);
                    in_all_shards(close, [=](const result<json>& closed) { done(closed ? result<json>(outcome) : closed); });
                  });
  });
}

}  // namespace crema
