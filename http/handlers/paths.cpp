// The paths that every system has, each defined by one row of the table at the end. The short handlers come first: descriptions of the
// system (links, schemas, OpenAPI, problems), and the operator endpoints (/actuator).
#include <algorithm>
#include <array>
#include <mutex>
#include <nlohmann/json.hpp>

#include <crema/declaration.hpp>
#include "core/encoding/json.hpp"
#include "core/reports/cluster.hpp"
#include "core/reports/consumer_group.hpp"
#include "core/reports/permissions.hpp"
#include "core/reports/setting.hpp"
#include "core/reports/shown_conditions.hpp"
#include "core/reports/traces.hpp"
#include "core/values/time_zone_rules.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/operation_paths.hpp"
#include "http/identity/principal.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/representation.hpp"
#include "http/openapi/openapi.hpp"
#include "http/resources/node_reports.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

response links(const site& s, const request& r, std::string_view path) {
  return {200, rows_media(r.accept), links_body(s.table, s.base(r), path)};
}

action handle_root(const site& s, const call_ptr& c) {
  if (auto there = s.redirect_to_pages(c->r)) return std::move(*there);
  return links(s, c->r, "");
}

action handle_profiles(const site& s, const call_ptr& c) { return links(s, c->r, "/profile"); }

action handle_profile(const site& s, const call_ptr& c) {
  const auto* const entry = s.table.find((*c)[1]);
  if (entry == nullptr) return not_found(c->r, "There is no such collection. GET /profile lists the collections.");
  return response{200, content::schema, profile_of(s.facade.system(), *entry->declared)};
}

action handle_openapi(const site& s, const call_ptr& c) {
  return background_plan{[&s, ahead = std::string(forwarded_prefix(c->r))] {
    const auto make = [&] {
      return dump_json(openapi_document(s.paths, s.facade.system(), s.settings, ahead + s.prefix, &s.webhooks.settings()));
    };
    if (!ahead.empty()) return json_response(200, make());
    std::call_once(s.openapi_is_made, [&] { s.openapi = make(); });
    return json_response(200, s.openapi);
  }};
}

action handle_problems(const site&, const call_ptr& c) { return describe_problems(c->r, c->size() > 1 ? &(*c)[1] : nullptr); }

action handle_page(const site& s, const call_ptr& c) { return s.files.answer(c->r, c->segments().subspan(1), s.base_path(c->r)); }

action handle_info(const site& s, const call_ptr&) {
  const auto& system = s.facade.system();
  reports::info info{"crema", CREMA_VERSION, system.name, last_time_zone_rules().version};
  for (const auto& context : system.contexts) {
    info.contexts.push_back(context.name);
    if (!context.is_used(s.webhooks.settings())) info.unused.push_back(context.name);
    if (context.resource) info.collections[context.name] = context.resource->collection;
  }
  // This report reads no data, so it cannot name a zone that an aggregate sets.
  if (std::ranges::none_of(system.contexts, [](const auto& c) { return c.time_zone_field.has_value(); }))
    info.time_zone = s.settings.time_zone;
  return json_document(reports::write(info));
}

action handle_metrics(const site& s, const call_ptr& c) {
  publish_conditions(s, c->r.now, c->r.ticks_ms);
  return response{200, content::metrics, s.facade.metrics()};
}

action handle_permissions(const site& s, const call_ptr&) {
  return json_document(reports::write(reports::permissions{s.auth.requires_credentials(), reports::permissions_of(s.facade.system())}));
}

action handle_cluster(const site& s, const call_ptr& c) {
  const auto document = s.facade.cluster_status();
  return document.is_null() ? not_found(c->r, "This node is standalone; set cluster.node to run it in a cluster.")
                            : json_document(document);
}

action handle_locks(const site& s, const call_ptr& c) {
  std::optional<std::uint16_t> context;
  if (const auto p = read_context(s.facade.system(), c->target, context)) return render(*p, c->r);
  return read_report(s.shard(), operations::list_locks{context});
}

