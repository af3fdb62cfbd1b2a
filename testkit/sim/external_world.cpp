#include "testkit/sim/external_world.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "storage/journal/stored_journal.hpp"
#include "testkit/service_requests.hpp"

namespace crema::sim {

using std::chrono::milliseconds;

namespace {

constexpr milliseconds visitor_patience{10'000};
constexpr int webhook_tries_max = 20;

// The sequence before which all the node's records are durable. If the store cannot be read, the node is about to crash, and the maximum is
// returned so that no violation is reported.
std::uint64_t durable_before(const testing::virtual_node& node) try {
  return storage::next_sequence(*node.disk()->read());
} catch (const storage::storage_error&) { return std::numeric_limits<std::uint64_t>::max(); }

}  // namespace

class external_world::node_transport final : public service_transport {
 public:
  node_transport(external_world& world, testing::virtual_node& node, shard_id shard) : world_(world), node_(node), shard_(shard) {}

  void send(const context_declaration& service, const http_request& request, bool, const trace_context&, milliseconds time_limit,
            std::function<void(exchange_report)> done) override {
    world_.send({service.index, request, shard_, durable_before(node_)}, time_limit, std::move(done));
  }
  std::string missing_setting(const context_declaration& service) const override {
    if (world_.services_.contains(service.index)) return {};
    if (!std::exchange(has_complained_, true))
      world_.found_.add("the system calls '", service.name,
                        "', which has no fake or is not used by the settings; see simulation::service()");
    return "the simulation has no such service";
  }

