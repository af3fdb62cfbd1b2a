#include "http/handlers/router.hpp"

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/reads/row_lookup.hpp"
#include "core/reports/health_report.hpp"
#include "http/access/scope.hpp"
#include "http/handlers/handlers.hpp"
#include "http/message/machine_time.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

bool is_plain_prefix(std::string_view prefix) {
  return prefix.size() > 1 && prefix.front() == '/' && prefix.find_first_of("/?%#", 1) == std::string_view::npos;
}

response options_of_server() { return {200, {}, {}, allow_lines("GET, HEAD, OPTIONS, POST, PUT, PATCH, DELETE")}; }

bool names_key(const resource_entry& entry, std::span<const std::string> path) {
  return path.size() > 2 && path[1] == "key" && has_keys(*entry.system, entry.ref);
}

action handle_resource(const site& s, const call_ptr& c, const resource_entry& entry);

// Serves a path such as /stocks/key/A-17, by looking up the id for the key. A client that may not see every row must not learn whether a
// key exists. So for such a client, an unknown key gets the response of an id that does not exist.
action handle_by_key(const site& s, const call_ptr& c, const resource_entry& entry) {
  constexpr std::uint64_t unused_id = std::numeric_limits<std::int64_t>::max();
  const bool looks_up = c->r.verb != method::options;
  const auto id = looks_up ? id_of_key(s.facade, entry.ref, (*c)[2]) : std::nullopt;
  if (!id && looks_up && may_read_all(*c, entry)) return on_route(entry.item_route, render(no_such_resource(), c->r));
  const auto by_id = std::make_shared<call>(*c);
  auto& segments = by_id->target.segments;
  *segments.erase(segments.begin() + static_cast<std::ptrdiff_t>(c->depth) + 1) = std::to_string(id.value_or(unused_id));
  return handle_resource(s, by_id, entry);
}

action handle_resource(const site& s, const call_ptr& c, const resource_entry& entry) {
  const auto& r = c->r;
  if (c->size() == 1) {
    if (r.verb == method::post) return on_route(entry.collection_route, plan_command(s, *c, entry, std::nullopt));
    auto rejected = reject_method(r, entry.collection_allow);
    return on_route(entry.collection_route, rejected ? std::move(*rejected) : read_collection(s, c, entry));
  }
  if ((*c)[1] == "search") return read_search(s, c, entry);
  if (c->size() == 2 && (*c)[1] == "totals") return on_route(entry.totals_route, read_totals(s, c, entry));
  if (names_key(entry, c->segments())) return handle_by_key(s, c, entry);
  const auto id = parse_id((*c)[1]);
  if (id && c->size() == 2) {
    if (auto rejected = reject_method(r, entry.item_allow)) return on_route(entry.item_route, std::move(*rejected));
    return on_route(entry.item_route, is_reading(r.verb) ? read_item(s, c, entry, *id) : plan_command(s, *c, entry, id));
  }
  if (id && c->size() == 3 && (*c)[2] == "events") return on_route(entry.events_route, handle_aggregate_events(s, c, entry, *id));
  if (id && c->size() == 3 && (*c)[2] == "trace") return on_route(entry.trace_route, handle_causal_tree(s, c, entry, *id));
  for (const auto& a : entry.actions) {
    if (!id || c->size() != 3 || (*c)[2] != a.declared->action) continue;
    if (auto rejected = reject_method(r, "POST, OPTIONS")) return on_route(a.route, std::move(*rejected));
    return on_route(a.route, plan_command(s, *c, entry, id, a.declared));
  }
  return render(no_such_resource(), r);
}

std::vector<std::string> staff_roles_of(const system_declaration& system, const server_settings& settings) {
  auto all = system.staff_roles;
  all.insert(all.end(), settings.staff_roles.begin(), settings.staff_roles.end());
  return all;
}

std::set<std::string> roles_of(const std::vector<mounted>& all, const server_settings& settings) {
  std::set<std::string> roles{std::string(identity::manager), std::string(identity::operator_role)};
  const auto add_grants = [&](const resource_declaration& r) {
    for (const auto& grant : r.grants) roles.insert(grant.role);
  };
  for (const auto& m : all) {
    const auto& system = m.facade->system();
    for (auto& role : staff_roles_of(system, settings)) roles.insert(std::move(role));
    for (const auto& context : system.contexts)
      if (context.resource) add_grants(*context.resource);
    for (const auto& view : system.views) add_grants(view.resource);
  }
  return roles;
}

