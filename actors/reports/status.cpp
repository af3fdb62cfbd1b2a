// Status reports: circuit breakers, the supervision tree, contexts, invariants and losses.
#include <algorithm>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/reports/dead_letter_counts.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/circuit_breakers.hpp"
#include "core/reports/context.hpp"
#include "core/reports/health_report.hpp"
#include "core/reports/invariants.hpp"
#include "core/reports/supervision_tree.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

using reports::supervised;

supervised supervised_actor(const std::string& name, const supervision_registry::entry& e) {
  supervised actor{.name = name, .state = e.state, .lifetime = "permanent", .restarts = e.restarts};
  if (e.state == "restarting") actor.backoff_ms = e.waits_ms;
  if (!e.last_failure.empty()) actor.last_failure = e.last_failure;
  return actor;
}

void add_strategy(auto& to, const std::vector<std::int64_t>& failures_ms, const runtime_settings& s, std::int64_t now_ms) {
  const auto recent = [&](std::int64_t at_ms) { return now_ms - at_ms < s.restart_period.count(); };
  to.strategy = "one_for_one";
  to.intensity = s.restart_intensity;
  to.period_ms = s.restart_period.count();
  to.restarts_in_period = std::count_if(failures_ms.begin(), failures_ms.end(), recent);
}

// Returns the children of a context's supervisor, as a tree. A partition's path, such as "payment/partition-3", does not show that its
// parent is the bulkhead, so this function places the partitions under the bulkhead.
//
// A shard also runs helper actors, such as relays, for the contexts of other microservices. These helpers are listed only if they have
// failed. Listing healthy helpers would make a context look healthy while its own process is down.
std::vector<supervised> children_of(const context_declaration& c, const std::map<std::string, supervision_registry::entry>& board,
                                    const services& shared) {
  constexpr std::string_view partition = "partition-";
  const auto& s = shared.contexts[c.index];
  const auto prefix = c.name + "/";
  const bool is_foreign = shared.locations.is_foreign(c);
  std::vector<supervised> partitions, children;
  for (std::size_t p = 0; p < s.active_in.size(); ++p) {
    const auto name = std::string(partition) + std::to_string(p);
    if (const auto at = board.find(prefix + name); at != board.end())
      partitions.emplace_back(supervised_actor(name, at->second)).active = s.active_in[p].load();
  }
  for (const auto& [path, child] : board) {
    if (!path.starts_with(prefix) || (is_foreign && child.restarts == 0 && child.last_failure.empty())) continue;
    const auto name = path.substr(prefix.size());
    if (name.starts_with(partition)) continue;
    auto& actor = children.emplace_back(supervised_actor(name, child));
    // An external service has no bulkhead actor. Its call dispatcher owns the circuit breaker and the slots.
    if (is_foreign || name != (c.service ? "calls" : "bulkhead")) continue;
    actor.circuit = name_of(s.bulkhead.state.load());
    actor.slots = supervised::bulkhead_slots{s.bulkhead.in_flight.load(), s.settings.bulkhead.concurrent_max, s.bulkhead.queued.load()};
    if (partitions.empty()) continue;
    add_strategy(actor, shared.board.failures_of(path + "/"), shared.settings, shared.time.steady_ms());
    actor.children = partitions;
  }
  return children;
}

const char* status_of(bool satisfied, bool violated) { return satisfied ? "satisfied" : violated ? "violated" : "pending"; }

reports::invariant report_of(const invariant_declaration& invariant, const counted_invariants::invariant& counted,
                             const std::string& context) {
  const auto& [s, violated_before, is_up_to_date] = counted;
  reports::invariant shown{.name = invariant.name,
                           .says = invariant.statement,
                           .status = status_of(s.satisfied() && is_up_to_date, s.violated + s.groups_violated > 0),
                           .left = {invariant.left, s.left},
                           .right = {invariant.right, s.right},
                           .open = s.open,
                           .violated = s.violated};
  for (const auto& d : s.oldest)
    shown.differences.push_back(
        {aggregate_name(context, d.id), d.left, d.right, to_iso_text(d.since), status_of(false, d.since.ms < violated_before.ms)});
  if (s.groups > 0) shown.groups = s.groups;
  if (s.written_off > 0) shown.written_off = reports::invariant::write_offs{s.written_off, s.written_off_amount};
  return shown;
}

void add_comparison(reports::invariant& invariant, const telemetry::background_job& comparison, timestamp now) {
  if (comparison.age) invariant.compared_until = to_iso_text({now.ms - comparison.age->count()});
  if (!comparison.is_overdue()) return;
  invariant.overdue = describe_overdue(comparison, now);
  if (invariant.status == "satisfied") invariant.status = "pending";
}

