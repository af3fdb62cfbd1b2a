#include "testkit/sim/driven_layout.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "actors/background/scheduler.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/operations/operations.hpp"
#include "storage/erasure/personal_data.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "testkit/service_requests.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/simulated_import.hpp"

namespace crema::sim {

using std::chrono::milliseconds;

namespace {

constexpr std::uint32_t compared_rows_max = 1'000'000;

// Removes text that may legitimately differ between the two compared runs (one process, and microservices). Pseudonyms are random, and
// times depend on the pauses between retries.
std::string without_times_and_pseudonyms(std::string text) {
  const auto erase_from = [&](std::size_t at, const char* of) { text.erase(at, text.find_first_not_of(of, at) - at); };
  for (auto at = text.find(storage::pseudonym_prefix); at != std::string::npos; at = text.find(storage::pseudonym_prefix, at + 1))
    erase_from(at + storage::pseudonym_prefix.size(), "0123456789abcdef");
  for (auto at = text.find(':', 6); at != std::string::npos && at + 3 < text.size(); at = text.find(':', at + 1))
    if (text[at - 6] == '-' && text[at + 3] == ':') erase_from(at - 2, "0123456789:.");  // as in -25T04:00:00
  return text;
}

}  // namespace

// Sorts the calls that are sent at the same time, so that external services receive them in the same order however the system is split into
// shards and microservices.
class driven_layout::sorted_calls final : public service_transport {
 public:
  explicit sorted_calls(std::shared_ptr<service_transport> to) : to_(std::move(to)) {}

  void send(const context_declaration& service, const http_request& request, bool only_reads, const trace_context& trace,
            milliseconds time_limit, std::function<void(exchange_report)> done) override {
    waiting_.emplace(std::tuple(service.index, request.target, request.body),
                     [=, this, &service, done = std::move(done)] { to_->send(service, request, only_reads, trace, time_limit, done); });
  }
  std::string missing_setting(const context_declaration& service) const override { return to_->missing_setting(service); }

  void release() {
    for (const auto& call : std::exchange(waiting_, {})) call.second();
  }

 private:
  const std::shared_ptr<service_transport> to_;
  std::multimap<std::tuple<std::uint16_t, std::string, std::string>, std::function<void()>> waiting_;
};

driven_layout::driven_layout(const workload& s, system_declaration system, shard_id shards, std::uint64_t seed, id_table& ids, bool follows,
                             violations& found)
    : ids_(ids),
      follows_(follows),
      settings_(make_settings(s, system, seed)),
      shards_(system, settings_, total_shards(system, shards)),
      world_(
          s, shards_.system(), settings_.system, seed, std::nullopt, [this] { return now().ms - began_.ms; }, found),
      calls_(std::make_shared<sorted_calls>(world_.transport_of(shards_[0], 0))) {
  for (const auto& known : ids) last_id_ = std::max(last_id_, known.second);
  std::vector<std::shared_ptr<storage::store>> stores;
  for (auto& n : shards_) {
    n.transport = calls_;
    stores.push_back(storage::make_memory_store());
  }
  shards_.start(stores, seed);
  shards_.load_shard_map();
  connect();
}

driven_layout::~driven_layout() {
  api_->close();
  shards_.stop();
}

actors::runtime_settings driven_layout::make_settings(const workload& s, const system_declaration& system, std::uint64_t seed) {
  actors::runtime_settings n;
  n.seed = seed;
  n.partitions = 2;
  n.sort_rows_max = compared_rows_max;
  n.backoff_max = milliseconds(50);
  for (const auto& setting : system.settings) n.system[setting.name] = setting.default_value;
  testing::rng random(seed);
  s.configure_system(n.system, random);
  for (const auto& c : system.contexts)
    // No rate limit is set, because its effect depends on the number of shards.
    if (c.service) n.contexts[c.name].bulkhead = actors::service_bulkhead;
  n.run_rule = std::bind_front(&driven_layout::run_rule, this);
  n.random_token = std::bind_front(&driven_layout::make_token, this);
  n.choose_id = std::bind_front(&driven_layout::choose_id, this);
  return n;
}

namespace {

std::string token_named(const std::string& name) {
  return to_hex(storage::number_key(storage::checksum(name, 1))) + to_hex(storage::number_key(storage::checksum(name, 2)));
}

// Replaces a rule's tokens, so that it gets the same tokens in both compared runs. The node's seeds depend on how often a step has run.
class lookups_with_tokens final : public lookups {
 public:
  lookups_with_tokens(lookups& real, std::function<std::string()> make_token) : real_(real), make_token_(std::move(make_token)) {}
  reference_rows rows_of(const record_type& state) override { return real_.rows_of(state); }
  const reference_row* row_with_id(const record_type& state, std::uint64_t id) override { return real_.row_with_id(state, id); }
  const reference_row* row_with_key(const record_type& state, std::string_view key) override { return real_.row_with_key(state, key); }
  std::span<const reference_row> search(detail::search_request request) override { return real_.search(std::move(request)); }
  std::string random_token() override {
    real_.random_token();  // so that the node knows that the rule has used a token
    return make_token_();
  }

