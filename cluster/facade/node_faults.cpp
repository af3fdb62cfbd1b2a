#include "cluster/facade/node_faults.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "cluster/facade/forwarded.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/fault.hpp"

namespace crema::cluster {

namespace {

using nlohmann::json;

constexpr std::int64_t duration_ms_max = 600'000, delay_ms_max = 60'000, clock_offset_ms_max = 366LL * 24 * 3600 * 1000;
constexpr std::int64_t announcement_lasts_ms = 3000;

struct fault_message {
  static constexpr auto kind = actors::message_kind::fault;
  using response = empty_response;  // a node responds only if it ignores the fault; the response stops the sender's retries

  std::string text;  // JSON

  std::string encode() const { return text; }
  static fault_message decode(std::string_view bytes) { return {std::string(bytes)}; }
};

rejection bad(std::string field, const std::string& fix) {
  auto detail = "Field '" + field + "' " + fix;
  return rejection::invalid(std::move(field), std::move(detail));
}

bool lists(const std::vector<std::string>& nodes, const std::string& name) {
  return std::find(nodes.begin(), nodes.end(), name) != nodes.end();
}

constexpr bool is_of_link(node_fault_kind k) noexcept {
  return k == node_fault_kind::cut || k == node_fault_kind::drop || k == node_fault_kind::delay;
}

constexpr bool needs_duration(node_fault_kind k) noexcept {
  return is_of_link(k) || k == node_fault_kind::pause || k == node_fault_kind::slow_disk || k == node_fault_kind::hung_disk;
}

std::string target_of(const json& fields) {
  const auto target = fields.is_object() ? fields.find("target") : fields.end();
  return target != fields.end() && target->is_string() ? target->get<std::string>() : std::string();
}

std::optional<std::pair<std::string, std::string>> ends_of_connection(const std::string& target) {
  const auto arrow = target.find("->");
  if (arrow == std::string::npos) return std::nullopt;
  return std::pair(target.substr(0, arrow), target.substr(arrow + 2));
}

}  // namespace

std::vector<field_spec> node_fault_request::fields() {
  using r = node_fault_request;
  return {field<&r::target>("target").mandatory().length(1, 100),
          field<&r::kind>("kind").mandatory(),
          field<&r::rate>("rate").at_least(0).at_most(1),
          field<&r::duration_ms>("durationMs").at_least(0).at_most(duration_ms_max),
          field<&r::delay_min_ms>("delayMinMs").at_least(0).at_most(delay_ms_max),
          field<&r::delay_max_ms>("delayMaxMs").at_least(0).at_most(delay_ms_max),
          field<&r::by_ms>("byMs").at_least(-clock_offset_ms_max).at_most(clock_offset_ms_max),
          field<&r::note>("note").length(0, 200)};
}

node_faults::node_faults(parts p, actors::request_layer& layer, shard_id shard)
    : parts_(std::move(p)), shard_(shard), endpoint_(layer, shard) {
  endpoint_.handle<fault_message>([this](shard_id, const fault_message& m, const actors::responder<empty_response>& respond) {
    if (!receive(m.text)) respond({});
  });
}

bool node_faults::is_node_fault(const json& fields) const {
  const auto target = target_of(fields);
  if (target == "shard" || target.starts_with("node/")) return true;
  // A jump of the clock concerns no other node, so the local actors inject it.
  if (target == "node") return fields.value("kind", json()) != "jump";
  const auto link = ends_of_connection(target);
  if (!link) return false;
  const auto nodes = parts_.nodes();
  return lists(nodes, link->first) || lists(nodes, link->second);
}

result<node_faults::fault> node_faults::parse_fault_request(const json& fields) const {
  const auto read = read_record(type_of<node_fault_request>(), fields);
  if (!read) return read.why();
  fault f;
  f.asked = *read->as<node_fault_request>();
  if (f.asked.target == "node") f.asked.target += "/" + parts_.node;
  const auto& a = f.asked;
  const auto nodes = parts_.nodes();
  if (const auto link = ends_of_connection(a.target)) std::tie(f.from, f.to) = *link;
  if (a.target.starts_with("node/")) f.to = a.target.substr(5);
  for (const auto& name : {f.from, f.to})
    if (!name.empty() && !lists(nodes, name)) return bad("target", "names '" + name + "', which is not a node of this cluster.");
  if (is_of_link(a.kind) && f.from.empty())
    return bad("target", "must be a connection between two nodes (n1->n2) where kind is cut, drop or delay.");
  if (!is_of_link(a.kind) && a.kind != node_fault_kind::step_down && (f.to.empty() || !f.from.empty()))
    return bad("target", "must be a node (node/n2) where kind is " + std::string(literal_of(a.kind)) + ".");
  if (a.kind == node_fault_kind::step_down && a.target != "shard") return bad("target", "must be 'shard' where kind is step-down.");
  if (needs_duration(a.kind) && a.duration_ms == 0)
    return bad("durationMs", "is required, because this fault could block the request that removes it. Give a duration, such as 10000.");
  if ((a.kind == node_fault_kind::delay || a.kind == node_fault_kind::slow_disk) &&
      (a.delay_max_ms == 0 || a.delay_min_ms > a.delay_max_ms))
    return bad("delayMaxMs", "is required, and must be at least delayMinMs.");
  if ((a.kind == node_fault_kind::wrong_clock) != (a.by_ms != 0))
    return bad("byMs",
               a.by_ms == 0 ? "is required: the clock offset in ms, such as 3600000." : "applies only to wrong-clock; leave it out.");
  return f;
}

result<json> node_faults::add(const json& fields) {
  auto f = parse_fault_request(fields);
  if (!f) return f.why();
  {
    const lock_guard lock(mutex_);
    f->id = ++last_id_;
  }
  auto message = fields;
  message["id"] = f->id;
  message["target"] = f->asked.target;
  broadcast(message);
  auto shown = show(*f);
  begin(std::move(*f));
  return shown;
}

// Sends the message to every other node, without retries. A retry that arrived late could start a fault again after its removal.
void node_faults::broadcast(const json& message) const {
  const fault_message outgoing{dump_json(message)};
  for (const auto& node : parts_.nodes())
    if (node != parts_.node) endpoint_.send(actors::destination::on_node(shard_, node), outgoing);
}

// Handles a message from another node that starts, announces or removes a fault. Returns false if this node ignores the message.
bool node_faults::receive(const std::string& message) {
  const auto ignore = [](const std::string& why) {
    telemetry::log(telemetry::level::warn, "this node ignores a fault that was injected at another node", {{"why", why}});
    return false;
  };
  auto fields = json_or_discarded(message);
  const auto id = fields.is_object() ? fields.value("id", json(0)) : json();
  if (!id.is_number_unsigned()) return ignore("The fault has no id.");
  if (!parts_.enabled) return ignore("faults.enabled is false on this node.");
  fields.erase("id");
  if (fields.empty()) {
    end([id](const fault& f) { return id == 0 || f.id == id; });
    return true;
  }
  auto f = parse_fault_request(fields);
  if (!f) return ignore(f.why().detail);
  f->id = id;
  {
    const lock_guard lock(mutex_);
    last_id_ = std::max(last_id_, f->id);
    for (auto& known : all_) {
      if (known.id != f->id || known.asked.kind != node_fault_kind::zombie || known.asked.target != f->asked.target) continue;
      if (known.to != parts_.node) known.ends_ms = parts_.time.steady_ms() + announcement_lasts_ms;
      if (f->asked.kind == node_fault_kind::zombie) return true;
    }
  }
  begin(std::move(*f));
  return true;
}

void node_faults::begin(fault f) {
  const auto& a = f.asked;
  telemetry::log(telemetry::level::warn, "an injected fault begins", {{"target", a.target}, {"kind", std::string(literal_of(a.kind))}});
  const std::chrono::milliseconds lasts(a.duration_ms);
  if (a.kind == node_fault_kind::step_down) return parts_.step_down();
  if (a.kind == node_fault_kind::kill || a.kind == node_fault_kind::damage) {
    if (const auto& fire = a.kind == node_fault_kind::kill ? parts_.kill : parts_.mark_damaged; fire && f.to == parts_.node) fire();
    return;
  }
  const auto lasts_ms = a.kind == node_fault_kind::zombie && f.to != parts_.node ? announcement_lasts_ms : a.duration_ms;
  f.ends_ms = lasts_ms == 0 ? std::numeric_limits<std::int64_t>::max() : parts_.time.steady_ms() + lasts_ms;
  if (f.from == parts_.node)
    parts_.inject_connection_fault(f.to, {a.kind == node_fault_kind::cut, a.kind == node_fault_kind::drop ? to_double(a.rate) : 0,
                                          std::chrono::milliseconds(a.delay_min_ms), std::chrono::milliseconds(a.delay_max_ms)});
  const bool pauses = a.kind == node_fault_kind::pause && f.to == parts_.node;
  {
    const lock_guard lock(mutex_);
    all_.push_back(f);
  }
  update_this_node(f, true);
  if (pauses) parts_.pause(lasts);
}

void node_faults::update_this_node(const fault& changed, bool has_begun) {
  if (changed.to != parts_.node) return;
  if (changed.asked.kind == node_fault_kind::duplicate)
    for (const auto& node : parts_.nodes()) parts_.inject_connection_fault(node, {.duplicate = has_begun});
  machine_fault sum;
  const lock_guard lock(mutex_);
  for (const auto& f : all_) {
    if (f.to != parts_.node) continue;
    if (f.asked.kind == node_fault_kind::slow_disk) sum.sync_delay += std::chrono::milliseconds(f.asked.delay_max_ms);
    if (f.asked.kind == node_fault_kind::hung_disk) sum.hangs_until_ms = std::max(sum.hangs_until_ms, f.ends_ms);
    if (f.asked.kind == node_fault_kind::expired_certificate) sum.has_expired_certificate = true;
    sum.clock_offset += std::chrono::milliseconds(f.asked.by_ms);
  }
  parts_.inject_machine_fault(sum);
}

std::size_t node_faults::end(const std::function<bool(const fault&)>& which) {
  std::vector<fault> over;
  unique_lock lock(mutex_);
  std::copy_if(all_.begin(), all_.end(), std::back_inserter(over), which);
  std::erase_if(all_, which);
  for (const auto& f : over) std::erase_if(announcements_, [&f](const auto& a) { return a.first.first == f.id; });
  lock.unlock();
  for (const auto& f : over) {
    if (f.from == parts_.node) parts_.inject_connection_fault(f.to, {});
    update_this_node(f, false);
  }
  return over.size();
}

std::size_t node_faults::remove(std::optional<std::uint64_t> id) {
  const auto removed = end([id](const fault& f) { return !id || f.id == *id; });
  if (removed > 0) broadcast({{"id", id.value_or(0)}});
  return removed;
}

void node_faults::tick() {
  const auto now = parts_.time.steady_ms();
  end([now](const fault& f) { return f.ends_ms <= now; });
  if (is_zombie()) announce_zombies();
}

// Tells the other nodes about this node's zombie faults (injected failures of its liveness probe). The other nodes list such a fault only
// while they keep hearing about it. A node that accepts the message therefore deliberately does not respond. The request layer then repeats
// the request, like a heartbeat, for as long as the fault lasts.
void node_faults::announce_zombies() {
  const auto nodes = parts_.nodes();
  const lock_guard lock(mutex_);
  for (const auto& f : all_) {
    if (f.asked.kind != node_fault_kind::zombie || f.to != parts_.node) continue;
    for (const auto& node : nodes) {
      if (node == parts_.node || announcements_.contains({f.id, node})) continue;
      fault_message outgoing{dump_json({{"id", f.id}, {"target", f.asked.target}, {"kind", "zombie"}})};
      announcements_[{f.id, node}] =
          endpoint_.request(actors::destination::on_node(shard_, node), std::move(outgoing), "an injected fault", [](empty_response) {});
    }
  }
}

bool node_faults::is_zombie() {
  const lock_guard lock(mutex_);
  return std::ranges::any_of(all_, [this](const fault& f) { return f.asked.kind == node_fault_kind::zombie && f.to == parts_.node; });
}

json node_faults::all() {
  tick();
  auto shown = json::array();
  const lock_guard lock(mutex_);
  for (const auto& f : all_) shown.push_back(show(f));
  return shown;
}

json node_faults::show(const fault& f) {
  const auto& a = f.asked;
  reports::fault shown{.id = f.id,
                       .target = a.target,
                       .kind = std::string(literal_of(a.kind)),
                       .fired = 1,
                       .state = "on",
                       .note = reports::unless_empty(a.note)};
  if (a.duration_ms > 0) shown.duration_ms = a.duration_ms;
  if (a.rate < decimal{1}) shown.rate = to_double(a.rate);
  if (a.delay_max_ms > 0) {
    shown.delay_min_ms = a.kind == node_fault_kind::slow_disk ? a.delay_max_ms : a.delay_min_ms;
    shown.delay_max_ms = a.delay_max_ms;
  }
  if (a.by_ms != 0) shown.by_ms = a.by_ms;
  return reports::write(shown);
}

}  // namespace crema::cluster