action handle_actors(const site& s, const call_ptr& c) {
  backlog_filter named;
  for (const std::string name : {"context", "aggregate"})
    if (const auto* const text = c->target.parameter(name))
      if (const auto why = read_backlog_condition(s.facade.system(), name, *text, named); !why.empty())
        return render(bad_parameter(name, why), c->r);
  using operations::list_actors;
  return run_operation(s.shard(),
                       named.aggregate ? list_actors{named.aggregate->first, named.aggregate->second} : list_actors{named.context});
}

action handle_traces(const site& s, const call_ptr& c) {
  const auto trace_id = c->size() == 2 ? std::string() : (*c)[2];
  const bool is_trace_id = trace_id.size() == 32 && trace_id.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (c->size() > 2 && !is_trace_id) return show_spans({}, c->r);
  if (s.facade.others() != nullptr && !c->r.from_node) return ask_all_for_spans(s.facade, c->r, trace_id);
  return show_spans(s.facade.traces(trace_id), c->r);
}

action switch_context(const site& s, const call_ptr& c) {
  const auto &name = (*c)[2], &what = (*c)[3];
  const bool running = what == "start";
  if (!running && what != "stop") return not_found(c->r);
  if (s.facade.system().find_context(name) == nullptr)
    return not_found(c->r, "There is no such context. GET /actuator/contexts lists the bounded contexts.");
  return run_operation(s.shard(), operations::switch_context{name, running});
}

std::optional<node_change> change_named(std::string_view name) {
  if (name == "drain") return node_change::drain;
  if (name == "add") return node_change::add;
  return name == "lead" ? std::optional(node_change::lead) : std::nullopt;
}

action change_node(const site& s, const call_ptr& c) {
  const auto what = c->size() == 3 ? node_change::remove : change_named((*c)[3]);
  if (!what) return not_found(c->r);
  return run_operation(s.shard(), operations::change_node{(*c)[2], *what});
}

action start_backup(const site& s, const call_ptr& c) {
  auto parsed = parse_body(c->r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, c->r);
  const auto& body = std::get<json>(parsed);
  const auto directory = identity::text_at(body, "directory");
  if (directory.empty()) return render(invalid_field("directory", "the name of a directory is required."), c->r);
  if (directory.find("://") != std::string::npos)
    return render(invalid_field("directory", "a directory is expected; for a bucket, set backup.url."), c->r);
  if (!s.settings.take_backup)
    return render(invalid_field("directory", "this node keeps its data only in memory, so it cannot take a backup."), c->r);
  return operate([&s, directory](auto done) { s.settings.take_backup(s.prefix, directory, std::move(done)); },
                 json_document(reports::write(reports::backup{directory})));
}

response add_fault(const site& s, const call_ptr& c) {
  const auto& r = c->r;
  auto parsed = parse_body(r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, r);
  if (!r.from_node) std::get<json>(parsed).erase("id");
  const auto added = s.shard().try_read(operations::add_fault{std::get<json>(parsed)});
  if (!added) return render(added.why(), r);
  auto answer = json_response(201, dump_json(reports::write(*added)));
  auto location = s.base(r) + "/actuator/faults/" + std::to_string(added->id);
  if (const auto* const asked = c->target.parameter("shard"))
    if (const auto shard = parse_number(*asked)) location += "?shard=" + std::to_string(*shard);
  return std::move(answer.header("Location", location));
}

action handle_faults(const site& s, const call_ptr& c) {
  if (c->r.verb == method::post) return add_fault(s, c);
  if (c->r.verb == method::remove) return json_document(s.shard().show(operations::remove_faults{}));
  return show_report<operations::list_faults>(s, c);
}

