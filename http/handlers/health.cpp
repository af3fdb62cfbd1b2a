// The handlers of health probes, conditions and time series. The probes describe only this process. /actuator/conditions and
// /actuator/history describe the whole system, by combining the reports of all its nodes.
#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>

#include "core/base/process/watchdog.hpp"
#include "core/base/tls/certificate_expiries.hpp"
#include "core/reports/health_report.hpp"
#include "core/reports/shown_conditions.hpp"
#include "http/access/quota_report.hpp"
#include "http/handlers/handlers.hpp"
#include "http/message/machine_time.hpp"
#include "http/resources/node_reports.hpp"

namespace crema::http {

namespace {

using nlohmann::json;
using telemetry::time_series;

// Adds to the health report the actor steps that are stuck, and the threads that were abandoned because a step never returned. This applies
// to a follower too, because it may have abandoned threads while it was leader.
void add_threads_health(health_report& to) {
  const auto steps = process::watchdog::stuck_steps();
  if (steps.empty()) return;
  for (const auto& step : steps)
    to.conditions.push_back(
        step.is_abandoned ? condition{condition_type::threads_lost, {}, step.name() + " did not return."}
                          : condition{condition_type::step_stuck, step.context, step.name() + " is still running, and blocks a thread."});
  reports::threads_health shown{std::ranges::count(steps, true, &process::stuck_step::is_abandoned), process::watchdog::lost_threads_max};
  for (const auto& step : steps) shown.stuck.push_back(reports::stuck_step::of(step));
  to.set(shown);
}

health_report health_of_process(const site& s, timestamp now, std::int64_t ticks_ms) {
  auto report = s.facade.health();
  add_threads_health(report);
  if (s.quotas != nullptr) s.quotas->add_health(report, ticks_ms);
  if (s.settings.add_health) s.settings.add_health(s.prefix, report);
  if (s.settings.expiries)
    for (auto& warning : s.settings.expiries->warnings(now.ms))
      report.conditions.push_back({condition_type::certificate_expiring, {}, std::move(warning)});
  if (s.settings.insecure) report.set(reports::security_health{true});
  if (!s.facade.live()) report.conditions.push_back({condition_type::node_not_live});
  if (!s.ready())
    report.conditions.push_back({.type = condition_type::node_not_ready,
                                 .causes = {{condition_type::microservice_down},
                                            {condition_type::no_leader},
                                            {condition_type::node_not_live},
                                            {condition_type::journal_blocked},
                                            {condition_type::disk_full},
                                            {condition_type::node_degraded},
                                            {condition_type::recovering}}});
  report.conditions = s.conditions.complete(std::move(report.conditions), now);
  return report;
}

std::map<std::string, json> reports_by_node(const std::vector<node_response>& answers) {
  std::map<std::string, json> reports;
  for (const auto& a : answers)
    if (const auto document = json_or_discarded(a.body); a.status == 200 && document.contains("node") && document.contains("report"))
      reports.emplace(document.at("node"), document.at("report"));
  return reports;
}

std::vector<condition> read_conditions(const std::map<std::string, json>& reports) {
  std::vector<condition> all;
  for (const auto& [node, report] : reports) std::ranges::transform(report, std::back_inserter(all), read_condition);
  return all;
}

// Returns the cluster members that have sent no report, each with the name of its microservice.
std::map<std::string, std::string> unresponsive_nodes(const site& s, const std::map<std::string, json>& reports) {
  std::map<std::string, std::string> silent;
  if (const auto cluster = s.facade.cluster_status(); !cluster.is_null())
    for (const auto& node : cluster.at("nodes"))
      if (!reports.contains(node.at("node"))) silent.emplace(node.at("node"), node.value("microservice", ""));
  return silent;
}

// Merges the health conditions (current problems) that all nodes have reported. A node counts as down only if it has not answered this
// request, that is, if it is in `silent`. Other nodes' reports that a node is down are used only to find out since when it has been down.
std::vector<condition> conditions_of_system(const std::map<std::string, json>& reports, const std::map<std::string, std::string>& silent,
                                            timestamp now) {
  auto all = read_conditions(reports);
  std::erase_if(all, [&](const condition& c) { return c.type == condition_type::node_down && !silent.contains(c.subject); });
  for (const auto& [node, microservice] : silent) {
    auto& down = all.emplace_back(condition{.type = condition_type::node_down, .subject = node, .since = now});
    if (!microservice.empty()) down.causes = {{condition_type::microservice_down, microservice}};
  }
  return without_symptoms(merge_conditions(std::move(all)));
}

// Returns the command that starts `node`, if the client has operator access. Other clients get nothing, because a command line may contain
// sensitive details.
std::string start_command_of(const site& s, const request& r, const std::string& node) {
  constexpr std::string_view placeholder = "{node}";
  auto command = s.auth.requires_credentials() || !s.auth.management.reject(r) ? s.settings.start_command : std::string();
  for (auto at = command.find(placeholder); at != std::string::npos; at = command.find(placeholder, at + node.size()))
    command.replace(at, placeholder.size(), node);
  return command;
}

response show_conditions(const site& s, const std::map<std::string, json>& reports, const request& r) {
  const auto silent = unresponsive_nodes(s, reports);
  reports::conditions all{"UP"};
  for (auto& c : conditions_of_system(reports, silent, r.now)) {
    std::string command;
    for (const auto& [node, microservice] : silent) {
      const bool is_of_it = c.type == condition_type::microservice_down && c.subject == microservice;
      if (is_of_it && node != microservice) c.detail += (c.detail.empty() ? "" : " ") + node + " does not answer.";
      if (command.empty() && (is_of_it || (c.type == condition_type::node_down && c.subject == node)))
        command = start_command_of(s, r, node);
    }
    all.listed.emplace_back(reports::report_of(c)).command = reports::unless_empty(command);
    if (c.severity != condition_severity::info) all.status = "DEGRADED";
  }
  return json_document(reports::write(all));
}

// Converts the time series of recent metrics to JSON. Unknown values become null, since JSON has no NaN.
reports::history show_time_series(const time_series::window& h) {
  constexpr double kept_digits = 1000;
  reports::history shown{time_series::step.count(), to_iso_text(timestamp{h.to_ms})};
  for (std::size_t i = 0; i < time_series::names.size(); ++i)
    for (const auto& p : h.points)
      shown.series.values[i].push_back(std::isnan(p[i]) ? json() : json(std::round(p[i] * kept_digits) / kept_digits));
  return shown;
}

// Parses the time series that another node has built with show_time_series(). A series may be missing, because that node may run another
// version. The newest point is taken to be at `to_ms`, so that the series of all nodes line up.
time_series::window read_time_series(const reports::history& shown, std::int64_t to_ms) {
  time_series::window h{to_ms, {}};
  for (std::size_t i = 0; i < time_series::names.size(); ++i) {
    const auto& values = shown.series.values[i];
    h.points.resize(std::max(h.points.size(), values.size()), time_series::unknown_point());
    for (std::size_t at = 0; at < values.size(); ++at)
      if (values[at].is_number()) h.points[at][i] = values[at].get<double>();
  }
  return h;
}

// The response to a request for the report of a node that has sent none. `what` names the report.
response without_report_of(const site& s, const std::string& node, const std::string& what, const std::map<std::string, json>& reports,
                           const request& r) {
  return unresponsive_nodes(s, reports).contains(node)
             ? render(rejection::stopped("The node '" + node + "' does not answer, and no other node stores its " + what + "."), r)
             : not_found(r, "There is no node '" + node + "'. /actuator/cluster lists the nodes.");
}

}  // namespace

action gather_from_nodes(const site& s, const request& r, std::function<json()> own,
                         std::function<response(const std::map<std::string, json>&, const request&)> combine) {
  if (r.from_node) return json_document({{"node", s.settings.node}, {"report", own()}});
  const auto start = [&s, asked = node_request{is_reading(r.verb) ? "GET" : std::string(name_of(r.verb)), r.target, {}, {}},
                      own = std::move(own), combine = std::move(combine)](const std::function<void(make_response)>& done) {
    const auto take = [done, combine, here = std::pair(s.settings.node, own())](const std::vector<node_response>& answers) {
      auto reports = reports_by_node(answers);
      reports.insert_or_assign(here.first, here.second);
      done([combine, reports](const request& now) { return combine(reports, now); });
    };
    s.facade.others() == nullptr ? take({}) : s.facade.others()->ask_all(asked, take);
  };
  return operation_plan{start, true};
}

void publish_conditions(const site& s, timestamp now, std::int64_t ticks_ms) { health_of_process(s, now, ticks_ms); }

void exchange_conditions(const site& s, timestamp now, std::int64_t ticks_ms) {
  const auto receive = s.conditions.receiver_of_others();
  if (health_of_process(s, now, ticks_ms).conditions.empty() || s.facade.others() == nullptr) return receive({});
  s.facade.others()->ask_all({"GET", s.prefix + "/actuator/conditions", {}, {}}, [receive](const std::vector<node_response>& answers) {
    try {
      receive(read_conditions(reports_by_node(answers)));
    } catch (const json::exception&) { receive({}); }  // if a report is unreadable, proceed as if the other nodes had no problems
  });
}

std::string health_status(const site& s, const request& r) { return overall_status(health_of_process(s, r.now, r.ticks_ms).components()); }

action handle_health(const site& s, const call_ptr& c) {
  const bool liveness = c->size() == 3 && (*c)[2] == "liveness", readiness = c->size() == 3 && !liveness;
  const bool up = (readiness || s.facade.live()) && (liveness || s.ready());
  auto document = reports::write(reports::probe{up ? "UP" : "DOWN"});
  if (!liveness && !readiness) {
    auto components = health_of_process(s, c->r.now, c->r.ticks_ms).components();
    // A client that is not an operator sees only the status of each component.
    if (authorize_operator(s, c->r))
      for (auto& component : components) component = {{"status", component.at("status")}};
    document = {{"status", up ? overall_status(components) : "DOWN"}, {"groups", {"liveness", "readiness"}}, {"components", components}};
  }
  return json_response(document["status"] == "DOWN" ? 503 : 200, dump_json(document));
}

action handle_conditions(const site& s, const call_ptr& c) {
  const auto own = [&s] {
    auto all = json::array();
    for (const auto& condition : health_of_process(s, wall_clock(), steady_ms()).conditions) all.push_back(show_condition(condition, true));
    return all;
  };
  return gather_from_nodes(s, c->r, own, std::bind_front(show_conditions, std::cref(s)));
}

action handle_settings(const site& s, const call_ptr& c) {
  const auto* const named = c->target.parameter("node");
  if (named != nullptr && named->empty()) return render(bad_parameter("node", "the name of a node is expected."), c->r);
  if (named == nullptr || (*named == s.settings.node && !c->r.from_node)) return json_response(200, s.settings.explained);
  const auto own = [&s, only = *named] { return only == s.settings.node ? json_or_discarded(s.settings.explained) : json(); };
  return gather_from_nodes(s, c->r, own, [&s, only = *named](const std::map<std::string, json>& reports, const request& r) {
    return reports.contains(only) ? json_document(reports.at(only)) : without_report_of(s, only, "settings", reports, r);
  });
}

action handle_time_series(const site& s, const call_ptr& c) {
  auto last = std::optional<std::uint64_t>(time_series::points_max);
  if (const auto* const text = c->target.parameter("last")) last = parse_id(*text);
  if (!last) return render(bad_parameter("last", "a positive number is expected."), c->r);
  const auto* const named = c->target.parameter("node");
  if (named != nullptr && named->empty()) return render(bad_parameter("node", "the name of a node is expected."), c->r);
  if (s.recent_metrics == nullptr) return not_found(c->r, "This node records no time series.");
  const auto only = named == nullptr ? std::string() : *named;
  const auto own = [&s, only, n = *last] {
    return only.empty() || only == s.settings.node ? reports::write(show_time_series(s.recent_metrics->last(n))) : json();
  };
  return gather_from_nodes(s, c->r, own, [&s, only](const std::map<std::string, json>& reports, const request& r) {
    if (!only.empty() && !reports.contains(only)) return without_report_of(s, only, "time series", reports, r);
    time_series::window all{s.recent_metrics->last(1).to_ms, {}};
    std::vector<std::string> nodes;
    for (const auto& [node, report] : reports) {
      if (!report.is_null()) all.add(read_time_series(reports::read<reports::history>(report), all.to_ms));
      nodes.push_back(node);
    }
    auto document = show_time_series(all);
    if (s.facade.others() != nullptr) document.nodes = std::move(nodes);
    return json_document(reports::write(document));
  });
}

}  // namespace crema::http