// Whether the invariant belongs to an unused context and has counted no event.
bool is_idle(const services& shared, const invariant_declaration& invariant, const invariant_sums::summary& s) {
  const auto is_unused = [&](const invariant_entry& e) { return !shared.system.recorder_of(*e.event)->is_used(shared.settings.system); };
  return s.satisfied() && s.left == 0 && s.right == 0 && std::ranges::any_of(invariant.entries, is_unused);
}

constexpr std::chrono::seconds rate_period{5};

// Returns the first offset whose record is not older than `since_ms`. The search starts at the end of the journal, so an idle journal costs
// one read.
std::uint64_t first_offset_since(const storage::snapshot& now, const type_catalog& types, std::int64_t since_ms) {
  const auto is_recent = [&](std::uint64_t offset) {
    storage::journal_reader reader(now, offset);
    const auto r = reader.next();
    return !r || storage::decode_head(r->sequence, r->body, types).at.ms >= since_ms;
  };
  std::uint64_t recent = storage::next_sequence(now), step = 1;
  for (; step < recent && is_recent(recent - step); step *= 2) recent -= step;
  while ((step /= 2) > 0)
    if (step < recent && is_recent(recent - step)) recent -= step;
  return recent;
}

using link_rate = std::optional<double> reports::context::link::*;

// The messages and events per second that a shard has produced during the last `rate_period`. They are read from the journal, so measuring
// them costs nothing until a report is requested. The rates of all shards can be added up.
struct recent_traffic {
  std::map<std::pair<std::uint16_t, std::uint16_t>, reports::context::link> sent;  // by sender and receiver
  std::map<const record_type*, double> events;

  void add(const storage::journal_record& r, double rate) {
    for (const auto& event : r.events) events[&event.type()] += rate;
    if (r.arrived_from) return;  // messages from another shard are counted in the sender's shard
    for (const auto& m : r.messages) {
      auto& link = sent[{m.from.context, m.to.context}];
      auto& of_kind = m.payload.as<notification>() != nullptr ? link.notifications : m.call ? link.calls : link.messages;
      of_kind = of_kind.value_or(0.0) + rate;
    }
  }
};

// Estimates the traffic by sampling: it divides the period's offsets into slices, and extrapolates from the first records of each slice.
// Returns no traffic if the journal cannot be read; the scrub reports that error.
recent_traffic sample_traffic(const services& shared) try {
  constexpr std::uint64_t slices = 16, slice_records_max = 32;
  const auto now = shared.store.read();
  const auto since_ms = std::max(shared.time.wall().ms, shared.records.last().ms) - milliseconds(rate_period).count();
  const auto first = first_offset_since(*now, shared.types, since_ms), end = storage::next_sequence(*now);
  const auto slice_offsets = std::max(slice_records_max, (end - first + slices - 1) / slices);
  recent_traffic traffic;
  for (auto from = first; from < end; from += slice_offsets) {
    const auto to = std::min(end, from + slice_offsets);
    std::vector<storage::journal_record> sample;
    storage::journal_reader reader(*now, from);
    auto r = reader.next();
    for (; r && r->sequence < to && sample.size() < slice_records_max; r = reader.next())
      if (r->sequence >= from) sample.push_back(storage::decode_body(r->sequence, r->partition, r->body, shared.types));
    const auto sampled_to = r ? std::min(to, r->sequence) : to;
    const auto weight = static_cast<double>(to - from) / static_cast<double>(sampled_to - from);
    for (const auto& record : sample) traffic.add(record, weight / static_cast<double>(rate_period.count()));
  }
  return traffic;
} catch (const std::exception&) { return {}; }

// Returns the links from `c` to the other contexts that it is declared to send to. Every shard lists all links, so the merged report is
// complete even if a shard is missing.
std::vector<reports::context::link> links_of(const services& shared, const context_declaration& c, const recent_traffic& traffic) {
  const auto& system = shared.system;
  using link = reports::context::link;
  std::map<std::uint16_t, link> links;  // by receiver
  const auto add = [&](std::uint16_t to, link_rate kind) {
    const auto found = traffic.sent.find({c.index, to});
    links[to].*kind = found == traffic.sent.end() ? 0.0 : (found->second.*kind).value_or(0.0);
  };
  for (const auto* const command : c.asks)
    if (const auto* const participant = system.receiver_of(*command)) links[participant->index].asks = true;
  for (const auto& p : system.policies)
    if (c.evolver_of(*p.event) != nullptr) add(p.receiver, &link::messages);
  for (const auto& s : system.fan_outs)
    if (c.evolver_of(*s.event) != nullptr) add(s.receiver, &link::messages);
  for (const auto& n : system.notifications) {
    if (c.evolver_of(*n.event) == nullptr) continue;
    add(n.context, &link::notifications);
    if (const auto* const service = system.find_context(shared.settings.notification_service)) add(service->index, &link::notifications);
  }
  for (const auto& to : system.contexts) {
    // A context does not declare which external services it calls. So it counts as a caller if it handles the results of a service's calls.
    const auto is_caller = [&](const call_declaration& call) { return call.unknown_type && c.handler_of(*call.unknown_type); };
    if (to.service && std::ranges::any_of(to.service->calls, is_caller)) add(to.index, &link::calls);
    for (const auto& event : c.events) {
      const auto projects = [&](const view_declaration& v) { return v.context == to.index && !v.source && v.projection_of(*event.type); };
      if (std::ranges::none_of(system.views, projects)) continue;
      const auto found = traffic.events.find(event.type);
      auto& rate = links[to.index].events;
      rate = rate.value_or(0.0) + (found == traffic.events.end() ? 0.0 : found->second);
    }
  }
  std::vector<link> all;
  for (auto& [to, one] : links) {
    if (to == c.index || !is_shown(shared, system.contexts[to])) continue;
    one.name = system.contexts[to].name;
    all.push_back(std::move(one));
  }
  return all;
}

