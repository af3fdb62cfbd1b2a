#include "core/operations/settlement.hpp"

#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "core/base/text/program_name.hpp"
#include "core/reports/losses.hpp"

namespace crema {

void settle_open_items(const settlement_request& wanted, const settlement_step_runner& in_all_shards, const settlement_handler& done) {
  using nlohmann::json;
  const bool may_repeat = wanted.writes_off && !wanted.id.empty();
  in_all_shards({{"step", "find"}, {"id", wanted.id}, {"mayRepeat", may_repeat}}, [=](const result<json>& found) {
    if (!found) return done(found);
    std::set<std::string> ids;
    std::map<std::string, std::set<std::uint64_t>> aggregate_ids;  // by invariant
    bool is_complete = true;
    for (const auto& of_shard : reports::read<std::vector<reports::losses>>(*found)) {
      is_complete = is_complete && of_shard.is_complete;
      for (const auto& item : of_shard.open) {
        ids.insert(item.id);
        reports::loss_item::unite_ids(aggregate_ids, item.aggregate_ids);
      }
    }
    if (ids.empty() && !wanted.id.empty())
      return done(
          rejection::not_found("There is no open item '" + wanted.id + with_program_name("'; 'crema losses list' shows the open items.")));
    const json close{{"step", "close"},        {"ids", ids}, {"writesOff", wanted.writes_off}, {"by", wanted.by}, {"reason", wanted.reason},
                     {"mayRepeat", may_repeat}};
    const auto outcome = reports::write(reports::settlement_outcome{ids, is_complete});
    in_all_shards({{"step", "invariants"}, {"aggregateIds", aggregate_ids}, {"writesOff", wanted.writes_off}},
                  [=](const result<json>& checked) {
                    if (!checked) return done(checked);
                    in_all_shards(close, [=](const result<json>& closed) { done(closed ? result<json>(outcome) : closed); });
                  });
  });
}

}  // namespace crema
