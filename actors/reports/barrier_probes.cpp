// Answers the probes of a barrier for one shard. A barrier is a request that waits until all acknowledged changes have had their effects
// (core/queries/barrier.hpp).
#include <algorithm>

#include "actors/background/job_names.hpp"
#include "actors/dispatch/inbox.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/projection.hpp"

namespace crema::actors {

namespace {

// Adds a hash of the trace id to `to`. Returns false if the list is full. A hash collision is safe: the barrier then waits for both traces.
bool add_trace(const trace_context& trace, std::vector<std::uint64_t>& to, barrier_report& report) {
  if (to.size() == barrier_report::traces_max) return report.lists_all_traces = false;
  to.push_back(storage::checksum(storage::as_bytes(trace.trace_id), 0));
  return true;
}

void add_outbox(const services& shared, const storage::snapshot& now, barrier_report& report) {
  const auto at = now.open(storage::table::outbox);
  storage::outbox_queue blocked{UINT16_MAX, 0};
  for (bool there = at->seek({}); there; there = at->next()) {
    const auto ref = storage::parse_outbox_key(at->key(), shared.types);
    if (ref.is_open_record()) {
      const auto record = storage::read_record(now, ref.id.sequence, shared.types);
      report.pending.insert({"commit decision", shared.system.contexts[ref.where.context].name, "in transit"});
      if (!add_trace(record ? record->trace : trace_context(), report.waiting, report)) return;
      continue;
    }
    if (ref.where == blocked) continue;  // skip the rest of a blocked queue: a stopped context may have a million messages
    auto message = decode_waiting(at->value(), shared.types);
    message.ref = ref;
    const auto trace = message.trace;
    const auto effect = pending_effect_of(shared, now, std::move(message));
    report.pending.insert(effect);
    if (effect.is_blocked && shared.contexts[ref.where.context].stopped) blocked = ref.where;
    if (!effect.is_blocked && !add_trace(trace, report.waiting, report)) return;
  }
}

void add_sent_traces(const services& shared, const storage::snapshot& now, std::uint64_t since, barrier_report& report) {
  storage::journal_follower(shared.types, since).scan(now, [&](const storage::raw_record& raw) {
    const auto record = storage::decode_body(raw.sequence, raw.partition, raw.body, shared.types);
    const auto add = [&](const storage::stored_message& m) { return m.due_ms > 0 || add_trace(m.trace, report.sent, report); };
    return std::ranges::all_of(record.messages, add) && (!record.is_open() || add_trace(record.trace, report.sent, report));
  });
}

void add_due_timer(const services& shared, const storage::snapshot& now, barrier_report& report) {
  const auto first = now.open(storage::table::timers);
  if (!first->seek({})) return;
  const auto timer = decode_waiting(first->value(), shared.types);
  if (timer.due_ms > report.timers_due_by_ms) return;
  report.pending.insert({"timer", shared.system.contexts[timer.to.context].name, "due"});
  report.lists_all_traces = false;
}

}  // namespace

barrier_report probe_messages(const services& shared, const storage::snapshot& now, const barrier_probe& probe) {
  barrier_report report{.end = storage::next_sequence(now),
                        .timers_due_by_ms = probe.since == 0 ? shared.time.wall().ms : probe.timers_due_by_ms};
  add_due_timer(shared, now, report);
  add_outbox(shared, now, report);
  if (probe.since != 0) add_sent_traces(shared, now, probe.since, report);
  return report;
}

barrier_report probe_followers(services& shared, const storage::snapshot& now, const std::vector<std::uint64_t>& goal) {
  const auto in = shared.settings.place;
  barrier_report report;
  const auto builds = storage::unfinished_builds(now);
  for (const auto& b : builds) {
    if (b.phase == storage::build_phase::removing) continue;
    // The failure that is stored with the build may be obsolete, because the view's projection may have been corrected since. So the build
    // counts as blocked only if it has also failed under the shard's current leader.
    auto error = b.failed ? shared.jobs.report(job_names::view(b.name), shared.time.steady_ms(), {}).last_error : std::string();
    const bool is_blocked = !error.empty();
    report.pending.insert({"build", b.name, is_blocked ? "failed" : "in progress", std::move(error), is_blocked});
  }

  const auto add_view = [&](const view_declaration& view) {
    if (std::ranges::count(builds, view.resource.collection, &storage::build_state::name) > 0) return;
    const bool is_stopped = shared.contexts[view.context].stopped;
    report.pending.insert({"view", view.resource.collection, is_stopped ? "context stopped" : "behind", {}, is_stopped});
  };
  for (const auto& c : shared.system.contexts) {
    if (shared.locations.is_foreign(c) || !is_shown(shared, c)) continue;
    for (const auto* const view : storage::views_of(shared.system, c.index, in))
      if (storage::journal_follower::lag(shared.contexts[c.index].committed_view_positions[view->index], goal[in.shard]) > 0)
        add_view(*view);
  }
  for (const auto& view : shared.system.views)
    if (storage::follows_all_shards(view, in) &&
        !storage::journal_follower::has_reached(shared.global_views[view.index].get().positions, goal))
      add_view(view);

  if (!shared.system.invariants.empty() && !shared.invariants.has_counted(goal[in.shard]))
    report.pending.insert({"invariants", {}, "behind"});
  return report;
}

}  // namespace crema::actors