// Rejects unknown parameters and fields of a management action. Otherwise an operator who misspells an option, or asks for a dry run where
// none is supported, would execute the action without that option.
std::optional<problem> reject_unknown_input(const site& s, const call& c, const fixed_path& path) {
  if (!has(path.traits, path_trait::is_management) || is_reading(c.r.verb)) return std::nullopt;
  const auto is_among = [](std::string_view known, const std::string& name) {
    while (!known.empty())
      if (const auto one = take(known, ' '); one == "*" || one == name) return true;
    return false;
  };
  const auto why = [](std::string_view known) {
    return known.empty() ? "this action accepts no such input; leave it out." : "this action accepts only: " + std::string(known) + ".";
  };
  const auto& [parameters, fields] = path.inputs;
  for (const auto& [name, text] : c.target.parameters)
    if (!is_among(parameters, name) && (name != "shard" || !has(path.traits, path_trait::by_leader)))
      return bad_parameter(name, why(parameters));
  if (c.r.body.empty() || has(path.traits, path_trait::has_binary_body)) return std::nullopt;
  const auto parsed = parse_body(c.r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return *p;
  for (const auto& field : std::get<json>(parsed).items())
    if (!is_among(fields, field.key())) return invalid_field(field.key(), why(fields));
  return std::nullopt;
}

std::optional<problem> reject_content_type(const request& r, path_trait traits) {
  if (!has(traits, path_trait::has_binary_body) || equal_ignoring_case(r.content_type, "application/octet-stream")) return std::nullopt;
  return problem{problem_code::unsupported_media_type, "Content-Type: application/octet-stream is expected."};
}

action handle_fixed(const site& s, const call_ptr& c, const fixed_path& path) {
  const auto& r = c->r;
  if (has(path.traits, path_trait::is_fault) && !s.settings.faults_enabled)
    return not_found(r, "Faults are not enabled on this node; start it with --set faults.enabled=true.");
  // With authentication on, admit_request() has already verified that this is an operator.
  if (has(path.traits, path_trait::is_management) && !s.auth.requires_credentials())
    if (const auto rejected = s.auth.management.reject(r)) return render(*rejected, r);
  if (auto rejected = reject_method(r, path.allow)) return std::move(*rejected);
  if (const auto why = reject_content_type(r, path.traits)) return render(*why, r);
  if (const auto why = reject_unknown_input(s, *c, path)) return render(*why, r);
  if (!has(path.traits, path_trait::by_leader)) return path.answer(s, c);
  const bool is_spread = s.facade.faults_of_nodes() != nullptr || !s.shards.empty();
  const bool is_cluster_fault = has(path.traits, path_trait::is_fault) && is_spread && !r.from_node;
  return is_cluster_fault ? handle_cluster_faults(s, c, path) : forward_to_leaders(s, c, path);
}

}  // namespace

action route(const site& s, const request& r) {
  if (r.target == "*" && r.verb == method::options) return options_of_server();
  auto target = parse_target(r.target);
  if (!target) return render(invalid_target(), r);
  const auto c = std::make_shared<call>(call{r, std::move(*target), s.depth});
  const auto* const entry = c->size() > 0 ? s.table.find((*c)[0]) : nullptr;
  const auto* const path = entry == nullptr ? s.table.find_fixed(c->segments()) : nullptr;
  if (c->size() > 1 && (*c)[0] == "webhooks")
    if (auto of_service = s.webhooks.answer(s, r)) return std::move(*of_service);
  if (const auto rejected = admit_request(s, *c, path != nullptr ? path->traits : path_trait::none)) return render(*rejected, r);
  if (entry != nullptr) return handle_resource(s, c, *entry);
  return path != nullptr ? on_route(s.table.id_of(*path), handle_fixed(s, c, *path)) : not_found(r);
}

