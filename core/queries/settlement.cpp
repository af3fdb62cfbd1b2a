#include "core/queries/settlement.hpp"

#include <map>
#include <nlohmann/json.hpp>
#include <set>

namespace crema {

void settle_open_items(const settlement_request& wanted, const settlement_step_runner& in_all_shards, const settlement_handler& done) {
  using nlohmann::json;
  in_all_shards({{"step", "find"}, {"id", wanted.id}}, [=](const result<json>& found) {
    if (!found) return done(found);
    std::set<std::string> ids;
    std::map<std::string, std::set<std::uint64_t>> numbers;  // by book
    bool is_complete = true;
    for (const auto& of_shard : *found) {
      is_complete = is_complete && of_shard.at("complete").get<bool>();
      for (const auto& item : of_shard.at("open")) {
        ids.insert(item.at("id").get<std::string>());
        for (const auto& [book, some] : item.at("numbers").items()) numbers[book].merge(some.get<std::set<std::uint64_t>>());
      }
    }
    if (ids.empty() && !wanted.id.empty()) return done(rejection::not_found("There is no open item '" + wanted.id + "'."));
    const json close{{"step", "close"}, {"ids", ids}, {"writesOff", wanted.writes_off}, {"by", wanted.by}, {"reason", wanted.reason}};
    const json outcome{{"settled", ids}, {"complete", is_complete}};
    in_all_shards({{"step", "books"}, {"numbers", numbers}, {"writesOff", wanted.writes_off}}, [=](const result<json>& checked) {
      if (!checked) return done(checked);
      in_all_shards(close, [=](const result<json>& closed) { done(closed ? result<json>(outcome) : closed); });
    });
  });
}

}  // namespace crema
