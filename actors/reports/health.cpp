// Reports the health of one shard on its leader: the details of the components in /actuator/health, and the shard's current problems, which
// are called conditions (core/reports/condition.hpp).
#include <algorithm>
#include <chrono>

#include "actors/reports/dead_letter_counts.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/health_report.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

void add_journal_health(health_report& to, const journal& j) {
  constexpr std::chrono::seconds blocked_after{3};
  to.set(reports::journal_health{j.depth()});
  if (j.failed()) to.conditions.push_back({condition_type::journal_blocked, {}, "A write to the journal has failed."});
  if (j.commit_age() >= blocked_after)
    to.conditions.push_back({condition_type::journal_blocked, {}, "A commit has been blocked for over 3 s, and all changes wait for it."});
}

void add_storage_health(health_report& to, const services& shared) {
  const auto usage = shared.store.usage();
  const auto damaged = shared.scrub.damaged.load();
  reports::storage_health room{usage.bytes_used, usage.bytes_limit, usage.memory_bytes, damaged, usage.slows_commits};
  const auto missing = shared.store.current_shortage();
  if (missing != storage::shortage::none) room.shortage = missing == storage::shortage::disk ? "disk" : "mapBytesMax";
  to.set(room);
  if (!shared.store.has_capacity())
    to.conditions.push_back({condition_type::disk_full,
                             {},
                             missing == storage::shortage::disk ? "The disk is full, and writes are rejected."
                                                                : "The data file has reached data.mapBytesMax, and writes are rejected."});
  if (usage.slows_commits)
    to.conditions.push_back({condition_type::disk_slow,
                             {},
                             "Commits are being throttled, because changes arrive faster than they can be flushed to the data file."});
  if (damaged > 0)
    to.conditions.push_back(
        {condition_type::data_damaged, {}, "The scrub has found " + count_of(damaged, "damaged value") + ". Intact data is still served."});
}

void add_clock_health(health_report& to, const services& shared, const guarded_clock& clock) {
  const auto now = clock.snapshot();
  reports::clock_health shown{now.jumps};
  if (now.jumps > 0) shown.last_jump = reports::clock_health::jump{to_iso_text(now.last_jump_at), now.last_jump_ms};
  if (now.system_clock_offset_ms != 0) {
    shown.machine_offset_ms = now.system_clock_offset_ms;
    to.conditions.push_back(
        {condition_type::wrong_clock, {}, "The machine's clock has jumped. The node adopts the new time only if the jump persists."});
  }
  if (const auto ahead = shared.records.last().ms - clock.wall().ms; ahead > shared.settings.clock_jump_min.count()) {
    shown.records_ahead_ms = ahead;
    to.conditions.push_back(
        {condition_type::wrong_clock, {}, "The newest records have timestamps in the future, according to the node's clock."});
  }
  to.set(shown);
}

// Reports the messages that this shard cannot send to `receiver`, because the microservice that runs that context is down.
void add_waiting_messages(health_report& to, const services& shared, const context_declaration& receiver) {
  const auto& leaving = shared.contexts[receiver.index].leaving;
  for (shard_id shard = 0; shard < leaving.size(); ++shard) {
    const auto microservice = microservice_of(shared.system, {shard, shared.settings.place.shards});
    if (const auto messages = leaving[shard].load(); messages > 0 && microservice && shared.is_shard_down(shard))
      to.conditions.push_back({.type = condition_type::microservice_down,
                               .subject = microservice_name(shared.system, *microservice),
                               .waiting = {static_cast<std::uint64_t>(messages)}});
  }
}

void add_context_health(health_report& to, const services& shared, const context_declaration& c) {
  const auto& s = shared.contexts[c.index];
  const auto outages = outages_of(shared.system, c.index);
  if (is_shown(shared, c) && !shared.locations.is_foreign(c))
    to.change<reports::contexts_health>([&](auto& shown) { shown.details[c.name] = s.running ? "UP" : "STOPPED"; });
  if (s.stopped) {
    const auto messages = static_cast<std::uint64_t>(std::max<std::int64_t>(0, s.undelivered()));
    to.conditions.push_back({.type = condition_type::context_stopped, .subject = c.name, .waiting = {messages}});
  }
  add_waiting_messages(to, shared, c);
  if (!shared.dispatcher.has_capacity(c.index)) {
    to.change<reports::outbox_health>([&](auto& shown) { shown.full.push_back(c.name); });
    to.conditions.push_back({condition_type::outbox_full, c.name, "Requests that would send more messages to this context are rejected."});
  }
  const circuit_state circuit = s.bulkhead.state;
  if (circuit == circuit_state::half_open) {
    auto& trying = to.conditions.emplace_back(condition{condition_type::circuit_half_open, c.name, {}, outages});
    trying.causes.push_back({condition_type::circuit_open, c.name});  // in another shard
  }
  if (circuit == circuit_state::open)
    to.conditions.push_back({condition_type::circuit_open, c.name,
                             c.service ? "Calls to this service are delayed until the circuit closes."
                                       : "Requests that need this context are rejected with 503.",
                             outages});
  if (c.service) return;
  to.change<reports::notifications_health>([&](auto& shown) {
    shown.failing_receivers += s.failing_receivers;
    shown.waiting_for_retry += s.waiting_for_receivers;
  });
  if (s.failing_receivers > 0)
    to.conditions.push_back({.type = condition_type::notifications_failing, .subject = c.name, .waiting = {s.waiting_for_receivers}});
}

