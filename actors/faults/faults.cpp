#include "actors/faults/faults.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <thread>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/fault.hpp"

namespace crema::actors {

namespace {

using target_kind = fault_target::target_kind;

constexpr std::int64_t day_ms = 24LL * 3600 * 1000;
constexpr std::int64_t delay_ms_max = 10LL * 60 * 1000;
constexpr std::int64_t reorder_wait_ms = 100;  // how long a message waits to be overtaken
constexpr std::size_t over_max = 100;          // how many ended faults are kept in the list
constexpr std::int64_t line_every_ms = 1000;

struct rule {
  std::vector<target_kind> target_kinds;
  std::string_view targets;  // describes the valid targets, for the error "Field 'target' must be ..."
};

rule rule_of(fault_kind k) {
  switch (k) {
    case fault_kind::crash:
      return {
          {target_kind::aggregate, target_kind::context, target_kind::child},
          "an aggregate (payment/17), a context (payment) or a supervised actor (payment/partition-3, payment/supervisor, timers, root)"};
    case fault_kind::throws:
    case fault_kind::block:
    case fault_kind::loop:
    case fault_kind::segfault:
    case fault_kind::hang: return {{target_kind::aggregate, target_kind::context}, "an aggregate (payment/17) or a context (payment)"};
    case fault_kind::slow:
    case fault_kind::full:
      return {{target_kind::aggregate, target_kind::context, target_kind::journal},
              "an aggregate (payment/17), a context (payment) or the journal"};
    case fault_kind::drop:
    case fault_kind::delay:
      return {{target_kind::message_route, target_kind::requests, target_kind::responses},
              "a route between two contexts (order->payment), or a service's requests or responses (stripe/requests, stripe/responses)"};
    case fault_kind::repeat:
      return {{target_kind::message_route, target_kind::requests},
              "a route (order->payment; stripe->checkout for the results of calls), or a service's requests (stripe/requests)"};
    case fault_kind::reorder: return {{target_kind::message_route}, "a route between two contexts (order->payment)"};
    case fault_kind::stall: return {{target_kind::child}, "a projector (customercenter/projector)"};
    case fault_kind::fail:
    case fault_kind::torn: return {{target_kind::journal}, "the journal"};
    case fault_kind::jump:
    case fault_kind::kill:
    case fault_kind::zombie: return {{target_kind::node}, "the node"};
  }
  return {};
}

rejection bad(std::string field, const std::string& fix) {
  auto detail = "Field '" + field + "' " + fix;
  return rejection::invalid(std::move(field), std::move(detail));
}

std::optional<std::uint64_t> number_of(std::string_view text) {
  const auto n = number_from<std::uint64_t>(text);
  return n && *n > 0 ? n : std::nullopt;
}

rejection unknown_context(std::string_view name, const system_declaration& system) {
  std::vector<std::string_view> known;
  for (const auto& c : system.contexts) known.push_back(c.name);
  const auto near = nearest(name, known);
  std::string all;
  for (const auto k : known) all.append(all.empty() ? "" : ", ").append(k);
  return bad("target", "names '" + std::string(name.substr(0, 64)) + "', which is not a context of this system; " +
                           (near.empty() ? "there are: " + all +
                                               ", and journal, node, admission, timers, housekeeper, invariantChecker, builder, root."
                                         : "did you mean '" + std::string(near) + "'?"));
}

result<fault_target> parse_child(std::string_view text, const context_declaration& c, std::string_view name,
                                 const system_declaration& system, std::uint16_t partitions) {
  if (c.service && name == "requests") return fault_target{target_kind::requests, c.index};
  if (c.service && name == "responses") return fault_target{target_kind::responses, c.index};
  const bool views = std::ranges::count(system.views, c.index, &view_declaration::context) > 0;
  const bool calls = system.sends_calls(c);
  const bool fan_outs = std::ranges::count(system.fan_outs, c.index, &fan_out_declaration::receiver) > 0;
  constexpr std::string_view prefix = "partition-";
  bool there = name == "supervisor" || (name == "bulkhead" && !c.service) || (name == "projector" && views) || (name == "calls" && calls) ||
               (name == "fan-out" && fan_outs);
  if (name.starts_with(prefix) && c.state != nullptr) {
    const auto n = name == "partition-0" ? 0 : number_of(name.substr(prefix.size()));
    there = n && *n < partitions;
  }
  if (there) return fault_target{target_kind::child, c.index, 0, 0, std::string(text)};
  std::string known = c.service ? "requests, responses, supervisor" : "supervisor, bulkhead";
  if (c.state != nullptr) known += ", partition-0 … partition-" + std::to_string(partitions - 1) + ", an id (" + c.name + "/17)";
  if (views) known += ", projector";
  if (calls) known += ", calls";
  if (fan_outs) known += ", fan-out";
  return bad("target", "names no part of '" + c.name + "'; it has: " + known + ".");
}

// Checks the fields of a request to add a fault, such as `rate` and `delayMaxMs`. The kind of the fault determines which fields are
// required and which are not allowed. The fault's target is not checked here.
std::optional<rejection> check_kind_fields(const fault_request& a) {
  const bool has_chance = a.kind != fault_kind::stall && !is_state(a.kind);
  const bool needs_delay = a.kind == fault_kind::slow || a.kind == fault_kind::block || a.kind == fault_kind::delay;
  const auto meaningless = "does not apply to " + std::string(name_of(a.kind)) + "; leave it out.";
  if (a.rate <= decimal{}) return bad("rate", "must be above 0; leave it out to fire every time.");
  if (!has_chance && a.rate < decimal{1}) return bad("rate", meaningless);
  if (!has_chance && a.count > 0) return bad("count", meaningless);
  const bool has_delay = a.delay_max_ms > 0 || a.delay_min_ms > 0;
  if (has_delay && !needs_delay && a.kind != fault_kind::reorder) return bad("delayMaxMs", meaningless);
  if (a.delay_min_ms > a.delay_max_ms) return bad("delayMaxMs", "must be at least delayMinMs.");
  if (!has_delay && needs_delay) return bad("delayMaxMs", "is required: the maximum delay in ms, such as 620.");
  if (a.kind == fault_kind::jump && a.by_ms == 0) return bad("byMs", "is required: the clock offset in ms, such as 3600000.");
  if (a.kind != fault_kind::jump && a.by_ms != 0) return bad("byMs", "applies only to jump; leave it out.");
  return std::nullopt;
}

bool covers(const fault_target& t, std::uint16_t context, std::uint64_t id) {
  if (t.context != context) return false;
  return t.is == target_kind::context || (t.is == target_kind::aggregate && t.id == id);
}

}  // namespace

result<fault_target> parse_target(std::string_view text, const system_declaration& system, std::uint16_t partitions) {
  if (text == "journal") return fault_target{target_kind::journal};
  if (text == "node") return fault_target{target_kind::node};
  if (text == "root" || text == "admission" || text == "timers" || text == "housekeeper" || text == "builder" ||
      (text == "invariantChecker" && !system.invariants.empty()) || (text == "schedules" && !system.schedules.empty()))
    return fault_target{target_kind::child, 0, 0, 0, std::string(text)};
  if (const auto arrow = text.find("->"); arrow != std::string_view::npos) {
    const auto from = text.substr(0, arrow), to = text.substr(arrow + 2);
    const auto* sender = system.find_context(from);
    if (sender == nullptr) return unknown_context(from, system);
    const auto* receiver = system.find_context(to);
    if (receiver == nullptr) return unknown_context(to, system);
    return fault_target{target_kind::message_route, receiver->index, sender->index};
  }
  const auto slash = text.find('/');
  const auto* c = system.find_context(text.substr(0, slash));
  if (c == nullptr) return unknown_context(text.substr(0, slash), system);
  if (slash == std::string_view::npos) return fault_target{target_kind::context, c->index};
  const auto part = text.substr(slash + 1);
  if (const auto id = number_of(part); id && c->state != nullptr) return fault_target{target_kind::aggregate, c->index, 0, *id};
  return parse_child(text, *c, part, system, partitions);
}

std::vector<field_spec> fault_request::fields() {
  using r = fault_request;
  return {field<&r::target>("target").mandatory().length(1, 100).described_as(
              "Where the fault is injected, such as payment, payment/17, payment/partition-3, order->payment, stripe/requests, journal or "
              "node."),
          field<&r::kind>("kind").mandatory(),
          field<&r::rate>("rate").at_least(0).at_most(1).described_as(
              "The probability that the fault fires at each opportunity. If it is 1, the fault always fires."),
          field<&r::count>("count").at_least(0).described_as(
              "The maximum number of times that the fault fires. If it is 0, there is no limit."),
          field<&r::duration_ms>("durationMs")
              .at_least(0)
              .at_most(day_ms)
              .described_as("How long the fault lasts, in milliseconds. If it is 0, the fault lasts until it is removed."),
          field<&r::delay_min_ms>("delayMinMs").at_least(0).at_most(delay_ms_max),
          field<&r::delay_max_ms>("delayMaxMs").at_least(0).at_most(delay_ms_max),
          field<&r::by_ms>("byMs")
              .at_least(-366 * day_ms)
              .at_most(366 * day_ms)
              .described_as("For the kind jump: the offset that is added to the wall clock, in milliseconds."),
          field<&r::seed>("seed").at_least(0).described_as(
              "The random seed, which makes the fault repeatable. If it is 0, a seed is chosen at random."),
          field<&r::note>("note").length(0, 200).described_as("A note to show in the list of faults.")};
}

result<fault> fault_from_json(const nlohmann::json& fields, const system_declaration& system, std::uint16_t partitions,
                              std::uint64_t random) {
  auto without_id = fields;
  if (without_id.is_object()) without_id.erase("id");
  const auto read = read_record(type_of<fault_request>(), without_id);
  if (!read) return read.why();
  auto asked = *read->as<fault_request>();
  auto target = parse_target(asked.target, system, partitions);
  if (!target) return target.why();
  const auto r = rule_of(asked.kind);
  const bool fits = std::find(r.target_kinds.begin(), r.target_kinds.end(), target->is) != r.target_kinds.end();
  if (!fits || (asked.kind == fault_kind::stall && !target->child.ends_with("/projector")))
    return bad("target", "must be " + std::string(r.targets) + " where kind is " + std::string(name_of(asked.kind)) + ".");
  if (target->is == target_kind::context && system.contexts[target->context].service)
    return bad("target", "names an external service, which has no aggregates; use " + asked.target + "/requests, " + asked.target +
                             "/responses or " + asked.target + "/calls.");
  if (auto why = check_kind_fields(asked)) return std::move(*why);
  if (asked.kind == fault_kind::reorder && asked.delay_max_ms == 0) asked.delay_min_ms = asked.delay_max_ms = reorder_wait_ms;
  // By default, a supervised actor crashes only once. An actor that crashes on every start stops the node, so that requires an explicit
  // count.
  if (asked.kind == fault_kind::crash && target->is == target_kind::child && asked.count == 0) asked.count = 1;
  if (asked.seed == 0) asked.seed = static_cast<std::int64_t>(random >> 40U) | 1;
  const auto id = fields.value("id", nlohmann::json());
  return fault{.id = id.is_number_unsigned() ? id.get<std::uint64_t>() : 0, .asked = std::move(asked), .target = std::move(*target)};
}

reports::fault report_of(const fault& f) {
  const auto& a = f.asked;
  reports::fault shown{.id = f.id,
                       .target = a.target,
                       .kind = std::string(name_of(a.kind)),
                       .fired = f.fired,
                       .state = f.over ? "over" : "on",
                       .seed = a.seed,
                       .note = reports::unless_empty(a.note)};
  if (a.rate < decimal{1}) shown.rate = to_double(a.rate);
  if (a.count > 0) shown.count = a.count;
  if (a.duration_ms > 0) shown.duration_ms = a.duration_ms;
  if (a.delay_max_ms > 0) {
    shown.delay_min_ms = a.delay_min_ms;
    shown.delay_max_ms = a.delay_max_ms;
  }
  if (a.by_ms != 0) shown.by_ms = a.by_ms;
  return shown;
}

std::string note_of(const fired_fault& f) {
  return "injected fault " + std::to_string(f.fault) + " (" + std::string(name_of(f.kind)) + ")";
}

void simulate_bug(const fired_fault& f, std::int64_t now_ms) {
  using std::chrono::steady_clock;
  constexpr std::chrono::milliseconds nap{5};
  if (volatile int* volatile nowhere = nullptr; f.kind == fault_kind::segfault)
    *nowhere = 1;  // NOLINT(clang-analyzer-core.NullDereference)
  const auto lasts_ms = f.kind == fault_kind::block ? f.delay_ms : f.ends_ms != 0 ? f.ends_ms - now_ms : 366 * day_ms;
  const auto end = steady_clock::now() + std::chrono::milliseconds(lasts_ms);
  while (!f.listed.expired() && steady_clock::now() < end)
    if (f.kind != fault_kind::loop) std::this_thread::sleep_until(std::min(end, steady_clock::now() + nap));
}

void fault_registry::on_fired(observer callback) {
  const lock_guard lock(mutex_);
  observer_ = std::move(callback);
}

std::uint64_t fault_registry::add(fault f, std::int64_t now_ms) {
  unique_lock lock(mutex_);
  if (f.id == 0) f.id = ++last_id_;
  const auto id = f.id;
  f.added_ms = now_ms;
  const auto seed = static_cast<std::uint64_t>(f.asked.seed);
  auto& e = *entries_.emplace_back(new entry{std::move(f), random_source(seed)});
  recount(now_ms);
  if (is_state(e.of.asked.kind)) fire(e, now_ms, lock);
  return id;
}

bool fault_registry::remove(std::uint64_t id) {
  const lock_guard lock(mutex_);
  const bool there = std::erase_if(entries_, [id](const auto& e) { return e->of.id == id; }) > 0;
  recount(0);
  return there;
}

std::size_t fault_registry::clear() {
  const lock_guard lock(mutex_);
  const auto n = entries_.size();
  entries_.clear();
  recount(0);
  return n;
}

std::vector<fault> fault_registry::all(std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  recount(now_ms);
  std::vector<fault> list;
  for (const auto& e : entries_) list.push_back(e->of);
  return list;
}

std::optional<std::int64_t> fault_registry::next_end_ms() const {
  const lock_guard lock(mutex_);
  std::optional<std::int64_t> next;
  for (const auto& e : entries_)
    if (!e->of.over && e->of.ends_ms() != 0) next = std::min(next.value_or(e->of.ends_ms()), e->of.ends_ms());
  return next;
}

void fault_registry::expire(std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  recount(now_ms);
}

std::shared_ptr<void> fault_registry::keep_watching_routes() {
  watch(1, 1);
  return {this, [](fault_registry* registry) { registry->watch(-1, -1); }};
}

void fault_registry::watch(std::int32_t all, std::int32_t route_faults) noexcept {
  watched_.fetch_add(all, std::memory_order_acq_rel);
  route_faults_.fetch_add(route_faults, std::memory_order_acq_rel);
}

void fault_registry::recount(std::int64_t now_ms) {
  std::int32_t active = 0, route_faults = 0;
  std::size_t over = 0;
  for (const auto& e : entries_) {
    if (!e->of.is_active(now_ms)) e->of.over = true;
    over += e->of.over ? 1 : 0;
    active += e->of.over ? 0 : 1;
    route_faults += !e->of.over && e->of.target.is == target_kind::message_route ? 1 : 0;
  }
  for (auto e = entries_.begin(); over > over_max;) {
    const bool is_removed = (*e)->of.over;
    e = is_removed ? entries_.erase(e) : e + 1;
    over -= is_removed ? 1 : 0;
  }
  watch(active - active_faults_, route_faults - active_route_faults_);
  active_faults_ = active;
  active_route_faults_ = route_faults;
}

// Counts that the fault has fired, releases `lock`, and then calls the observer. `e` may be invalid afterwards.
void fault_registry::fire(entry& e, std::int64_t now_ms, unique_lock& lock) {
  ++e.of.fired;
  if (e.of.asked.count > 0 && e.of.fired >= static_cast<std::uint64_t>(e.of.asked.count)) e.of.over = true;
  const bool should_log = !e.logged_ms || now_ms - *e.logged_ms >= line_every_ms;
  if (should_log) e.logged_ms = now_ms;
  const auto fired_faults = e.of;
  const auto callback = observer_;
  if (fired_faults.over) recount(now_ms);  // may destroy `e`
  lock.unlock(mutex_);
  if (callback) callback(fired_faults, should_log);
}

// Decides at random, by the fault's rate, whether the fault fires. Each fault has a separate random source, so that faults do not influence
// each other.
bool fault_registry::hits(entry& e) {
  constexpr double whole = 18446744073709551616.0;  // 2^64
  return e.of.asked.rate >= decimal{1} || static_cast<double>(e.rng.next()) < to_double(e.of.asked.rate) * whole;
}

template <class Match>
std::optional<fired_fault> fault_registry::ask(std::int64_t now_ms, Match fires_here) {
  if (!watching()) return std::nullopt;
  unique_lock lock(mutex_);
  std::shared_ptr<entry> chosen;
  for (auto& e : entries_) {
    if (!e->of.is_active(now_ms) || !fires_here(e->of) || !hits(*e)) continue;
    if (chosen == nullptr || e->of.asked.rate < chosen->of.asked.rate) chosen = e;
  }
  if (chosen == nullptr) return std::nullopt;
  const auto& f = chosen->of;
  // Another shard has used up the fault's count in the meantime.
  if (f.fired_on_node && f.fired_on_node->fetch_add(1) >= f.asked.count) return std::nullopt;
  const fired_fault s{f.id, f.asked.kind, chosen->rng.between(f.asked.delay_min_ms, f.asked.delay_max_ms), f.ends_ms(), chosen};
  fire(*chosen, now_ms, lock);
  return s;
}

std::optional<fired_fault> fault_registry::at_handler(std::uint16_t context, std::uint64_t id, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return covers(f.target, context, id) && f.asked.kind != fault_kind::full; });
}