action handle_fault(const site& s, const call_ptr& c) {
  const auto id = parse_id((*c)[2]);
  if (id && c->r.verb == method::remove && s.shard().read(operations::remove_faults{id}).removed > 0) return response{204};
  if (id && c->r.verb != method::remove)
    for (const auto& f : s.shard().read(operations::list_faults{}))
      if (f.id == *id) return json_document(reports::write(f));
  return not_found(c->r, "There is no such fault; GET /actuator/faults lists them.");
}

// Serves GET /makeZombie, which injects a fault that makes the liveness probe fail. Because this GET changes the node, it always requires
// the management token. Otherwise a web page could trigger it with a request that looks like the user's own, such as a redirect from an
// address that the user has typed.
action make_zombie(const site& s, const call_ptr& c) {
  if (const auto why = s.auth.management.reject(c->r)) return render(*why, c->r);
  if (!s.auth.management.carries_token(c->r))
    return render(not_allowed("/makeZombie needs http.managementToken. Set it, or add the fault 'zombie' to the target 'node'."), c->r);
  if (s.facade.live() && c->r.verb == method::get) {
    const json zombie{{"target", "node"}, {"kind", "zombie"}, {"note", "/makeZombie"}};
    auto* const of_nodes = s.facade.faults_of_nodes();
    const auto added = of_nodes != nullptr ? of_nodes->add(zombie) : result<json>(s.shard().show(operations::add_fault{zombie}));
    if (!added) return render(added.why(), c->r);
  }
  return response{200, content::text, "zombie\n"};
}

action answer_is_healthy(const site& s, const call_ptr& c) {
  if (!s.facade.live())
    return render(problem{problem_code::internal, "This node has failed its liveness check, and waits to be restarted."}, c->r);
  return response{200, content::text, "healthy\n"};
}

}  // namespace

