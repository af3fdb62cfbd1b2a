// What operators look at: health, the actuator's documents, the last hour's figures.
#include <cmath>
#include <nlohmann/json.hpp>

#include "behaviors/core/declaration.hpp"
#include "behaviors/core/json.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/other_nodes.hpp"
#include "http/handlers/permissions.hpp"

namespace crema::http {

namespace {

using nlohmann::json;
using telemetry::history;

std::string_view up_or_down(bool up) noexcept { return up ? "UP" : "DOWN"; }

bool any_down(const json& components) {
  for (const auto& c : components)
    if (c.is_object() && c.value("status", "UP") == "DOWN") return true;
  return false;
}

json health_components(const site& s, const request& r) {
  auto components = s.door.inspect("health");
  if (s.settings.insecure) components["security"] = {{"status", "UP"}, {"insecure", true}};
  if (let_operate(s, r))  // who may only know whether it is well
    for (auto& component : components) component = {{"status", component.value("status", "UP")}};
  return components;
}

std::string utc_text(timestamp t) {
  auto text = to_iso_text(t);
  return text.replace(text.rfind('+'), std::string::npos, "Z");
}

// What is not known is null, as JSON has no other word for it.
json series_of(const history::shown& h) {
  constexpr double kept_digits = 1000;
  json series = json::object();
  for (std::size_t i = 0; i < history::names.size(); ++i) {
    auto& values = series[std::string(history::names[i])] = json::array();
    for (const auto& p : h.points) values.push_back(std::round(p[i] * kept_digits) / kept_digits);
  }
  return series;
}

action answer_waiting(const site& s, const call_ptr& c, nlohmann::json (front_door::*waiting)(std::optional<std::uint16_t>) const) {
  std::optional<std::uint16_t> context;
  if (const auto p = read_context(s.door.system(), c->target, context)) return render(*p, c->r);
  return background_plan{[&s, waiting, context] { return json_response(200, dump_json((s.door.*waiting)(context))); }};
}

}  // namespace

action answer_health(const site& s, const call_ptr& c) {
  const bool liveness = c->size() == 3 && (*c)[2] == "liveness", readiness = c->size() == 3 && !liveness;
  bool up = (readiness || s.door.live()) && (liveness || s.ready());
  json document;
  if (!liveness && !readiness) {
    const auto components = health_components(s, c->r);
    up = up && !any_down(components);
    document = {{"groups", {"liveness", "readiness"}}, {"components", components}};
  }
  document["status"] = up_or_down(up);
  return json_response(up ? 200 : 503, dump_json(document));
}

action answer_info(const site& s, const call_ptr&) {
  const auto& system = s.door.system();
  json contexts = json::array();
  json collections = json::object();  // for programs that know an aggregate by its context: order/11
  for (const auto& context : system.contexts) {
    contexts.push_back(context.name);
    if (context.resource) collections[context.name] = context.resource->collection;
  }
  const json document = {
      {"name", "crema"}, {"version", CREMA_VERSION}, {"system", system.name}, {"contexts", contexts}, {"collections", collections}};
  return json_response(200, dump_json(document));
}

action answer_metrics(const site& s, const call_ptr&) { return response{200, content::metrics, s.door.metrics(), {}, false}; }

action answer_settings(const site& s, const call_ptr&) { return json_response(200, s.settings.explained); }

action answer_permissions(const site& s, const call_ptr&) {
  return json_response(200, dump_json(json{{"asked", s.people.asks()}, {"collections", permissions_of(s.door.system())}}));
}

action inspect(const site& s, const call_ptr& c) { return json_response(200, dump_json(s.door.inspect((*c)[1]))); }

action answer_cluster(const site& s, const call_ptr& c) {
  const auto document = s.door.inspect("cluster");
  return document.is_null() ? not_found(c->r, "This node stands alone; cluster.node makes it one of several.")
                            : json_response(200, dump_json(document));
}

action answer_holds(const site& s, const call_ptr& c) { return answer_waiting(s, c, &front_door::holds); }
action answer_outbox(const site& s, const call_ptr& c) { return answer_waiting(s, c, &front_door::outbox); }

action answer_traces(const site& s, const call_ptr& c) {
  const auto trace_id = c->size() == 2 ? std::string() : (*c)[2];
  const bool is_trace_id = trace_id.size() == 32 && trace_id.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (c->size() > 2 && !is_trace_id) return show_spans({}, c->r);
  if (s.door.others() != nullptr && !c->r.from_node) return ask_all_for_spans(s.door, c->r, trace_id);
  return show_spans(s.door.traces(trace_id), c->r);
}

action answer_figures(const site& s, const call_ptr& c) {
  auto last = std::optional<std::uint64_t>(history::points_max);
  if (const auto* const text = c->target.parameter("last")) last = parse_id(*text);
  if (!last) return render(problem{problem_code::bad_parameter, "last: a positive number is expected.", "last"}, c->r);
  if (s.figures == nullptr) return not_found(c->r, "No figures are kept here.");
  return background_plan{[kept = s.figures, n = *last] {
    const auto h = kept->last(n);
    const json document = {{"stepSeconds", history::step.count()}, {"to", utc_text(h.to)}, {"series", series_of(h)}};
    return json_response(200, dump_json(document));
  }};
}

}  // namespace crema::http
