// The schemas of the bodies of operators' requests. Their handlers check the same limits, each with its own message.
#include "http/openapi/openapi_parts.hpp"

namespace crema::http::openapi {

void add_request_schemas(json& all) {
  all["emptyRequest"] = with(any_object, "additionalProperties", false);
  const auto response = object({{"status", between(200, 599)}}, {{"body", text}, {"headers", map_of(text)}});
  auto resolution = described(object({}, {{"result", one_of({"unknown"})}, {"response", response}}), "Either `result` or `response`.");
  resolution["minProperties"] = resolution["maxProperties"] = 1;
  all["callResolution"] = with_example(resolution, {{"result", "unknown"}});
  const std::vector<members> how = {
      {"note", text}, {"rate", decimal}, {{"count", "durationMs", "delayMinMs", "delayMaxMs", "byMs", "seed"}, number}};
  all["faultRequest"] = with_example(object({{{"target", "kind"}, text}}, how), {{"target", "nobody"}, {"kind", "slow"}, {"count", 1}});
  const members id{"id", described(not_empty, "The aggregate with which the conversation began, such as order/10.")};
  const members reason{"reason", with(not_empty, "maxLength", 1000)};
  all["resolveRequest"] = with_example(object({id}, {reason}), {{"id", "order/10"}});
  all["writeOffRequest"] = with_example(
      object({reason}, {id, {"all", described(boolean_schema, "Set this to true, and omit `id`, to write off all open items.")}}),
      {{"all", true}, {"reason", "The payments were lost with a disk."}});
  all["erasureRequest"] = object({{"subjects", list_of(text)}});
  all["backupRequest"] = object({{"directory", described(not_empty, "A new or empty directory.")}});
}

}  // namespace crema::http::openapi
