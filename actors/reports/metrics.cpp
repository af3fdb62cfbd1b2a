// The metrics that are sampled when Prometheus scrapes the node. Counters of events are created in the code where the events occur. The
// gauges are destroyed together with the sampler, so a node stops reporting them when it loses the leadership of the shard.
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "actors/execution/guarded_clock.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

std::function<void()> metrics_sampler(services& shared, const guarded_clock& time,
                                      std::function<std::vector<telemetry::background_job>()> jobs) {
  std::vector<std::function<void()>> samplers;
  const auto gauge = [&](const char* name, const char* help, std::function<double()> read, const telemetry::labels& of = {}) {
    samplers.emplace_back([metric = shared.metrics.make_scoped_gauge(name, help, of), read] { metric->set(read()); });
  };
  // Exposes a count that is maintained elsewhere as a counter.
  const auto counter = [&](const char* name, const char* help, std::function<double()> read, const telemetry::labels& of = {}) {
    samplers.emplace_back([metric = shared.metrics.make_counter(name, help, of), read, shown = 0.0]() mutable {
      const auto counted = read();
      metric.add(counted - std::exchange(shown, counted));
    });
  };
  const auto value_of = [](const auto& number) { return [&number] { return static_cast<double>(number.load()); }; };

  for (const auto& context : shared.system.contexts) {
    const auto& c = shared.contexts[context.index];
    const telemetry::labels of{{"context", context.name}};
    gauge("crema_context_active", "Aggregates in memory, by context", value_of(c.active), of);
    gauge("crema_mailbox_depth", "Messages in transit or queued, by context", value_of(c.mailbox), of);
    gauge(
        "crema_outbox_depth", "Durable messages not consumed yet, by receiving context", [&c] { return c.undelivered(); }, of);
    counter("crema_restarts_total", "Restarts since the start of the node, by context", value_of(c.restarts), of);
    counter("crema_dead_letters_total", "Dead letters since the start of the node, by context", value_of(c.dead_letters), of);
    if (context.resource) {
      gauge("crema_timers_pending", "Timers that have not fired yet, by context", value_of(c.timers), of);
      const auto differing = [&] { return shared.scrub.states.get()[context.index].total(); };
      gauge("crema_states_differing", "Stored states that their events no longer produce, as found by the scrub", differing, of);
    }
    if (context.service) {
      const auto is_misconfigured = [&] { return !missing_setting(shared, context).empty() || !c.service.unauthorized.get().empty(); };
      const auto age_s = [&] { return std::chrono::duration<double>(oldest_call_age(shared, context).value_or(milliseconds(0))).count(); };
      gauge("crema_service_paused", "1 if the calls to an external service are paused after a restore, otherwise 0",
            value_of(c.service.paused), of);
      gauge("crema_service_misconfigured",
            "1 if a setting of an external service is missing, or the service rejects the credentials, otherwise 0", is_misconfigured, of);
      const auto is_rejecting = [&c] { return !c.service.rejection_reason.get().empty(); };
      gauge("crema_service_rejecting", "1 if an external service has rejected several consecutive calls of one type, otherwise 0",
            is_rejecting, of);
      gauge("crema_call_oldest_age_seconds", "Age of the oldest call that has no result yet", age_s, of);
    } else {
      gauge("crema_notification_receivers_failing", "Recipients whose next notification has failed, counted once for each subject",
            value_of(c.failing_receivers), of);
      gauge("crema_notifications_waiting", "Notifications that are waiting for a retry, or are queued behind such a notification",
            value_of(c.waiting_for_receivers), of);
    }
    gauge("crema_bulkhead_state", "State of the circuit breaker: 0 closed, 1 open, 2 half open", value_of(c.bulkhead.state), of);
    gauge("crema_bulkhead_in_flight", "Slots of the bulkhead that are in use", value_of(c.bulkhead.in_flight), of);
    gauge("crema_bulkhead_queued", "Asks queued in the bulkhead", value_of(c.bulkhead.queued), of);
  }
  const auto in = shared.settings.place;
  for (const auto& context : shared.system.contexts) {
    const auto& c = shared.contexts[context.index];
    std::set<const context_declaration*> participants;
    for (const auto* const command : context.asks)
      if (const auto* const participant = shared.system.receiver_of(*command); in.shards > 1 && participants.insert(participant).second)
        counter("crema_cross_shard_asks_total", "Asks to a participant in another shard",
                value_of(c.asks_to_other_shards[participant->index]), {{"caller", context.name}, {"participant", participant->name}});
  }
  samplers.emplace_back(
      [jobs = std::move(jobs), monitor = std::make_shared<telemetry::job_monitor>(shared.metrics)] { monitor->update(jobs()); });
  gauge("crema_active_aggregates", "Aggregates in memory", value_of(shared.active));
  gauge("crema_journal_queue", "Steps waiting for the journal", [&shared] { return shared.journal.depth(); });
  gauge("crema_requests_in_flight", "Requests being handled", value_of(shared.requests.in_flight));
  gauge("crema_requests_queued", "Requests in the admission queue", value_of(shared.requests.queued));
  // Read once per scrape for all samplers, because it queries the file system.
  const auto usage = std::make_shared<storage::store_usage>();
  gauge("crema_store_memory_bytes", "Memory used by changes that are in the log but not yet in the data file",
        [usage] { return usage->memory_bytes; });
  counter("crema_scrubbed_bytes_total", "Stored bytes verified against their checksums", value_of(shared.scrub.bytes));
  counter("crema_scrub_rounds_total", "Completed scrubs of the store", value_of(shared.scrub.rounds));
  // This gauge outlives the sampler, because the damage stays on this node's disk when another node becomes the leader.
  const auto damaged = shared.metrics.make_gauge("crema_damaged_values", "Stored values that the last scrub found damaged");
  samplers.emplace_back([damaged, read = value_of(shared.scrub.damaged)] { damaged.set(read()); });
  counter("crema_clock_jumps_total", "System clock jumps that the node accepted", [&time] { return time.snapshot().jumps; });
  counter("crema_store_commits_waited_seconds_total", "Time that commits were throttled because flushes could not keep up",
          [usage] { return std::chrono::duration<double>(usage->commits_waited).count(); });
  std::vector<std::shared_ptr<const telemetry::gauge>> violated;  // by invariant
  for (const auto& b : shared.system.invariants)
    violated.push_back(shared.metrics.make_scoped_gauge(
        "crema_invariant_violations",
        "Aggregates for which the two sides of the invariant have differed for longer than invariants.pendingSeconds",
        {{"invariant", b.name}}));

  // Only the builds that exist when the shard starts get a progress gauge.
  std::vector<std::pair<storage::derived_ref, std::shared_ptr<const telemetry::gauge>>> progress;
  for (const auto& b : readable_builds(shared.store))
    if (b.phase != storage::build_phase::removing)
      progress.emplace_back(b.of, shared.metrics.make_scoped_gauge("crema_build_progress_ratio",
                                                                   "Build progress of a view or finder, from 0 to 1", {{"name", b.name}}));
  const auto unfinished = shared.metrics.make_scoped_gauge("crema_builds_unfinished", "Views and finders that are being built or removed");
  samplers.emplace_back([&shared, progress, unfinished] {
    const auto builds = readable_builds(shared.store);
    unfinished->set(static_cast<double>(builds.size()));
    for (const auto& [of, ratio] : progress) {
      const auto b = std::ranges::find(builds, of, &storage::build_state::of);
      ratio->set(b == builds.end() ? 1 : b->total == 0 ? 0 : static_cast<double>(b->done) / static_cast<double>(b->total));
    }
  });

  return [&shared, usage, samplers, violated] {
    try {
      *usage = shared.store.usage();
    } catch (const storage::storage_error&) {  // the health report shows what is wrong with the disk
    }
    for (const auto& sample : samplers) sample();
    const auto invariants = shared.invariants.snapshot_sums(shared.time.wall(), shared.settings.invariants_pending).invariants;
    for (std::size_t i = 0; i < violated.size(); ++i)
      violated[i]->set(static_cast<double>(invariants[i].sums.violated + invariants[i].sums.groups_violated));
  };
}

}  // namespace crema::actors