namespace rows {

using enum path_trait;
namespace op = operations;

constexpr auto probe = is_operation | public_access | server_wide;
constexpr auto management = is_operation | is_management;
constexpr auto managed_by_leader = management | by_leader;
constexpr auto asked_of_leader = is_operation | by_leader;
constexpr auto document = public_access | is_document;
constexpr auto signing_in = public_access | no_store;

// clang-format off
constexpr std::array all{
    fixed_path{"unmatched", no_store},
    fixed_path{"/", public_access | server_wide, read_only, handle_root},
    fixed_path{"/profile", public_access, read_only, handle_profiles},
    fixed_path{"/profile/{collection}", document, read_only, handle_profile},
    fixed_path{"/openapi.json", document, read_only, handle_openapi},
    fixed_path{"/problems", document | server_wide, read_only, handle_problems},
    fixed_path{"/problems/{slug}", document | server_wide, read_only, handle_problems},
    fixed_path{"/ui/{page}", document | is_page, read_only, handle_page},
    fixed_path{"/events", reads_data | no_store, read_only, handle_events},
    fixed_path{"/export.ndjson", reads_data | no_store, read_only, handle_export},
    fixed_path{"/events/acknowledgements", no_store, "POST, OPTIONS", acknowledge_batch},

    fixed_path{"/session", signing_in, "GET, HEAD, OPTIONS, POST, DELETE", handle_session},
    fixed_path{"/session/sign-in", signing_in, "GET, OPTIONS", begin_oidc_sign_in},
    fixed_path{"/session/callback", signing_in, "GET, OPTIONS", complete_oidc_sign_in},

    fixed_path{"/actuator/health", probe, read_only, handle_health},
    fixed_path{"/actuator/health/liveness", probe, read_only, handle_health},
    fixed_path{"/actuator/health/readiness", probe, read_only, handle_health},
    fixed_path{"/actuator/conditions", is_operation, read_only, handle_conditions, "The current problems of the whole system", report_of_node<reports::conditions>},
    fixed_path{"/actuator/info", is_operation | for_managers, read_only, handle_info, "Version and system", report_of_node<reports::info>},
    fixed_path{"/actuator/prometheus", is_operation | server_wide, read_only, handle_metrics},
    fixed_path{"/actuator/history", is_operation, read_only, handle_time_series, "Time series of the system's metrics for the last hour", report_of_node<reports::history>},
    fixed_path{"/actuator/settings", management, read_only, handle_settings, "A node's settings, with secrets masked", report_of_node<std::vector<reports::setting>>},
    fixed_path{"/actuator/permissions", is_operation, read_only, handle_permissions, "The permissions of each role", report_of_node<reports::permissions>},
    fixed_path{"/actuator/circuitbreakers", asked_of_leader, read_only, show_report<op::show_circuit_breakers>, "The bulkhead and the circuit breaker of each context", response_of<op::show_circuit_breakers>()},
    fixed_path{"/actuator/supervisors", asked_of_leader, read_only, show_report<op::show_supervisors>, "The supervision tree", response_of<op::show_supervisors>()},
    fixed_path{"/actuator/actors", asked_of_leader, read_only, handle_actors, "The active actors, sorted by the age of their oldest message", response_of<op::list_actors>()},
    fixed_path{"/actuator/invariants", asked_of_leader, read_only, show_report<op::show_invariants>, "The invariants, and whether they hold", response_of<op::show_invariants>()},
    fixed_path{"/actuator/locks", asked_of_leader, read_only, handle_locks, "Locks on aggregates, and the messages that wait for them", response_of<op::list_locks>()},
    fixed_path{"/actuator/outbox", asked_of_leader, read_only, list_backlog, "Durable messages not yet consumed", response_of<op::list_outbox>()},
    fixed_path{"/actuator/calls", asked_of_leader, read_only, list_backlog, "External services, and their calls that have no result yet", response_of<op::list_calls>()},
    fixed_path{"/actuator/schedules", asked_of_leader, read_only, show_report<op::list_schedules>, "Schedules, with their last and next due time", response_of<op::list_schedules>()},
    fixed_path{"/actuator/traces", is_operation, read_only, handle_traces, "Recent spans", report_of_node<reports::spans>},
    fixed_path{"/actuator/traces/{id}", is_operation, read_only, handle_traces, "The spans of one trace", report_of_node<reports::spans>},
    fixed_path{"/actuator/cluster", is_operation, read_only, handle_cluster, "The nodes of the cluster", report_of_node<reports::cluster_status>},
    fixed_path{"/actuator/groups", is_operation, read_only, handle_groups, "Consumer groups, with their members and their lag", report_of_node<std::vector<reports::consumer_group>>},

    fixed_path{"/actuator/cluster/{node}", managed_by_leader, "DELETE, OPTIONS", change_node},
    fixed_path{"/actuator/cluster/{node}/{change}", managed_by_leader, "POST, OPTIONS", change_node},
    fixed_path{"/actuator/contexts", managed_by_leader, read_only, show_report<op::list_contexts>, "The contexts and their state", response_of<op::list_contexts>()},
    fixed_path{"/actuator/contexts/{name}/{action}", managed_by_leader, "POST, OPTIONS", switch_context},
    fixed_path{"/actuator/deadletters", managed_by_leader, read_only, list_backlog, "Messages that could not be handled, 1,000 at most", response_of<op::list_dead_letters>()},
    fixed_path{"/actuator/deadletters/replay", managed_by_leader, "POST, OPTIONS", change_backlog, "Replay the matching dead letters", response_of<op::change_backlog>(), {"*", "*"}},
    fixed_path{"/actuator/deadletters/drop", managed_by_leader, "POST, OPTIONS", change_backlog, "Delete the matching dead letters", response_of<op::change_backlog>(), {"*", "*"}},
    fixed_path{"/actuator/outbox/retry", managed_by_leader, "POST, OPTIONS", change_backlog, "Retry the matching messages now", response_of<op::change_backlog>(), {"*", "*"}},
    fixed_path{"/actuator/outbox/drop", managed_by_leader, "POST, OPTIONS", change_backlog, "Move the matching messages to the dead letters", response_of<op::change_backlog>(), {"*", "*"}},
    fixed_path{"/actuator/calls/retry", managed_by_leader, "POST, OPTIONS", change_backlog, "Retry the matching calls now", response_of<op::change_backlog>(), {"*", "*"}},
    fixed_path{"/actuator/calls/drop", managed_by_leader, "POST, OPTIONS", change_backlog, "Move the matching calls to the dead letters", response_of<op::change_backlog>(), {"*", "*"}},
    fixed_path{"/actuator/calls/resume", managed_by_leader, "POST, OPTIONS", resume_calls, "Resume calls after a restore", response_of<op::resume_calls>(), {"service"}},
    fixed_path{"/actuator/calls/{call}/resolve", managed_by_leader, "POST, OPTIONS", resolve_call, {}, {}, {"", "*"}},
    fixed_path{"/actuator/losses", managed_by_leader, read_only, list_losses, "The transactions that a loss of data has left incomplete (open items), and how they were settled", response_of<op::list_losses>()},
    fixed_path{"/actuator/losses/resolve", managed_by_leader, "POST, OPTIONS", settle_losses, {}, {}, {"", "*"}},
    fixed_path{"/actuator/losses/write-off", managed_by_leader, "POST, OPTIONS", settle_losses, {}, {}, {"", "*"}},
    fixed_path{"/actuator/senders", management, read_only, list_rejected_senders, "The clients that are rejected because their requests caused failures", report_of_node<std::vector<reports::rejected_sender>>},
    fixed_path{"/actuator/senders/{sender}", management, "DELETE, OPTIONS", lift_rejection},
    fixed_path{"/actuator/barrier", management, read_only, handle_barrier},
    fixed_path{"/actuator/groups/{name}", management, "DELETE, OPTIONS", delete_group},
    fixed_path{"/actuator/erasures", management | for_managers, "GET, HEAD, OPTIONS, POST", handle_erasures, {}, {}, {"dryRun", "subjects"}},
    fixed_path{"/actuator/imports/{name}", managed_by_leader, read_only, show_import, "The lines of an import that have been imported", response_of<op::show_import>()},
    fixed_path{"/actuator/imports/{name}/lines", management | has_binary_body, "POST, OPTIONS", import_lines, {}, {}, {"firstLine"}},
    fixed_path{"/actuator/backup", management, "POST, OPTIONS", start_backup, {}, {}, {"", "directory"}},
    fixed_path{"/actuator/faults", managed_by_leader | is_fault, "GET, HEAD, OPTIONS, POST, DELETE", handle_faults, {}, {}, {"", "*"}},
    fixed_path{"/actuator/faults/{id}", managed_by_leader | is_fault, "GET, HEAD, OPTIONS, DELETE", handle_fault},
    fixed_path{"/isHealthy", public_access | no_store | is_fault, read_only, answer_is_healthy},
    fixed_path{"/makeZombie", public_access | no_store | is_fault | changes_by_get, read_only, make_zombie},
};
// clang-format on

}  // namespace rows

std::vector<fixed_path> fixed_paths(const server_settings& settings) {
  std::vector<fixed_path> paths(rows::all.begin(), rows::all.end());
  for (const auto& extension : settings.extensions) extension->add_paths(paths);
  return paths;
}

response describe_problems(const request& r, const std::string* slug) {
  const auto known = problem_kinds();
  if (slug != nullptr) {
    const auto kind = std::ranges::find(known, std::string_view(*slug), &problem_kind::slug);
    return kind == known.end() ? not_found(r, "There is no such kind of problem. GET /problems lists all kinds.")
                               : response{200, content::text, explanation(*kind)};
  }
  std::string list;
  for (const auto& kind : known) list.append("/problems/").append(kind.slug).append("\n");
  return {200, content::text, std::move(list)};
}

}  // namespace crema::http
