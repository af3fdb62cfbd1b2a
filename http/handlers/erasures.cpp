// The handler of /actuator/erasures, with which managers and operators erase a person's data. The leader of the first shard handles the
// request for all shards.
#include <nlohmann/json.hpp>

#include "http/handlers/handlers.hpp"
#include "http/handlers/operation_paths.hpp"

namespace crema::http {

namespace {

action start_erasure(shard_operations& shard, const call& c, std::size_t json_depth_max) {
  using nlohmann::json;
  const auto& r = c.r;
  const auto* const dry_run = c.target.parameter("dryRun");
  if (dry_run != nullptr && ((*dry_run != "true" && *dry_run != "false") || c.target.parameters.size() > 1))
    return render(bad_parameter("dryRun", "true or false is expected, once, and no other parameter."), r);
  const bool is_dry_run = dry_run != nullptr && *dry_run == "true";
  const auto parsed = parse_body(r, json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, r);
  const auto given = std::get<json>(parsed).value("subjects", json());
  if (!given.is_array() || !std::all_of(given.begin(), given.end(), [](const json& subject) { return subject.is_string(); }))
    return render(invalid_field("subjects", R"(a list of strings is expected, such as ["email=kim@example.com", "order/1"].)"), r);
  return run_operation(shard, operations::forget{given.get<std::vector<std::string>>(), is_dry_run}, 202);
}

}  // namespace

action handle_erasures(const site& s, const call_ptr& c) {
  auto& first = s.facade.shard(0);
  if (is_handled_remotely(first, c->r)) return ask_leader(first, c->r, base_url(c->r, {}));
  if (c->r.verb == method::post) return start_erasure(first, *c, s.settings.json_depth_max);
  return read_report(first, operations::list_erasures{});
}

}  // namespace crema::http