std::optional<fired_fault> fault_registry::at_mailbox(std::uint16_t context, std::uint64_t id, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.asked.kind == fault_kind::full && covers(f.target, context, id); });
}

std::optional<fired_fault> fault_registry::at_route(std::uint16_t from, std::uint16_t to, std::int64_t now_ms) {
  return ask(now_ms,
             [&](const fault& f) { return f.target.is == target_kind::message_route && f.target.from == from && f.target.context == to; });
}

std::optional<fired_fault> fault_registry::at_request(std::uint16_t service, bool is_repeatable, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) {
    return f.target.is == target_kind::requests && f.target.context == service && (is_repeatable || f.asked.kind != fault_kind::repeat);
  });
}

std::optional<fired_fault> fault_registry::at_response(std::uint16_t service, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.target.is == target_kind::responses && f.target.context == service; });
}

std::optional<fired_fault> fault_registry::at_child(std::string_view path, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.asked.kind == fault_kind::crash && f.target.child == path; });
}

std::optional<fired_fault> fault_registry::at_projector(std::uint16_t context, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.asked.kind == fault_kind::stall && f.target.context == context; });
}

std::optional<fired_fault> fault_registry::at_commit(std::int64_t now_ms) {
  return ask(now_ms, [](const fault& f) { return f.target.is == target_kind::journal; });
}

bool fault_registry::lasts(std::uint64_t id, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  return std::any_of(entries_.begin(), entries_.end(), [&](const auto& e) {
    // A fault whose count is used up no longer fires, but its effects last until it expires or is removed.
    return e->of.id == id && (e->of.ends_ms() == 0 || now_ms < e->of.ends_ms());
  });
}

std::int64_t fault_registry::clock_offset_ms(std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  std::int64_t off = 0;
  for (const auto& e : entries_)
    if (e->of.asked.kind == fault_kind::jump && e->of.is_active(now_ms)) off += e->of.asked.by_ms;
  return off;
}

bool fault_registry::zombie(std::int64_t now_ms) {
  if (!watching()) return false;
  const lock_guard lock(mutex_);
  return std::any_of(entries_.begin(), entries_.end(),
                     [&](const auto& e) { return e->of.asked.kind == fault_kind::zombie && e->of.is_active(now_ms); });
}

}  // namespace crema::actors
