// The handlers with which operators resolve and resume calls to external services (/actuator/calls). Each invocation of a handler works on
// a single shard.
#include <nlohmann/json.hpp>

#include "core/queries/entry_id.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/operation_paths.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

std::optional<problem> read_service(const site& s, const call& c, std::optional<std::uint16_t>& service) {
  const auto* const asked = c.target.parameter("service");
  if (asked == nullptr) return std::nullopt;
  std::string known;
  for (const auto& context : s.facade.system().contexts) {
    if (!context.service) continue;
    if (context.name == *asked) service = context.index;
    known += (known.empty() ? "" : ", ") + context.name;
  }
  if (service) return std::nullopt;
  return bad_parameter("service", known.empty() ? "this system has no external services." : "one of these is expected: " + known + ".");
}

// Parses how an operator resolves a call to an external service: with the service's response, or with {"result": "unknown"}. Any other body
// is rejected, so that a typo cannot give the call the result "unknown".
std::optional<problem> read_resolution(const json& body, std::optional<http_response>& response) {
  if (body == json{{"result", "unknown"}}) return std::nullopt;
  if (body.size() != 1 || !body.contains("response") || !body["response"].is_object())
    return invalid_field("response", R"(send either {"response": {"status": 200, "body": "…"}} or {"result": "unknown"}.)");
  const auto& given = body["response"];
  const auto status = given.value("status", json()), text = given.value("body", json("")), headers = given.value("headers", json::object());
  if (!status.is_number_integer() || status < 200 || status > 599)
    return invalid_field("response.status", "an HTTP status from 200 to 599 is expected.");
  if (!text.is_string()) return invalid_field("response.body", "the body is expected as one string.");
  if (!headers.is_object() || !std::all_of(headers.begin(), headers.end(), [](const json& value) { return value.is_string(); }))
    return invalid_field("response.headers", "an object of strings is expected.");
  response = {status.get<unsigned>(), {}, text.get<std::string>()};
  for (const auto& [name, value] : headers.items()) response->headers.push_back({name, value.get<std::string>()});
  return std::nullopt;
}

}  // namespace

action resume_calls(const site& s, const call_ptr& c) {
  std::optional<std::uint16_t> service;
  if (const auto p = read_service(s, *c, service)) return render(*p, c->r);
  return run_operation(s.shard(), operations::resume_calls{service});
}

action resolve_call(const site& s, const call_ptr& c) {
  const auto id = entry_id::parse((*c)[2]);
  if (!id || id->index == 0) return not_found(c->r, "There is no such call; GET /actuator/calls lists them.");
  const auto parsed = parse_body(c->r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, c->r);
  std::optional<http_response> given;
  if (const auto p = read_resolution(std::get<json>(parsed), given)) return render(*p, c->r);
  return run_operation(s.shard(), operations::resolve_call{*id, given});
}

}  // namespace crema::http