// Counts the dead letters that are stored now, by context. Read errors are ignored, because the background scrub reports unreadable data.
std::map<std::uint16_t, std::uint64_t> stored_dead_letters(const services& shared, dead_letter_counts& letters) try {
  std::map<std::uint16_t, std::uint64_t> by_context;
  for (const auto& [of, count] : letters.update(*shared.store.read(), shared.types)) by_context[of.context] += count.letters;
  return by_context;
} catch (const std::exception&) { return {}; }

}  // namespace

std::vector<storage::build_state> readable_builds(const storage::store& of) try {
  return storage::unfinished_builds(*of.read());
} catch (const std::exception&) { return {}; }

reports::context::build report_of_build(const storage::build_state& b) { return {b.name, std::string(b.status()), b.done, b.total}; }

static reports::loss_item report_of_item(const storage::loss_item& item, const system_declaration& system) {
  reports::loss_item shown{
      .id = item.id, .at = to_iso_text(item.at), .lost_by = item.lost_by, .aggregates = item.aggregates, .aggregate_ids = item.ids};
  for (const auto& aggregate : item.fenced) shown.fenced.insert(storage::name_of_aggregate(aggregate, system));
  for (const auto& [offset, text] : item.events) {
    auto event = reports::read<reports::loss_item::event>(json_or_throw(text));
    event.offset = offset;
    shown.events.insert(std::move(event));
  }
  if (const auto& s = item.settlement)
    shown.settlement = reports::loss_item::settled{s->is_written_off ? "writtenOff" : "resolved", to_iso_text(s->at), s->by, s->reason};
  return shown;
}

reports::losses open_items_report(const system_declaration& system, const storage::snapshot& now, const std::string& id,
                                  bool may_be_settled) {
  auto open = storage::read_open_items(now, id);
  if (const auto settled = may_be_settled ? storage::find_settled_item(now, id) : std::nullopt) open.items.push_back(*settled);
  reports::losses report{.is_complete = open.is_complete};
  for (const auto& item : open.items) report.open.push_back(report_of_item(item, system));
  return report;
}

reports::losses losses_report(const system_declaration& system, const storage::snapshot& now) {
  auto report = open_items_report(system, now, {}, false);
  for (const auto& item : storage::read_settled_items(now)) report.settled.push_back(report_of_item(item, system));
  return report;
}

// Returns the first shard of the context that satisfies `predicate`.
static std::optional<shard_id> find_shard(const services& shared, const context_declaration& c,
                                          const std::function<bool(shard_id)>& predicate) {
  const auto shards = shared.locations.shards_of(c);
  for (auto shard = shards.first; !c.service && shard < shards.end(); ++shard)
    if (predicate(shard)) return shard;
  return std::nullopt;
}

// Returns an unreachable shard that runs the context `participant`. Returns nullopt if all are reachable, or if no context of this shard
// sends requests to `participant`.
static std::optional<shard_id> unreachable_shard(const services& shared, const context_declaration& participant) {
  const auto asks_it = [&](const context_declaration& caller) {
    return !shared.locations.is_foreign(caller) &&
           std::ranges::any_of(caller.asks, [&](const record_type* command) { return participant.handler_of(*command) != nullptr; });
  };
  if (participant.microservice.count == 1 || std::ranges::none_of(shared.system.contexts, asks_it)) return std::nullopt;
  return find_shard(shared, participant, std::bind_front(&services::is_circuit_open, &shared));
}

