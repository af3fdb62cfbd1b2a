// Reports the background jobs of one shard. Where possible, a job's progress is read from the store and not from the job's actor, so that
// an actor that hangs cannot hide its lack of progress.
#include <algorithm>

#include "actors/background/job_names.hpp"
#include "actors/background/scheduler.hpp"
#include "actors/dispatch/inbox.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "storage/tables/projection.hpp"

namespace crema::actors {

using namespace std::chrono_literals;
using telemetry::background_job;

namespace {

constexpr milliseconds follower_age_max = 1min, schedule_delay_max = 1min, fan_out_page_age_max = 10min, scheduled_work_time_max = 1h;
constexpr milliseconds scrub_pause_max = between_scrubs + 10min;

milliseconds age_of(const services& shared, timestamp t) { return milliseconds(shared.time.wall().ms - t.ms); }

background_job noted(const services& shared, const std::string& name, milliseconds age_max) {
  return shared.jobs.report(name, shared.time.steady_ms(), age_max);
}

// Returns the age of the first record at or after this offset, or 0 if there is no such record.
milliseconds age_of_record(const services& shared, const storage::snapshot& now, std::uint64_t offset) {
  storage::journal_reader reader(now, offset);
  const auto r = reader.next();
  return r ? std::max(0ms, age_of(shared, storage::decode_head(r->sequence, r->body, shared.types).at)) : 0ms;
}

background_job with_work(const services& shared, const std::string& name, milliseconds age_max, milliseconds work_age) {
  return shared.jobs.report(name, shared.time.steady_ms(), age_max, work_age);
}

// Reports a job that follows the journal, such as a view. `position` is the first sequence that the job has not applied, or 0 if the job
// has not started. `error` is shown only while the job has work to do.
background_job follower(const services& shared, const std::string& name, std::uint64_t position, std::string error) try {
  const bool has_work = storage::journal_follower::lag(position, shared.journal.durable()) > 0;
  const auto work_age = has_work ? age_of_record(shared, *shared.store.read(), std::max<std::uint64_t>(position, 1)) : 0ms;
  auto d = with_work(shared, name, follower_age_max, work_age);
  d.last_error = has_work ? std::move(error) : std::string();
  return d;
} catch (const std::exception& e) { return {name, {}, -1ms, e.what()}; }

background_job local_view(const services& shared, const view_declaration& view) {
  const auto& context = shared.system.contexts[view.context];
  const auto& status = shared.contexts[context.index];
  auto error =
      status.running ? noted(shared, job_names::projector(context.name), {}).last_error : "The context '" + context.name + "' is stopped.";
  return follower(shared, job_names::view(view.resource.collection), status.committed_view_positions[view.index], std::move(error));
}

shard_job global_view(const services& shared, const view_declaration& view) {
  auto d = noted(shared, job_names::view(view.resource.collection), follower_age_max);
  if (!shared.contexts[view.context].running) d.last_error = "The context '" + shared.system.contexts[view.context].name + "' is stopped.";
  return {d, outages_of(shared.system, view.context), view.resource.collection};
}

// Adds the jobs of the builds and the views. The duration of a build depends on the amount of data, so only its next step has a deadline. A
// build that has failed is overdue immediately.
void add_views(std::vector<shard_job>& all, const services& shared) {
  const auto builds = readable_builds(shared.store);
  for (const auto& b : builds) {
    auto d = noted(shared, job_names::view(b.name), follower_age_max);
    d.age.reset();  // report no time of last success, because nothing can be read until the build is complete
    b.failed ? d.make_overdue() : d.last_error.clear();
    all.push_back({std::move(d)});
  }
  const auto in = shared.settings.place;
  const auto is_built = [&](const view_declaration& v) {
    return std::ranges::count(builds, v.resource.collection, &storage::build_state::name) == 0;
  };
  for (const auto& c : shared.system.contexts) {
    if (shared.locations.is_foreign(c) || !is_shown(shared, c)) continue;
    for (const auto* const view : storage::views_of(shared.system, c.index, in))
      if (is_built(*view)) all.push_back({local_view(shared, *view), outages_of(shared.system, c.index), view->resource.collection});
  }
  for (const auto& view : shared.system.views)
    if (storage::follows_all_shards(view, in) && is_built(view)) all.push_back(global_view(shared, view));
}

background_job schedule_job(const services& shared, const storage::snapshot& now, const schedule_declaration& schedule) {
  const auto result = noted(shared, job_names::schedule(schedule.name), milliseconds::max() / 2);
  const auto mark = storage::read_schedule_mark(now, schedule.name).value_or(storage::schedule_mark{shared.time.wall()}).at;
  background_job d{result.name, std::max(0ms, age_of(shared, mark)), {}, result.last_error};
  // The scheduler may skip due times without storing that it did. So the next due time is computed from the later of two times: the stored
  // last due time, and the scheduler's last check of the clock.
  const auto looked = noted(shared, job_names::scheduler, {}).age;
  const auto since = looked ? std::max(mark, timestamp{shared.time.wall().ms - looked->count()}) : mark;
  if (const auto next = next_due_time(schedule, shared.system, shared.settings, since))
    d.time_left = schedule_delay_max - age_of(shared, *next);
  if (result.is_overdue()) d.make_overdue();
  return d;
}

// Reports a context's fan-outs (commands to many aggregates). A fan-out stores a new message after each page of aggregates, so the age of
// its oldest message shows how long it has made no progress.
background_job fan_outs_job(const services& shared, const storage::snapshot& now, const context_declaration& context) {
  const auto queue_start = storage::queue_prefix({context.index, storage::fan_out_partition}, shared.types);
  const auto at = storage::open_queue(now, queue_start);
  const bool is_waiting = at->seek(queue_start) && at->key().starts_with(queue_start);
  const auto age = is_waiting ? age_of_record(shared, now, storage::parse_outbox_key(at->key(), shared.types).id.sequence) : 0ms;
  auto d = with_work(shared, job_names::fan_outs(context.name), fan_out_page_age_max, age);
  if (is_waiting && !shared.contexts[context.index].running) d.last_error = "The context '" + context.name + "' is stopped.";
  return d;
}

std::string error_of_a_call(const services& shared, const storage::snapshot& now, const context_declaration& caller) {
  constexpr std::size_t examined_max = 100;
  for (const auto& [ref, failure] : shared.failed.first(examined_max))
    if (const auto bytes = now.get(storage::table::outbox, storage::outbox_key(ref, shared.types)))
      if (decode_waiting(*bytes, shared.types).from.context == caller.index) return failure.last_error;
  return {};
}

// Reads one background job from the store. An exception is reported as that job's error, so that it does not hide the other jobs.
template <class Read>
std::optional<background_job> read_stored(const services& shared, const std::string& name, const Read& read) try {
  return read(*shared.store.read());
} catch (const std::exception& e) { return background_job{name, {}, -1ms, e.what()}; }

std::optional<background_job> work_of(const services& shared, const storage::snapshot& now, const schedule_declaration& schedule) {
  const auto& context = *shared.system.receiver_of(*schedule.command);
  const auto prefix = storage::collection_prefix(context.resource->id);
  const auto at = now.open(storage::table::state);
  const bool has_begun = at->seek(prefix) && at->key().starts_with(prefix);
  // This shard has no aggregate of the job's context, and no message for that context. Either the job has no work yet, or the job's
  // aggregate is in another shard.
  if (!has_begun && shared.contexts[context.index].outbox <= 0) return std::nullopt;
  work_progress progress;
  if (has_begun)
    progress = schedule.progress(storage::decode_row(*schedule.progress_state, storage::tail_number(at->key()), at->value()).row.data());
  auto& [until, due_at, error] = progress;
  background_job d{schedule.name, {}, {}, error.empty() ? error_of_a_call(shared, now, context) : error};
  if (until) d.age = std::max(0ms, age_of(shared, *until));
  // If the job has never succeeded, use the time of the node's start in place of the time of its last success.
  if (!until && !due_at) until = timestamp{shared.time.wall().ms + noted(shared, schedule.name, 0ms).time_left->count()};
  if (const auto next = until ? next_due_time(schedule, shared.system, shared.settings, *until) : std::nullopt) {
    const timestamp by_schedule{next->ms + scheduled_work_time_max.count()};
    due_at = std::min(due_at.value_or(by_schedule), by_schedule);
  }
  if (due_at) d.time_left = -age_of(shared, *due_at) - 1ms;
  return d;
}

bool is_used(const services& shared, const schedule_declaration& schedule) {
  return shared.system.receiver_of(*schedule.command)->is_used(shared.settings.system);
}

// Applies the rule that all background jobs share: a job names each shard that it is waiting for, and is overdue once it has waited for a
// minute.
void add_waits_for_shards(shard_job& of, const services& shared) {
  constexpr milliseconds wait_max = 1min;
  auto& d = of.job;
  for (const auto& [shard, waited] : shared.shards_awaited_by(d.name)) {
    if (const auto silence = describe_unresponsive_shard(shared, shard); !d.last_error.ends_with(silence))
      d.last_error.append(d.last_error.empty() ? "" : " ").append(silence);
    d.time_left = std::min(d.time_left.value_or(wait_max), wait_max - waited);
    if (const auto microservice = microservice_of(shared.system, {shard, shared.settings.place.shards}))
      std::ranges::move(outages_of(shared.system, shared.system.microservices[*microservice].front()), std::back_inserter(of.causes));
  }
}

}  // namespace

std::string describe_unresponsive_shard(const services& shared, shard_id silent) {
  return capitalized(describe_shard(shared.system, {silent, shared.settings.place.shards})) + " does not answer.";
}

std::vector<background_job> scheduled_work_report(const services& shared) {
  std::vector<background_job> all;
  for (const auto& s : shared.system.schedules)
    if (s.progress && is_used(shared, s))
      if (auto d = read_stored(shared, s.name, [&](const auto& now) { return work_of(shared, now, s); })) all.push_back(std::move(*d));
  return all;
}

std::vector<shard_job> background_jobs_report(services& shared) {
  const auto& system = shared.system;
  std::vector<shard_job> all;
  const auto add_stored = [&](const std::string& name, const auto& read, std::vector<condition_key> causes = {}) {
    all.push_back({*read_stored(shared, name, read), std::move(causes)});
  };
  for (auto& d : scheduled_work_report(shared)) all.push_back({std::move(d)});
  add_views(all, shared);
  if (!system.invariants.empty())
    all.push_back({follower(shared, job_names::invariants, shared.invariants.snapshot_sums({}, {}).position,
                            noted(shared, job_names::invariants, {}).last_error)});
  for (const auto& s : system.schedules)
    if (s.has_calendar && fires_in(system, s, shared.settings.place) && is_used(shared, s))
      add_stored(job_names::schedule(s.name), [&](const auto& now) { return schedule_job(shared, now, s); });
  for (const auto& c : system.contexts)
    if (std::ranges::count(system.fan_outs, c.index, &fan_out_declaration::receiver) > 0 && !shared.locations.is_foreign(c) &&
        is_shown(shared, c))
      add_stored(
          job_names::fan_outs(c.name), [&](const auto& now) { return fan_outs_job(shared, now, c); }, outages_of(system, c.index));
  add_stored(job_names::erasures, [&](const auto& now) { return erasures_job(now, shared.time.wall()); });
  if (shared.settings.scrub_bytes_per_s > 0)
    all.push_back({noted(shared, job_names::scrub, scrub_pause_max), {{condition_type::data_damaged}}});
  for (auto& d : all) add_waits_for_shards(d, shared);
  return all;
}

}  // namespace crema::actors
