#include "testkit/sim/simulated_clients.hpp"

#include <algorithm>
#include <array>

#include <crema/external/http_message.hpp>
#include <crema/external/url.hpp>
#include "testkit/sim/tokens.hpp"

namespace crema::sim {

using http::method;
using nlohmann::json;

namespace {

constexpr std::size_t client_count = 8;
constexpr std::string_view follow_from = "/events?from=";
// Matches the server: http/connection/session gives up one second after the request's time limit.
constexpr std::int64_t patience_ms = 6000;

std::string header_of(const http::response& r, std::string_view name) {
  const auto line = std::string(name) + ": ";
  const auto at = r.headers.find(line);
  if (at == std::string::npos) return {};
  const auto from = at + line.size();
  return r.headers.substr(from, r.headers.find('\r', from) - from);
}

bool is_read(method m) { return m == method::get || m == method::head; }

}  // namespace

simulated_clients::simulated_clients(const workload& s, const system_declaration& system, std::uint64_t seed, bool faults,
                                     violations& found)
    : workload_(s), system_(system), random_(seed), faults_(faults), found_(found), clients_(client_count) {}

// Without a response, the outcome is unknown. The client retries under the same key, or gives up.
void simulated_clients::disconnect(simulated_client& p) {
  if (!p.x) return;
  const auto& a = asked_[*p.asking];
  const bool again = a.keyed && !a.granted && (is_opening(a) || !random_.one_in(3));
  p.x.reset();
  if (!again) p.asking.reset();
}

void simulated_clients::forget_responses() {
  for (auto& p : clients_) p = {};
  for (auto& a : asked_) {
    a.granted.reset();
    a.missed.reset();
  }
  versions_.clear();
  next_event_ = 0;
}

bool simulated_clients::content() const {
  return std::none_of(clients_.begin(), clients_.end(), [](const auto& p) { return p.asking.has_value(); });
}

bool simulated_clients::ask(const std::vector<transport*>& facades, std::int64_t now_ms) {
  if (facades.empty()) return false;
  auto& opener = clients_.front();
  const bool opened = opening_ == workload_.opening.size() && !(opener.asking && is_opening(asked_[*opener.asking]));
  std::vector<simulated_client*> free;
  for (auto& p : clients_)
    if (!p.x && (p.asking || generating_) && (opened || &p == &opener)) free.push_back(&p);
  if (free.empty()) return false;
  auto& p = *free[random_.below(free.size())];
  if (!p.asking) {
    p.version_floor = 0;
    p.must_find.reset();
    const bool reads = opened && random_.one_in(4);
    auto& a = begin(!opened ? workload_.opening[opening_++] : reads ? random_read(p) : workload_.next(random_, known_));
    if (!opened) a.keyed = true;
    if (opened && !reads) ++known_.operation_count;
    p.asking = a.number - 1;
  }
  send(p, facades.size() == 1 ? *facades.front() : *facades[random_.below(facades.size())], now_ms);
  return true;
}

request_record& simulated_clients::begin(const client_operation& w) {
  auto& a = asked_.emplace_back();
  a.number = asked_.size();
  a.grants_before = grants_;
  a.verb = w.verb;
  a.path = w.path;
  a.body = w.body;
  a.command = w.command;
  if (workload_.uses_tokens) sign(a, w);
  a.keyed = (w.verb == method::post || w.verb == method::patch) && !random_.one_in(5);
  if (w.verb == method::patch || w.verb == method::put || w.verb == method::remove) {
    const auto known = versions_.find(w.path);
    if (known != versions_.end() && known->second > 0 && random_.one_in(6)) a.if_match = known->second;
    if (w.verb == method::remove) versions_[w.path] = 0;
  }
  if (!is_read(w.verb) && w.path.find('/', 1) != std::string::npos) forget_links(resource_path(w.path));
  known_.asked = asked_.size();
  return a;
}

// Gives the request a token whose user owns the target. The owner is taken from the resource that the path names, if a client has created
// that resource, and otherwise from the request's body.
void simulated_clients::sign(request_record& a, const client_operation& w) const {
  a.role = w.role;
  const auto path = resource_path(w.path);
  const auto made = std::ranges::find_if(
      asked_, [&](const request_record& other) { return other.granted && other.granted->version && other.granted->location == path; });
  const auto& resource = made == asked_.end() ? w.body : made->granted->body;
  std::vector<std::pair<std::string, std::string>> owned;
  if (resource.contains(w.owner_field)) owned.emplace_back(w.owner_field, parameter_text(resource[w.owner_field]));
  a.token = w.role.empty() ? staff_token() : token_for({w.role}, owned);
}

void simulated_clients::send(simulated_client& p, transport& through, std::int64_t now_ms) {
  auto& a = asked_[*p.asking];
  ++a.sent;
  transcript_.append(std::to_string(now_ms)).append(" > ").append(std::to_string(a.number)).append("\n");
  p.x = through.send(a.bytes());
  p.times_out_at_ms = now_ms + patience_ms;
  exchanges_.push_back(p.x);
}

void simulated_clients::time_out_requests(std::int64_t now_ms) {
  for (auto& p : clients_)
    if (p.x && (p.x->cut || (!p.x->answer && now_ms >= p.times_out_at_ms))) disconnect(p);
}

bool simulated_clients::receive_response(std::int64_t now_ms) {
  std::vector<simulated_client*> answered;
  for (auto& p : clients_)
    if (p.x && p.x->answer) answered.push_back(&p);
  if (answered.empty()) return false;
  auto& p = *answered[random_.below(answered.size())];
  auto& a = asked_[*p.asking];
  const auto& r = *p.x->answer;
  a.last_status = r.status;
  transcript_.append(std::to_string(now_ms)).append(" < ").append(std::to_string(a.number)).append(" ");
  transcript_.append(std::to_string(r.status)).append(" ").append(is_read(a.verb) && a.path.starts_with("/actuator") ? "" : r.body);
  transcript_.append("\n");
  check_status(p, a, r);
  if (r.status >= 400) {
    const auto problem = json::parse(r.body);
    if (problem.value("outcome", "") == "not-done") ++a.rejected;
    a.last_problem = problem.value("detail", "");
  }
  if (workload_.follows_links && r.status < 300 && r.body.find("\"_links\"") != std::string::npos) record_links(json::parse(r.body));
  if (is_read(a.verb))
    check_reading(p, a, r);
  else if (r.status < 300)
    record_success(a, r);
  else
    found_.expect(!a.granted || !a.keyed || a.may_have_only_read(), "request ", a.number,
                  " succeeded, but a retry with the same idempotency key was rejected: ", r.status, " ", r.body);
  const bool again = a.keyed && ((is_opening(a) && r.status >= 300) || (r.status >= 500 && random_.one_in(3)));
  p.x.reset();
  if (!again) p.asking.reset();
  return true;
}

void simulated_clients::forget_links(const std::string& path) {
  for (auto& [action, ids] : known_.offering)
    if (action.first == collection_of(path)) ids.erase(id_at_end(path));
}

// Records which actions are offered by the links of a resource, or of each resource in a page.
void simulated_clients::record_links(const json& body) {
  if (body.contains("_embedded")) {
    for (const auto& resource : body["_embedded"].front()) record_links(resource);
    return;
  }
  const auto self = body["_links"]["self"].value("href", "");
  const auto path = parse_url(self).value_or(url_parts{}).rest;
  if (std::ranges::count(path, '/') != 2) return;
  forget_links(path);
  for (const auto& [name, link] : body["_links"].items())
    if (link.is_object() && link["href"] == self + "/" + name) known_.offering[{collection_of(path), name}].insert(id_at_end(path));
}

// Checks that the response has a status that a correct client may receive.
void simulated_clients::check_status(const simulated_client& p, const request_record& a, const http::response& r) {
  constexpr std::array usual{200U, 201U, 204U, 304U, 404U, 409U, 412U, 422U, 500U, 503U, 504U};
  const bool known = std::find(usual.begin(), usual.end(), r.status) != usual.end() || (r.status == 403 && !a.role.empty());
  if (a.path.starts_with(follow_from)) return expect_events(p, a, r);
  const bool owed_to_faults = r.status != 500 || faults_;
  found_.expect(known && owed_to_faults, "request ", a.number, " (", http::name_of(a.verb), " ", a.path,
                ") returned the unexpected status ", r.status, " ", r.body);
}

// Checks that a read of the event feed returns the events that clients have already seen after its offset. The feed reports an offset
// beyond its end as lost.
void simulated_clients::expect_events(const simulated_client& p, const request_record& a, const http::response& r) {
  const auto from = std::stoull(a.path.substr(follow_from.size()));
  const bool lost = r.status == 410 && from > p.events_floor;
  found_.expect(r.status == 200 || r.status == 503 || (r.status == 500 && faults_) || lost, "request ", a.number, " (", a.path,
                ") returned the status ", r.status, ", although clients had seen events up to the offset ", p.events_floor, ": ", r.body);
  if (const auto last = r.body.rfind("\"offset\":"); r.status == 200 && last != std::string::npos)
    next_event_ = std::max<std::uint64_t>(next_event_, std::stoull(r.body.substr(last + 9)) + 1);
}

void simulated_clients::record_success(request_record& a, const http::response& r) {
  grant now{r.status, {}, r.version, r.body.empty() ? json() : json::parse(r.body)};
  if (const auto link = header_of(r, "Location"); !link.empty()) now.location = parse_url(link).value().rest;
  if (a.granted && (!a.may_have_only_read() || !header_of(r, "Idempotency-Replayed").empty())) {
    const bool same = a.granted->location == now.location && a.granted->body == now.body && a.granted->version == now.version;
    found_.expect(!a.keyed || same, "request ", a.number, " returned ", a.granted->body.dump(),
                  ", but a retry with the same idempotency key returned ", r.body);
    return;
  }
  const auto at = now.location.empty() ? resource_path(a.path) : now.location;
  if (now.version && a.verb != method::remove) {
    const auto [known, fresh] = versions_.try_emplace(at, *now.version);
    if (!fresh && known->second > 0) known->second = std::max(known->second, *now.version);
  }
  if (!now.location.empty()) known_.made[collection_of(now.location)].push_back(id_at_end(now.location));
  now.position = grants_++;
  a.granted = std::move(now);
}

// Whether the resource is known to the clients, and no client has requested its removal.
bool simulated_clients::stays(const std::string& path) const {
  const auto known = versions_.find(path);
  return known != versions_.end() && known->second > 0;
}

// A read must return the acknowledged version or a later one.
void simulated_clients::check_reading(const simulated_client& p, request_record& a, const http::response& r) {
  if (workload_.check_read && (r.status == 200 || r.status == 404) && p.x->request.stale_shards.none()) {
    finished_read read{a.path, r.status, r.body, {}};
    for (const auto& earlier : asked_)
      if (earlier.granted && earlier.granted->position < a.grants_before) read.acknowledged.push_back(earlier.path);
    workload_.check_read(read, found_);
  }
  if (faults_ && p.x->store_failed) return;
  if (faults_ && p.x->lacked_majority) return;  // tests/sim/liveness.cpp checks when a read must succeed
  // A read in a cluster waits only briefly for the outcome of an intent. That can be too short even without faults, because the simulated
  // network loses messages, and threads are late. tests/sim/outage.cpp checks that such a 503 names a microservice that is dead.
  if (r.status == 503 && r.body.find("its outcome is not known yet") != std::string::npos) return;
  // With microservices, a read of another node's rows may get 503 even without faults, because a simulated node's threads may be seconds
  // late. tests/sim/outage.cpp checks when such a read must succeed.
  if (r.status == 503 && !system_.microservices.empty()) return;
  if (p.version_floor > 0 && stays(a.path)) {
    if (r.status == 404) a.missed = missed_row{a.path};
    found_.expect(r.status == 200 || r.status == 404, a.path, " was acknowledged with version ", p.version_floor,
                  ", but a later read returned the status ", r.status, " ", r.body);
    found_.expect(!r.version || *r.version >= p.version_floor, a.path, " was acknowledged with version ", p.version_floor,
                  ", but a later read returned version ", r.version.value_or(0));
  }
  if (!p.must_find || !stays(p.must_find->location)) return;
  found_.expect(r.status == 200, a.path, " returned the unexpected status ", r.status);
  if (r.body.find(p.must_find->location + "\"") == std::string::npos) a.missed = p.must_find;
}

client_operation simulated_clients::random_read(simulated_client& p) {
  std::vector<const request_record*> made;
  for (const auto& a : asked_)
    if (a.granted && !a.granted->location.empty()) made.push_back(&a);
  const auto* one = made.empty() ? nullptr : made[random_.below(made.size())];
  switch (random_.below(one == nullptr ? 3 : 8)) {
    case 0: {
      // The shards of a simulated node cannot ask each other for their reports.
      constexpr std::array paths{"/actuator/health", "/actuator/supervisors?shard=0", "/actuator/prometheus", "/actuator/contexts?shard=0",
                                 "/actuator/traces", "/actuator/deadletters?shard=0"};
      return {method::get, paths[random_.below(paths.size())]};
    }
    case 1:
      p.events_floor = next_event_;
      return {method::get, std::string(follow_from) + std::to_string(random_.below(1 + known_.asked * 3))};
    case 2: {
      const auto& c = system_.contexts[random_.below(system_.contexts.size())];
      if (!c.resource && system_.views.empty()) return {method::get, "/"};
      const auto& collection = c.resource ? c.resource->collection : system_.views.front().resource.collection;
      return {method::get,
              "/" + collection + "?page=" + std::to_string(random_.below(3)) + "&size=" + std::to_string(1 + random_.below(30))};
    }
    case 3:
    case 4:
      if (auto w = search_for(p, *one); !w.path.empty()) return w;
      [[fallthrough]];
    default: break;
  }
  const auto known = versions_.find(one->granted->location);
  p.version_floor = known == versions_.end() ? 0 : known->second;
  return {method::get, one->granted->location};
}

// Builds a search request that must return a created resource, from the values in the resource's response. The result has an empty path if
// the randomly picked query is not suitable.
client_operation simulated_clients::search_for(simulated_client& p, const request_record& made) {
  if (!made.granted->version) return {};  // the body is a rule's answer, and not the resource
  const auto collection = collection_of(made.granted->location);
  for (const auto& c : system_.contexts) {
    if (!c.resource || c.resource->collection != collection || c.resource->finders.empty()) continue;
    const auto& finder = c.resource->finders[random_.below(c.resource->finders.size())];
    // Such a query has no URL, or its response has no links that identify the rows.
    if (finder.is_index || finder.sum_of || finder.plain_array) return {};
    auto path = "/" + collection + "/search/" + finder.name + "?size=1000";
    for (const auto at : finder.fields) {
      const auto& field = c.resource->row->fields[at];
      if (field.has_parts() || !finder.among.empty()) return {};
      const std::string name(field.name);
      if (!made.granted->body.contains(name) || made.granted->body[name].is_null()) return {};
      path += "&" + name + "=" + percent_encoded(parameter_text(made.granted->body[name]));
    }
    p.must_find = missed_row{made.granted->location, &finder};
    return {method::get, path};
  }
  return {};
}

}  // namespace crema::sim