 private:
  lookups& real_;
  const std::function<std::string()> make_token_;
};

}  // namespace

// Runs a rule, and delays each of its timers by up to a second, equally in both compared runs. Otherwise timers of different aggregates
// would often be due at the same virtual time, and would fire in an order that depends on how the system is split.
result<outcome> driven_layout::run_rule(const actors::rule_call& call) {
  decision_ = call.context.name + "/" + std::to_string(call.inputs.id) + "/" + std::to_string(call.version);
  if (exchange_ && exchange_->plan && !exchange_->answer && &call.command.type() == &exchange_->plan->command.command.type())
    decided_at_ = now();
  lookups_with_tokens look_up(*call.inputs.look_up,
                              [this, made = 0]() mutable { return token_named(decision_ + " " + std::to_string(++made)); });
  auto inputs = call.inputs;
  inputs.look_up = &look_up;
  auto decided = call.context.handler_of(call.command.type())->decide(call.state.data(), call.command.data(), inputs);
  if (!decided) return decided;
  const milliseconds later(placement_hash(decision_) % 1000);
  for (auto& timer : decided->timers) {
    timer.after += later;
    if (timer.at) timer.at->ms += later.count();
  }
  return decided;
}

// The node's own tokens never repeat.
std::string driven_layout::make_token() { return token_named(decision_ + " call " + std::to_string(++call_keys_[decision_])); }

// An id may be allocated again after a transaction has aborted. The last allocation is the one that is recorded.
std::uint64_t driven_layout::choose_id(const actors::id_allocation& a) {
  auto name = a.context.name + "/";
  if (a.of_parent != nullptr)
    name += std::to_string(a.of_parent->subject.id) + "/" + std::to_string(a.of_parent->version) + "/" +
            std::to_string(a.of_parent->messages.size());
  else
    name += !a.key.empty() ? std::string(a.key) : std::to_string(request_) + "/" + std::to_string(++allocations_[a.context.index]);
  if (!follows_) return ids_[name] = a.next;
  const auto known = ids_.find(name);
  return known != ids_.end() ? known->second : ++last_id_;
}

void driven_layout::connect() {
  api_.emplace(shards_.facade(), shards_.clock(), request_, testing::webhook_dependencies_of(settings_.system, world_.secrets()));
}

void driven_layout::run_until_idle() {
  shards_.run_until_idle();
  calls_->release();
  world_.take_step([this] { return down_.empty() ? std::vector{&*api_} : std::vector<transport*>(); });
  shards_.run_until_idle();
  calls_->release();
}

std::string driven_layout::send(const request_record& request) {
  constexpr milliseconds time_limit{10'000}, pause{50};
  request_ = request.number;
  allocations_.clear();
  decided_at_ = now();
  const auto x = exchange_ = api_->send(request.bytes());
  run_until_idle();
  for (milliseconds waited{0}; !x->answer && waited < time_limit; waited += pause) run_until({now().ms + pause.count()});
  if (!x->answer) return "no response";
  const auto status = std::to_string(x->answer->status);
  return x->answer->status >= 500 ? status : status + " " + without_times_and_pseudonyms(x->answer->body);
}

void driven_layout::import_lines(const workload& s, violations& found) {
  constexpr std::size_t first_request = 1'000'000'000;  // higher than the number of any client's request
  constexpr std::int64_t time_limit_ms = 60'000;
  auto unsigned_workload = s;
  unsigned_workload.uses_tokens = false;  // this layout's HTTP API requires no token
  simulated_import sender(unsigned_workload, 1, found);
  for (const auto began = now(); !sender.has_ended();) {
    if (now().ms - began.ms > time_limit_ms)
      return found.add("the import is stuck at line ", sender.next_line(), ": ", sender.last_failure());
    const auto line = sender.next_line();
    if (std::exchange(request_, first_request + line) != first_request + line) allocations_.clear();
    sender.take_step(&*api_);
    run_until_idle();
    sender.take_step(nullptr);
    if (sender.next_line() == line) run_until({now().ms + 1});
  }
}

// The time step grows while nothing is due. Short steps let retries run on time, and long steps let a month pass quickly.
void driven_layout::run_until(timestamp end) {
  run_until_idle();
  for (std::int64_t pause_ms = 1; now() < end;) {
    auto next = std::min({end, next_timer().value_or(end), next_schedule().value_or(end)});
    if (const auto action = world_.until_next()) next.ms = std::min(next.ms, now().ms + std::max<std::int64_t>(1, action->count()));
    const auto step_ms = std::min(pause_ms, next.ms - now().ms);
    pause_ms = step_ms < pause_ms ? 1 : 4 * pause_ms;
    shards_.pass_time(milliseconds(step_ms));
    run_until_idle();
  }
}

void driven_layout::begin_outage(const std::vector<std::uint16_t>& contexts) {
  down_ = contexts;
  if (shards_.system().microservices.empty()) return switch_contexts(false);
  shards_.begin_outage(shards_.system().contexts[contexts.front()].microservice.shards(shards_.count()));
}

void driven_layout::end_outage() {
  constexpr std::int64_t catch_up_ms = 5000;  // time for the views to catch up, because browsers read them
  if (shards_.system().microservices.empty()) {
    switch_contexts(true);
  } else {
    api_.reset();
    shards_.end_outage();
    connect();
  }
  run_until({now().ms + catch_up_ms});
  down_.clear();
}

void driven_layout::switch_contexts(bool running) {
  for (const auto context : down_)
    shards_[0].node().run(operations::switch_context{shards_.system().contexts[context].name, running}, [](const auto&) {});
  shards_.run_until_idle();
}

bool driven_layout::forget(const std::string& subject, timestamp end) {
  constexpr std::int64_t pause_ms = 100;
  auto& first = shards_[0].node();
  const auto is_complete = [&] { return first.show(operations::list_erasures{})["erasures"][0]["state"] == "complete"; };
  first.run(operations::forget{{subject}, false}, [](const auto&) {});
  while (now() < end && !is_complete()) run_until({std::min(end.ms, now().ms + pause_ms)});
  run_until(end);
  return is_complete();
}

std::optional<timestamp> driven_layout::next_timer() {
  std::optional<timestamp> first;
  for (auto& n : shards_)
    if (const auto left = until_next_timer(n); left && left->count() > 0)
      first = std::min(timestamp{now().ms + left->count()}, first.value_or(timestamp{now().ms + left->count()}));
  return first;
}

std::optional<timestamp> driven_layout::next_schedule() {
  std::optional<timestamp> first;
  for (const auto& schedule : shards_.system().schedules)
    if (const auto due = actors::next_due_time(schedule, shards_.system(), settings_, now())) first = std::min(*due, first.value_or(*due));
  return first;
}

std::vector<stored_row> driven_layout::rows_of(collection_ref collection) {
  auto found = shards_.facade().list(collection, {.limit = compared_rows_max, .sort = {}, .bytes_max = UINT64_MAX});
  if (!found) throw testing::failure("/" + resource_of(shards_.system(), collection).collection + " cannot be read: " + found.why().detail);
  return std::move(found->rows);
}

client_knowledge driven_layout::knowledge() {
  client_knowledge known;
  for (const auto& c : shards_.system().contexts) {
    if (!c.resource) continue;
    for (const auto& r : rows_of({false, c.index})) {
      known.made[c.resource->collection].push_back(r.id);
      for (const auto& v : c.resource->verbs)
        if (v.on == verb::action && (!v.is_possible || v.is_possible(r.row.data())))
          known.offering[{c.resource->collection, v.action}].insert(r.id);
    }
  }
  return known;
}

// A view may allocate the ids of its rows, so the ids and hidden fields of view rows are not compared.
driven_layout::contents driven_layout::read_contents() {
  const auto& system = shards_.system();
  contents all;
  decltype(contents::lines) unordered;
  std::map<std::string, timestamp> last_message;  // by aggregate
  const auto add = [](std::vector<std::string>& to, std::string line) { to.push_back(without_times_and_pseudonyms(std::move(line))); };
  for (auto& n : shards_) {
    for (const auto& r : read_journal(*n.disk(), system)) {
      const auto aggregate = system.contexts[r.subject.context].name + "/" + std::to_string(r.subject.id);
      for (const auto& e : r.events) {
        add(all.lines["the events of " + aggregate], testing::to_string(e));
        add(unordered["the event types of " + aggregate], std::string(e.type().name));
      }
      if (!r.events.empty() && r.causation != 0 && std::exchange(last_message[aggregate], r.at) == r.at)
        all.raced.insert("the events of " + aggregate);
      if (r.dead_lettered)
        add(unordered["the dead letters"], testing::to_string(r.dead_lettered->message.payload) + ": " + r.dead_lettered->error);
    }
    std::set<std::string_view> seen;
    for (const auto& letter : n.sink->delivered)
      if (seen.insert(letter.id).second) add(unordered["the notifications"], letter.to + ": " + letter.text);
  }
  for (const auto& c : system.contexts)
    for (const auto& r : c.resource ? rows_of({false, c.index}) : std::vector<stored_row>())
      add(unordered["the rows of /" + c.resource->collection], std::to_string(r.id) + " " + testing::to_string(r.row));
  for (const auto& v : system.views)
    for (const auto& r : rows_of({true, v.index})) {
      std::string visible;
      append_json_fields(visible, r.row.type(), r.row.data());
      add(unordered["the rows of /" + v.resource.collection], std::move(visible));
    }
  for (auto& [subject, lines] : unordered) std::ranges::sort(lines);
  all.lines.merge(unordered);
  return all;
}

}  // namespace crema::sim
