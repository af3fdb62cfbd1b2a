// The handlers of /actuator/losses. A loss of data can leave transactions incomplete; these are called open items. Operators use the
// handlers to list open items, and to settle them (resolve them or write them off). The node that receives the request sends each step of
// the settlement to the leaders of all shards (core/operations/settlement.hpp).
#include <nlohmann/json.hpp>

#include "core/operations/settlement.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/operation_paths.hpp"
#include "http/handlers/partial_change.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

std::optional<problem> read_settlement(const json& body, settlement_request& wanted) {
  constexpr std::size_t text_bytes_max = 1000, id_bytes_max = 200;
  for (const auto& [name, given] : body.items()) {
    if (name == "all" && wanted.writes_off && given == true) continue;
    if (name != "id" && name != "reason")
      return invalid_field(name, wanted.writes_off ? R"(send "reason", with "id" or "all": true.)" : R"(send "id" and "reason" only.)");
    const auto bytes_max = name == "id" ? id_bytes_max : text_bytes_max;
    auto& text = name == "id" ? wanted.id : wanted.reason;
    if (given.is_string()) text = given.get<std::string>();
    if (text.find_first_not_of(' ') == std::string::npos || text.size() > bytes_max)
      return invalid_field(name, "a text of 1 to " + std::to_string(bytes_max) + " bytes is expected.");
  }
  if (body.contains("id") == body.contains("all"))
    return invalid_field("id",
                         std::string("the id of one open item is expected") + (wanted.writes_off ? R"(, or else "all": true.)" : "."));
  if (wanted.writes_off && wanted.reason.empty()) return invalid_field("reason", "a reason for the write-off is required.");
  return std::nullopt;
}

result<json> answers_to_step(const system_declaration& system, const shard_answers& answers) {
  auto all = json::array();
  for (const auto& a : answers) {
    const auto [outcome, detail] = result_of_shard(a);
    if (a && a->status == 409) return rejection::conflict(detail);
    if (outcome != completion::done)
      return rejection{outcome == completion::unknown ? rejection_kind::outcome_unknown : rejection_kind::stopped,
                       "Settling an open item needs every shard, but one shard did not complete its part. " +
                           about_shard(system, {static_cast<shard_id>(all.size()), static_cast<shard_id>(answers.size())}, detail),
                       {},
                       1000};
    all.push_back(json_or_discarded(a->body));
  }
  return result<json>(std::move(all));
}

settlement_handler responding_by(const std::function<void(make_response)>& done) {
  return [done](const result<json>& outcome) {
    done([outcome](const request& now) { return outcome ? json_document(*outcome) : render(outcome.why(), now); });
  };
}

}  // namespace

action list_losses(const site& s, const call_ptr&) { return read_report(s.shard(), operations::list_losses{}); }

action settle_losses(const site& s, const call_ptr& c) {
  const auto parsed = parse_body(c->r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, c->r);
  const auto& body = std::get<json>(parsed);
  if (c->r.from_node) return run_operation(s.shard(), operations::run_settlement_step{body});
  if (c->target.parameter("shard") != nullptr)
    return render(bad_parameter("shard", "a settlement always involves all shards; leave this parameter out."), c->r);
  settlement_request wanted{.id = {}, .writes_off = (*c)[2] == "write-off"};
  if (const auto p = read_settlement(body, wanted)) return render(*p, c->r);
  const auto by = principal_of(*c);
  wanted.by = by.is_known() ? by.text() : "operator";
  const settlement_step_runner in_all_shards = [&s, target = std::string(c->r.target)](const json& step, const settlement_handler& done) {
    ask_all_leaders(s, {"POST", target, dump_json(step), {}},
                    [&s, done](const shard_answers& answers) { done(answers_to_step(s.facade.system(), answers)); });
  };
  return operation_plan{[wanted, in_all_shards](const std::function<void(make_response)>& done) {
    settle_open_items(wanted, in_all_shards, responding_by(done));
  }};
}

}  // namespace crema::http