reports::circuit_breakers circuit_breakers_report(const services& shared) {
  reports::circuit_breakers all;
  for (const auto& c : shared.system.contexts) {
    if (!is_shown(shared, c)) continue;
    const auto& b = shared.contexts[c.index].bulkhead;
    const auto& s = shared.contexts[c.index].settings.bulkhead;
    auto& shown = all.by_context[c.name];
    shown.state = name_of(b.state.load());
    shown.in_flight = b.in_flight.load();
    shown.queued = b.queued.load();
    shown.window = {b.calls.load(), b.window_failed.load(), b.window_slow.load()};
    shown.total = {b.passed.load(), b.rejected.load(), b.timed_out.load(), b.failed.load()};
    shown.limits = {s.concurrent_max, s.queued_max, s.call_timeout.count(), s.failure_rate_percent, s.open_time.count()};
    if (const auto shard = unreachable_shard(shared, c)) {
      shown.state = "OPEN";
      shown.unreachable = describe_unresponsive_shard(shared, *shard);
    }
    if (const auto o = b.opening.get())
      shown.opened = reports::circuit_breaker::opening{to_iso_text(o->at), o->window.calls, o->window.failed, o->window.slow,
                                                       reports::unless_empty(o->last_error)};
  }
  return all;
}

reports::supervision_tree supervisors_report(const services& shared) {
  const auto board = shared.board.all();
  const auto now = shared.time.steady_ms();
  reports::supervision_tree root{.name = "root"};
  add_strategy(root, shared.board.failures_of(""), shared.settings, now);
  for (const auto& [path, e] : board) {
    if (path.find('/') != std::string::npos) continue;
    auto child = supervised_actor(path, e);
    if (const auto* c = shared.system.find_context(path)) {
      if (e.restarts == 0 && !is_shown(shared, *c)) continue;
      const auto& s = shared.contexts[c->index];
      add_strategy(child, shared.board.failures_of(path + "/"), shared.settings, now);
      child.running = s.running.load();
      child.entity_and_child_restarts = s.restarts.load();
      child.children = children_of(*c, board, shared);
      if (!shared.locations.is_foreign(*c)) {
        child.active = s.active.load();
        child.mailbox = s.mailbox.load();
      }
    }
    root.children.push_back(std::move(child));
  }
  return root;
}

std::vector<reports::context> contexts_report(const services& shared, dead_letter_counts& letters) {
  auto dead_letters = stored_dead_letters(shared, letters);
  std::vector<reports::context> all;
  const auto builds = readable_builds(shared.store);
  const storage::derived_catalog declared(shared.system);
  const auto traffic = sample_traffic(shared);
  for (const auto& c : shared.system.contexts) {
    if (!is_shown(shared, c) && !dead_letters.contains(c.index)) continue;
    const auto& s = shared.contexts[c.index];
    auto& shown = all.emplace_back();
    shown.name = c.name;
    shown.state = !s.running ? "stopped" : s.partitions_closed > 0 ? "starting" : "running";
    if (c.service) shown.kind = "service";
    shown.active = s.active.load();
    shown.outbox = s.all_waiting();
    shown.timers = s.timers.load();
    shown.mailbox = s.mailbox.load();
    shown.restarts = s.restarts.load();
    shown.dead_letters = dead_letters[c.index];
    shown.links = links_of(shared, c, traffic);
    for (const auto& b : builds)
      if (const auto* const of = declared.find(b.of); of != nullptr && of->context == c.index)
        (shown.builds ? *shown.builds : shown.builds.emplace()).push_back(report_of_build(b));
  }
  return all;
}

reports::invariants invariants_report(services& shared) {
  constexpr std::size_t differences_listed_max = 20;
  const auto seen = shared.invariants.snapshot_sums(shared.time.wall(), shared.settings.invariants_pending, differences_listed_max);
  reports::invariants report;
  const auto comparisons = scheduled_work_report(shared);
  bool satisfied = true, violated = false;
  for (std::size_t i = 0; i < seen.invariants.size(); ++i) {
    const auto& invariant = shared.system.invariants[i];
    const auto& counted = seen.invariants[i];
    if (is_idle(shared, invariant, counted.sums)) continue;
    auto& shown = report.all.emplace_back(report_of(invariant, counted, shared.system.contexts[invariant.context].name));
    if (const auto by = std::ranges::find(comparisons, invariant.compared_by, &telemetry::background_job::name); by != comparisons.end())
      add_comparison(shown, *by, shared.time.wall());
    satisfied = satisfied && shown.status == "satisfied";
    violated = violated || counted.sums.violated + counted.sums.groups_violated > 0;
  }
  const auto committed = shared.journal.durable();
  // If the system has no invariants, the invariant checker has no events to process. It is then reported as having reached the end of the
  // journal.
  const auto position = shared.system.invariants.empty() ? std::max(committed, seen.position) : seen.position;
  report.status = status_of(satisfied, violated);
  report.up_to = position - 1;
  report.behind = storage::journal_follower::lag(position, committed);
  if (seen.at.ms != 0) report.at = to_iso_text(seen.at);
  report.pending_seconds = shared.settings.invariants_pending.count();
  return report;
}

}  // namespace crema::actors