site::site(const server_settings& its_settings, const mounted& m, authenticator& its_auth, route_id its_first_route)
    : settings(its_settings),
      facade(*m.facade),
      auth(its_auth),
      traces(m.traces),
      recent_metrics(m.recent_metrics),
      topics(m.topics),
      quotas(m.quotas),
      prefix(m.prefix),
      depth(static_cast<std::size_t>(std::ranges::count(prefix, '/'))),
      first_route(its_first_route),
      paths(fixed_paths(settings)),
      table(facade.system(), paths),
      webhooks(facade.system(), m.webhooks),
      files(settings, facade.system(), static_cast<shard_id>(facade.shards().size())),
      staff_roles(staff_roles_of(facade.system(), settings)),
      allows_anonymous(settings.anonymous &&
                       std::ranges::any_of(table.resources(), [](const auto& entry) { return has_anonymous_grants(*entry.declared); })),
      conditions(facade.system(), prefix, settings.node, m.metrics) {
  for (auto* const shard : facade.shards())
    shards.push_back(std::make_unique<site>(settings, mounted{prefix, shard, nullptr, recent_metrics}, auth));
}

bool site::is_anonymous(const request& r) const noexcept {
  const auto marks_it = [this](const http_header& h) { return equal_ignoring_case(h.name, settings.anonymous->header()); };
  return allows_anonymous && std::ranges::any_of(r.all_headers, marks_it);
}

bool site::is_webhook(const request& r) const noexcept {
  return std::ranges::any_of(table.webhooks(), [&](const auto& entry) { return entry.declared->path == r.path().substr(prefix.size()); });
}

principal_ptr site::principal_of(const stored_session& session, shard_mask missing) const {
  return settings.sessions->principal_of(*this, session, row_of(facade, settings.sessions->rows(), session.id, missing));
}

shard_mask site::missing_for_sessions() const {
  const auto all = facade.shards();
  shard_mask missing;
  bool has_sessions = false;
  for (shard_id shard = 0; shard < all.size(); ++shard) {
    if (all[shard]->others() == nullptr || !all[shard]->others()->is_unavailable()) continue;
    missing.set(shard);
    has_sessions = has_sessions || shards_of(facade.system(), settings.sessions->rows(), static_cast<shard_id>(all.size())).contains(shard);
  }
  return has_sessions ? missing : shard_mask();
}

// Public paths skip the lookup of the sign-in session, so that they are served even while the shard that stores the session is unavailable.
std::optional<stored_session> site::stored_session_in(const request& r) const {
  if (!settings.sessions) return std::nullopt;
  const auto path = r.path().substr(prefix.size());
  const bool is_public = path == "/" || path.starts_with("/ui/") || path.starts_with("/actuator/health/");
  if (is_public || (is_anonymous(r) && path != "/session")) return std::nullopt;
  return settings.sessions->parse(token_of(r));
}

bool site::reads_data(const request& r) const {
  // Return false for a consumer group's request, so that the request does not first wait for all shards. A consumer group continues without
  // the microservices that are down, so the event feed decides which shards to wait for.
  if (!facade.system().microservices.empty() && r.path().substr(prefix.size()) == "/events")
    if (const auto target = parse_target(r.target); target && target->parameter("group") != nullptr) return false;
  if (const auto known = table.reads_data(r.path().substr(prefix.size()))) return *known;
  const auto target = parse_target(r.target);  // the path may be another spelling of a known path, such as /./orders
  return target && target->segments.size() > depth && table.reads_data("/" + target->segments[depth]).value_or(false);
}

site::fallback site::fallback_for(const request& r) const {
  if (shards.empty() || !is_reading(r.verb)) return fallback::rejection;
  const auto path = r.path().substr(std::min(prefix.size() + 1, r.path().size()));
  const auto collection = path.substr(0, path.find('/')), rest = path.substr(collection.size());
  const auto* const entry = table.find(collection);
  if (entry == nullptr) return prefers_partial(r.prefer) && reads_of(r).is_stream ? fallback::omission : fallback::rejection;
  const bool is_list = rest.size() <= 1 || rest.starts_with("/search") || rest == "/totals";
  if (entry->context != nullptr && entry->context->is_reference_data && (is_list || parse_number(rest.substr(1)))) return fallback::copy;
  return is_list && prefers_partial(r.prefer) ? fallback::omission : fallback::rejection;
}

version_scope site::scope_of(const resource_entry& entry, std::uint64_t id) const noexcept {
  const auto all = facade.shards();
  return {
      all.empty() ? facade.timeline() : all[shards_of(facade.system(), entry.ref, static_cast<shard_id>(all.size())).of(id)]->timeline(),
      entry.context->version};
}