void add_states_health(health_report& to, const services& shared) {
  for (const auto& [index, found] : shared.scrub.states.get()) {
    const auto& c = shared.system.contexts[index];
    std::string examples;
    for (const auto& e : found.examples) examples.append(examples.empty() ? ", such as " : ", ").append(aggregate_name(c.name, e.id));
    to.conditions.push_back({condition_type::states_differ, c.name,
                             std::to_string(found.total()) + " of " + std::to_string(found.compared) + " checked states differ" + examples +
                                 ". To rebuild them, declare the context with .version(" + std::to_string(c.version + 1) + ")."});
  }
}

// Reports the violated invariants. A violation may be only a symptom of a context that is down, is stopped or has dead letters. Each
// reported problem lists these possible causes.
void add_invariants_health(health_report& to, services& shared) {
  const auto counted_invariants = shared.invariants.snapshot_sums(shared.time.wall(), shared.settings.invariants_pending, 1).invariants;
  for (std::size_t i = 0; i < counted_invariants.size(); ++i) {
    const auto& invariant = shared.system.invariants[i];
    const auto& sums = counted_invariants[i].sums;
    if (sums.violated + sums.groups_violated == 0) continue;
    auto& c = to.conditions.emplace_back(
        condition{invariant.compared_by.empty() ? condition_type::invariant_violated : condition_type::invariant_differs, invariant.name,
                  "The invariant requires: " + invariant.statement});
    if (!sums.oldest.empty()) c.since = sums.oldest.front().since;
    if (c.type == condition_type::invariant_differs) continue;
    c.waiting.invariants = {invariant.name};
    c.causes = {{condition_type::open_losses}};
    for (const auto& entry : invariant.entries) {
      const auto& recorder = *shared.system.recorder_of(*entry.event);
      std::ranges::move(outages_of(shared.system, recorder.index), std::back_inserter(c.causes));
      c.causes.push_back({condition_type::dead_letters, recorder.name});
    }
  }
}

void add_shards_health(health_report& to, const services& shared) {
  const auto shards = shared.settings.place.shards;
  for (shard_id shard = 0; shard < shards; ++shard) {
    if ((shared.open_circuits >> shard & 1U) == 0) continue;
    to.change<reports::asks_health>([&](auto& shown) { shown.open_circuits.push_back(shard); });
    const auto microservice = microservice_of(shared.system, {shard, shards});
    const auto name = microservice ? microservice_name(shared.system, *microservice) : std::string();
    to.conditions.push_back({condition_type::shard_unresponsive,
                             microservice ? name : describe_shard(shared.system, {shard, shards}),
                             "Requests that need this shard or microservice are rejected with 503.",
                             {{condition_type::microservice_down, name}, {condition_type::no_leader, name}}});
  }
  if (shared.partners && shared.partners->is_recovering()) {
    const auto awaited = shared.partners->awaited_names();
    to.set(reports::recovery_health{awaited});
    for (const auto& name : awaited) to.conditions.push_back({condition_type::recovering, {}, "The recovery is waiting for " + name + "."});
  }
  for (auto& problem : shared.unreadable.problems()) to.conditions.push_back({condition_type::unreadable_input, {}, std::move(problem)});
}

// Reports dead letters and open items (inconsistencies that an operator must settle). Read errors are ignored here, because the background
// scrub reports unreadable data.
void add_stored_health(health_report& to, const services& shared, dead_letter_counts& letters) try {
  const auto now = shared.store.read();
  if (storage::has_open_items(*now)) to.conditions.push_back({condition_type::open_losses});
  for (const auto& [of, count] : letters.update(*now, shared.types))
    to.conditions.push_back({.type = of.is_message ? condition_type::dead_letters : condition_type::requests_dead_lettered,
                             .subject = shared.system.contexts[of.context].name,
                             .waiting = {count.letters},
                             .since = count.oldest});
} catch (const std::exception&) {}

}  // namespace

// Reports the unfinished builds of views and indexes. A failed build is not listed as a problem here, because it is reported as an overdue
// background job.
void add_builds_health(health_report& to, const std::vector<storage::build_state>& builds) {
  for (const auto& b : builds) {
    to.change<reports::builds_health>([&](auto& shown) { shown.unfinished.push_back(report_of_build(b)); });
    const auto progress =
        b.total == 0 ? count_of(b.done, "key") + " examined."
                     : std::to_string(100 * b.done / b.total) + " % (" + std::to_string(b.done) + " of " + std::to_string(b.total) + ").";
    if (!b.failed)
      to.conditions.push_back({condition_type::building, "/" + b.name, capitalized(std::string(b.status())) + ": " + progress});
  }
}

health_report shard_health(services& shared, const guarded_clock& time, bool recovered, dead_letter_counts& letters) {
  health_report report{{{"recovery", json::object()},
                        {"outbox", {{"full", json::array()}, {"limit", shared.settings.outbox_max}}},
                        {"notifications", json::object()},
                        {"contexts", {{"details", json::object()}}}}};
  if (!recovered) report.conditions.push_back({condition_type::recovering});
  add_journal_health(report, shared.journal);
  add_storage_health(report, shared);
  add_clock_health(report, shared, time);
  for (const auto& c : shared.system.contexts) add_context_health(report, shared, c);
  add_services_health(report, shared);
  add_builds_health(report, readable_builds(shared.store));
  add_states_health(report, shared);
  add_constraints_health(report, shared);
  add_invariants_health(report, shared);
  add_shards_health(report, shared);
  add_stored_health(report, shared, letters);
  for (const auto& [job, causes, view] : background_jobs_report(shared))
    report.add_job(job, shared.time.wall(), causes, view.empty() ? waiting_work() : waiting_work{.views = {view}});
  return report;
}

}  // namespace crema::actors