 private:
  external_world& world_;
  testing::virtual_node& node_;
  const shard_id shard_;
  mutable bool has_complained_ = false;
};

external_world::external_world(const workload& s, const system_declaration& system, const system_settings& settings, std::uint64_t seed,
                               std::optional<canary> broken, std::function<std::int64_t()> elapsed_ms, violations& found)
    : broken_(broken), found_(found), random_(seed), action_queue_(std::move(elapsed_ms)) {
  for (const auto& [name, make] : s.services) {
    const auto& c = testing::service_named(system, name);
    if (c.service->is_used && !c.service->is_used(settings)) continue;
    const auto& made = services_[c.index] = {&c, make(*this)};
    for (const auto& secret : c.service->secrets)
      if (secret.is_for_calls && !made.fake->secrets.contains(secret.name))
        throw testing::failure("The fake of '" + name + "' must set secrets[\"" + secret.name + "\"].");
  }
}

std::map<std::string, service_secrets> external_world::secrets() const {
  std::map<std::string, service_secrets> all;
  for (const auto& [context, s] : services_) all[s.declared->name] = s.fake->secrets;
  return all;
}

std::shared_ptr<service_transport> external_world::transport_of(testing::virtual_node& node, shard_id shard) {
  return std::make_shared<node_transport>(*this, node, shard);
}

void external_world::send_when_recorded(system_declaration& system) {
  for (const auto& [context, s] : services_)
    for (auto& call : system.contexts[context].service->calls)
      call.make_request = [this, context = context, make = call.make_request](const void* c, const call_context& x) {
        auto request = make(c, x);
        // This early call is marked as if its record were durable. So the deliberate bug is detected only if the record is later lost.
        send({context, request, 0, std::numeric_limits<std::uint64_t>::max()}, visitor_patience, [](const exchange_report&) {});
        return request;
      };
}

void external_world::send(sent_request what, milliseconds time_limit, std::function<void(exchange_report)> done) {
  const auto a = std::make_shared<attempt>(attempt{&services_.at(what.service), std::move(what.request), std::move(done)});
  break_request(*a);
  what.request = a->request;
  sent_.push_back(std::move(what));
  a->time_out = action_queue_.after(time_limit, [this, a] { end(*a, {.failure_reason = "no response in time"}); });
  if (reach_ == reach::down) return end_soon(a, {.failure_reason = "could not connect", .may_have_been_sent = false});
  if (!fires(fault_kind::lose_requests)) {
    action_queue_.after(std::min(latency(), time_limit), [this, a] { arrive(a); });
    return;
  }
  note(*a, "request lost");
  switch (below(3)) {
    case 0: return end_soon(a, {.failure_reason = "connection reset"});
    case 1: return end_soon(a, {.response = http_response{503, {}, "Service Unavailable"}});
    default: return;
  }
}

void external_world::break_request(attempt& a) {
  const auto& keys = a.to->fake->keys;
  if (!keys || (broken_ != canary::change_key && broken_ != canary::change_request)) return;
  const auto key = std::ranges::find(a.request.headers, keys->header, &http_header::name);
  if (key == a.request.headers.end() || !a.to->keys.contains(key->value)) return;
  if (broken_ == canary::change_key)
    key->value += std::to_string(sent_.size());
  else
    a.request.headers.push_back({"Date", std::to_string(now().ms)});
}

void external_world::arrive(const attempt_ptr& a) {
  const auto& keys = a->to->fake->keys;
  if (const auto key = keys ? a->request.header(keys->header) : std::nullopt)
    arrive_with_key(a, std::string(*key));
  else
    respond(a, execute_action(*a->to, a->request));
}

void external_world::arrive_with_key(const attempt_ptr& a, const std::string& key) {
  auto& s = *a->to;
  const auto& rules = *s.fake->keys;
  if (const auto known = s.keys.find(key); known != s.keys.end()) {
    const auto what = "an attempt of " + a->request.method + " " + a->request.target + " with the idempotency key " + key;
    if (known->second.is_from_before_restore) {
      count("key repeated after a restore");
      // A repeated step runs at a later time, and may see other data.
      if (known->second.request != a->request && action_queue_.now_ms() < known->second.forgotten_at_ms) {
        note(*a, "key repeated with another request");
        return respond(a, rules.other_request);
      }
    }
    found_.expect(known->second.request == a->request, what, " differs from the first attempt with that key");
    if (action_queue_.now_ms() < known->second.forgotten_at_ms) {
      note(*a, known->second.response ? "response replayed" : "repeated while running");
      return respond(a, known->second.response.value_or(rules.while_running));
    }
    found_.add(what, " came after '", s.declared->name, "' had forgotten the key");
  }
  s.keys[key] = {a->request, action_queue_.now_ms() + crema::detail::bounded_duration(rules.lifetime).ms().count()};
  const auto finish = [this, a, key](http_response response) { respond(a, *(a->to->keys[key].response = std::move(response))); };
  if (fires(fault_kind::store_errors)) {
    const bool completes = !one_in(3);
    note(*a, completes ? "error stored, completed later" : "error stored");
    if (completes) after(up_to(milliseconds(one_in(4) ? 120'000 : 500)), [this, a] { execute_action(*a->to, a->request); });
    return finish(rules.internal_error);
  }
  action_queue_.after(fires(fault_kind::slow_service) ? up_to(milliseconds(3000)) : latency(),
                      [this, a, finish] { finish(execute_action(*a->to, a->request)); });
}

http_response external_world::execute_action(service& s, http_request request) {
  const auto line = s.declared->name + ": " + request.method + " " + request.target;
  try {
    auto response = s.fake->handle(testing::authorized(std::move(request), *s.declared, s.fake->secrets));
    note(line + " -> " + std::to_string(response.status));
    return response;
  } catch (const std::exception& e) {
    found_.add("the fake of ", line, " throws: ", e.what());
    return {400};
  }
}

void external_world::respond(const attempt_ptr& a, http_response response) {
  if (reach_ == reach::up && !fires(fault_kind::lose_responses)) {
    // A delayed response may report an older state than a webhook that arrives before it.
    const auto delay = fires(fault_kind::slow_service) ? up_to(milliseconds(1000)) : milliseconds(0);
    action_queue_.after(delay, [this, a, response = std::move(response)] { end_soon(a, testing::report_of(response)); });
    return;
  }
  note(*a, "response lost");
  switch (below(3)) {
    case 0: return end_soon(a, {.failure_reason = "connection reset"});
    case 1: return end_soon(a, {.response = http_response{502, {}, "<html>Bad Gateway</html>"}});
    default: return;
  }
}

void external_world::end_soon(const attempt_ptr& a, exchange_report report) {
  action_queue_.after(latency(), [this, a, report = std::move(report)] { end(*a, report); });
}

void external_world::end(attempt& a, exchange_report report) {
  action_queue_.cancel(a.time_out);
  if (const auto done = std::exchange(a.done, nullptr)) done(std::move(report));
}

void external_world::send_webhook(std::function<http_request()> make) {
  if (fires(fault_kind::lose_webhooks)) {
    note("webhook lost");
    return count("webhook lost");
  }
  if (!fires(fault_kind::shuffle_webhooks)) return deliver_webhook(make, latency(), 0);
  const bool twice = one_in(2);
  count(twice ? "webhook sent twice" : "webhook late");
  for (int copies = twice ? 2 : 1; copies > 0; --copies) deliver_webhook(make, up_to(milliseconds(one_in(4) ? 7'200'000 : 1000)), 0);
}

void external_world::deliver_webhook(const std::function<http_request()>& make, milliseconds delay, int tries) {
  const auto then = [this, make, tries](const std::optional<http_response>& r) {
    if (r && r->status / 100 == 2) return count("webhook accepted");
    if (tries + 1 < webhook_tries_max) deliver_webhook(make, milliseconds(std::int64_t{50} << tries), tries + 1);
  };
  after(delay, [this, make, then] { visits_.push_back({make, then}); });
}

void external_world::visit(http_request request, std::function<void(const std::optional<http_response>&)> then) {
  visits_.push_back({[request = std::move(request)] { return request; }, std::move(then)});
}

void external_world::take_step(const std::function<std::vector<transport*>()>& facades) {
  action_queue_.run_due();
  for (auto& v : std::exchange(visits_, {})) {
    if (const auto open = v.x ? std::vector<transport*>() : facades(); !open.empty()) {
      v.x = open[below(open.size())]->send(testing::bytes_of(v.make()));
      v.gives_up_at_ms = action_queue_.now_ms() + visitor_patience.count();
    }
    if (v.x && !v.x->answer && !v.x->cut && action_queue_.now_ms() < v.gives_up_at_ms) {
      visits_.push_back(std::move(v));
      continue;
    }
    const auto response = v.x && v.x->answer ? std::optional(testing::plain(*v.x->answer)) : std::nullopt;
    if (v.x)
      note("node: " + std::string(http::name_of(v.x->request.verb)) + " " + v.x->request.target + " -> " +
           (response ? std::to_string(response->status) : "no answer"));
    v.then(response);
  }
}

milliseconds external_world::key_lifetime() const {
  milliseconds longest{0};
  for (const auto& [context, s] : services_)
    if (s.fake->keys) longest = std::max(longest, crema::detail::bounded_duration(s.fake->keys->lifetime).ms());
  return longest.count() > 0 ? longest : std::chrono::days(1);
}

int external_world::quiet_days() const {
  int most = 0;
  for (const auto& [context, s] : services_) most = std::max(most, s.fake->quiet_days);
  return most;
}

void external_world::begin_quiet_day() {
  for (const auto& [context, s] : services_) s.fake->begin_quiet_day();
}

void external_world::on_restore() {
  note("node: restored");
  count("restored");
  sent_.clear();
  for (auto& [context, s] : services_)
    for (auto& [key, known] : s.keys) known.is_from_before_restore = true;
}

void external_world::run_checks(void (testing::fake_service::*which)(const testing::system_data&) const,
                                const testing::system_data& data) const {
  for (const auto& [context, s] : services_) {
    try {
      std::invoke(which, *s.fake, data);
    } catch (const std::exception& e) { found_.add("'", s.declared->name, "' and the system disagree: ", e.what()); }
  }
}

timestamp external_world::now() const { return {testing::virtual_clock().wall().ms + action_queue_.now_ms()}; }

void external_world::after(milliseconds delay, std::function<void()> action) {
  planned_until_ms_ = std::max(planned_until_ms_, action_queue_.after(delay, std::move(action)).first);
}

bool external_world::fires(fault_kind kind) {
  const auto rate = one_in_.find(kind);
  return rate != one_in_.end() && one_in(rate->second);
}

milliseconds external_world::up_to(milliseconds longest) { return milliseconds(random_.between(0, longest.count())); }

void external_world::note(const std::string& line) { transcript_.push_back(std::to_string(action_queue_.now_ms()) + " ms " + line); }

void external_world::note(const attempt& a, const std::string& what) {
  count(what);
  note(a.to->declared->name + ": " + a.request.method + " " + a.request.target + ": " + what);
}

}  // namespace crema::sim