shard_mask site::unavailable_for(const query_scope& reads) const {
  const auto all = facade.shards();
  if (all.empty()) return {};
  const auto count = static_cast<shard_id>(all.size());
  const auto needed = reads.collection ? shards_of(facade.system(), *reads.collection, count) : shard_range{0, count};
  shard_mask missing;
  for (auto shard = needed.first; shard < needed.end(); ++shard)
    missing[shard] = all[shard]->others() != nullptr && all[shard]->others()->is_unavailable();
  return missing;
}

query_scope site::reads_of(const stored_session& session) const { return {settings.sessions->rows(), session.id}; }

bool site::reads_view(const request& r) const {
  const auto path = r.path().substr(prefix.size());
  const auto* const entry = path.empty() || !is_reading(r.verb) ? nullptr : table.find(path.substr(1, path.find('/', 1) - 1));
  return entry != nullptr && entry->ref.view && reads_data(r);
}

query_scope site::reads_of(const request& r) const {
  if (const auto named = item_in(r)) return {named->of, named->id};
  if (const auto by_key = key_in(r)) return *by_key;
  const auto path = r.path().substr(prefix.size());
  if (const auto* const entry = path.empty() ? nullptr : table.find(path.substr(1, path.find('/', 1) - 1))) return {entry->ref};
  const auto target = path == "/events" ? parse_target(r.target) : std::nullopt;
  const auto* const named = target ? target->parameter("context") : nullptr;
  const auto* const context = named != nullptr ? facade.system().find_context(*named) : nullptr;
  query_scope reads{.is_stream = target && target->parameter("group") == nullptr};
  if (context != nullptr) reads.collection = {false, context->index};
  return reads;
}

std::optional<query_scope> site::key_in(const request& r) const {
  const auto target = std::ranges::count(r.path(), '/') > 2 ? parse_target(r.target) : std::nullopt;
  if (!target || target->segments.size() <= depth) return std::nullopt;
  const auto path = std::span(target->segments).subspan(depth);
  const auto* const entry = table.find(path[0]);
  return entry != nullptr && names_key(*entry, path) ? std::optional(scope_of_key(facade.system(), entry->ref, path[2])) : std::nullopt;
}

std::optional<site::item> site::item_in(const request& r) const {
  const auto path = r.path().substr(prefix.size());
  const auto slash = path.find('/', 1);
  const auto* const entry = slash == std::string_view::npos ? nullptr : table.find(path.substr(1, slash - 1));
  if (entry == nullptr || (entry->ref.view && facade.system().views[entry->ref.index].chooses_ids())) return std::nullopt;
  const auto end = path.find('/', slash + 1);
  const auto id = parse_number(path.substr(slash + 1, end - slash - 1));
  return id ? std::optional(item{entry->ref, *id, end == std::string_view::npos}) : std::nullopt;
}

router::router(const server_settings& settings, const std::vector<mounted>& all, issuer_transport to_issuer)
    : auth(settings, std::move(to_issuer), roles_of(all, settings)) {
  if (all.empty()) throw std::invalid_argument("a server needs a system to serve");
  const bool several = all.size() > 1 || !all.front().prefix.empty();
  const auto add = [this](const route_table& table, const std::string& prefix, std::size_t count) {
    for (std::size_t route = 0; route < count; ++route) {
      const auto& path = table.templates()[route];
      templates_.push_back(route == unmatched ? path : prefix + path);
      traits_.push_back(table.traits_of(static_cast<route_id>(route)));
    }
  };
  for (const auto& m : all) {
    if (several && !is_plain_prefix(m.prefix))
      throw std::invalid_argument("'" + m.prefix + "' is not a valid prefix for a system; a slash and a name are expected, such as /hotel");
    const auto above = several ? fixed_paths(settings).size() : 0;
    const auto& added = all_.emplace_back(settings, m, auth, static_cast<route_id>(std::max(above, templates_.size())));
    const auto& table = added.table;
    if (templates_.empty()) add(table, {}, above);
    add(table, m.prefix, table.templates().size());
  }
  span_names_.resize(templates_.size());
  for (std::size_t route = 0; route < templates_.size(); ++route)
    for (std::size_t m = 0; m < method_count && !has(traits_[route], path_trait::is_operation | path_trait::is_page); ++m)
      span_names_[route][m] = std::string(name_of(static_cast<method>(m))) + " " + templates_[route];
}

cache_policy router::cache_policy_of(route_id route) const noexcept {
  if (has(traits_[route], path_trait::no_store | path_trait::is_operation)) return cache_policy::no_store;
  return has(traits_[route], path_trait::is_document) ? cache_policy::shared_cache : cache_policy::private_cache;
}

const site* router::find(std::string_view target) const noexcept {
  if (all_.front().prefix.empty()) return &all_.front();
  const auto path = target.substr(0, target.find('?'));
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const site& m) {
    return path.starts_with(m.prefix) && (path.size() == m.prefix.size() || path[m.prefix.size()] == '/');
  });
  return at == all_.end() ? nullptr : &*at;
}

time_format router::time_format_at(std::string_view target) const noexcept {
  const auto* const found = find(target);
  return time_format_of((found != nullptr ? *found : all_.front()).facade.system());
}

void router::handle_other_nodes(const std::function<void(std::function<void()> work)>& run) {
  const auto answer = [&run](const site& s, other_nodes& others) {
    if (!run) return others.set_request_handler({});
    others.set_request_handler([&s, run](node_request asked, std::function<void(node_response)> done) {
      run([&s, asked = std::move(asked), done = std::move(done)] { handle_node(s, asked, done); });
    });
  };
  for (auto& m : all_) {
    if (run) m.run_blocking = run;
    if (auto* const others = m.facade.others()) answer(m, *others);
    for (auto* const shard : m.facade.shards())
      if (auto* const others = shard->others()) answer(m, *others);
  }
}

void router::run_later_by(const delayed_executor& run) {
  for (auto& m : all_) m.run_later = run;
}

void router::sample_conditions(const std::vector<telemetry::reading>& readings) const {
  for (const auto& m : all_) {
    m.conditions.sample(readings);
    exchange_conditions(m, wall_clock(), steady_ms());
  }
}

void router::set_draining() noexcept {
  for (auto& m : all_) m.is_draining = true;
}

action router::route_server_wide(const request& r) const {
  if (r.target == "*") return options_of_server();
  const auto target = parse_target(r.target);
  if (!target) return render(invalid_target(), r);
  const auto& table = all_.front().table;
  const auto* const path = table.find_fixed(target->segments);
  if (path == nullptr || !has(path->traits, path_trait::server_wide))
    return not_found(
        r,
        "There is no such path. This server has several systems, so a path must begin with a system's prefix; GET / lists the prefixes.");
  auto rejected = reject_method(r, path->allow);
  return on_route(table.id_of(*path), rejected ? std::move(*rejected) : handle_server_wide(r, target->segments));
}

response router::handle_server_wide(const request& r, std::span<const std::string> path) const {
  const auto& first = all_.front();
  if (path.empty()) {
    if (auto there = first.redirect_to_pages(r)) return std::move(*there);
    json links = json::object();
    for (const auto& m : all_) links[m.prefix.substr(1)]["href"] = base_url(r, {}) + m.prefix;
    return {200, rows_media(r.accept), dump_json(json{{"_links", links}})};
  }
  if (path[0] == "problems") return describe_problems(r, path.size() > 1 ? &path[1] : nullptr);
  if (path[1] == "health") return handle_health(r, path.size() > 2 ? path[2] : std::string_view());
  if (const auto rejected = authorize_operator(first, r)) return render(*rejected, r);
  for (const auto& m : all_) publish_conditions(m, r.now, r.ticks_ms);
  return {200, content::metrics, first.facade.metrics()};
}

response router::handle_health(const request& r, std::string_view which) const {
  json systems;
  for (const auto& m : all_) {
    const bool up = (which == "readiness" || m.facade.live()) && (which == "liveness" || m.ready());
    systems[m.prefix.substr(1)]["status"] = !up ? "DOWN" : which.empty() ? health_status(m, r) : "UP";
  }
  json document{{"status", overall_status(systems)}};
  if (which.empty()) document.update({{"groups", {"liveness", "readiness"}}, {"components", systems}});
  return json_response(document["status"] == "DOWN" ? 503 : 200, dump_json(document));
}

}  // namespace crema::http
