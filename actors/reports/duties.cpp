// The background duties of one shard. Where the store shows how far a duty has come, it is read from there, so an actor that hangs cannot
// hide it.
#include <algorithm>

#include "actors/background/duty_names.hpp"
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
using telemetry::duty;

namespace {

constexpr milliseconds follower_age_max = 1min, schedule_delay_max = 1min, sweep_page_age_max = 10min, scheduled_work_time_max = 1h;
constexpr milliseconds scrub_pause_max = between_scrubs + 10min;

milliseconds age_of(const services& shared, timestamp t) { return milliseconds(shared.time.wall().ms - t.ms); }

duty noted(const services& shared, const std::string& name, milliseconds age_max) {
  return shared.duties.report(name, shared.time.steady_ms(), age_max);
}

// Of the first record from this offset on; 0 if there is none.
milliseconds age_of_record(const services& shared, const storage::snapshot& now, std::uint64_t offset) {
  storage::journal_reader reader(now, offset);
  const auto r = reader.next();
  return r ? std::max(0ms, age_of(shared, storage::decode_head(r->sequence, r->body, shared.types).at)) : 0ms;
}

duty with_work(const services& shared, const std::string& name, milliseconds age_max, milliseconds work_age) {
  return shared.duties.report(name, shared.time.steady_ms(), age_max, work_age);
}

// `position`: its first record that is not applied; 0 if it has not begun. `error` is shown only while it has work.
duty follower(const services& shared, const std::string& name, std::uint64_t position, std::string error) try {
  const bool has_work = storage::journal_follower::lag(position, shared.journal.durable()) > 0;
  const auto work_age = has_work ? age_of_record(shared, *shared.store.read(), std::max<std::uint64_t>(position, 1)) : 0ms;
  auto d = with_work(shared, name, follower_age_max, work_age);
  d.last_error = has_work ? std::move(error) : std::string();
  return d;
} catch (const std::exception& e) { return {name, {}, -1ms, e.what()}; }

duty local_view(const services& shared, const view_declaration& view) {
  const auto& context = shared.system.contexts[view.context];
  const auto& status = shared.contexts[context.index];
  auto error =
      status.running ? noted(shared, duty_names::projector(context.name), {}).last_error : "The context '" + context.name + "' is stopped.";
  return follower(shared, duty_names::view(view.resource.collection), status.committed_view_positions[view.index], std::move(error));
}

shard_duty global_view(const services& shared, const view_declaration& view) {
  auto d = noted(shared, duty_names::view(view.resource.collection), follower_age_max);
  if (!shared.contexts[view.context].running) d.last_error = "The context '" + shared.system.contexts[view.context].name + "' is stopped.";
  return {d, outages_of(shared.system, view.context), view.resource.collection};
}

// A build takes as long as the data is large, so only its next step has a deadline. One that has failed is overdue at once.
void add_views(std::vector<shard_duty>& all, const services& shared) {
  const auto builds = readable_builds(shared.store);
  for (const auto& b : builds) {
    auto d = noted(shared, duty_names::view(b.name), follower_age_max);
    d.age.reset();  // nothing of it can be read yet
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

duty schedule_duty(const services& shared, const storage::snapshot& now, const schedule_declaration& schedule) {
  const auto result = noted(shared, duty_names::schedule(schedule.name), milliseconds::max() / 2);
  const auto mark = storage::read_schedule_mark(now, schedule.name).value_or(storage::schedule_mark{shared.time.wall()}).at;
  duty d{result.name, std::max(0ms, age_of(shared, mark)), {}, result.last_error};
  // Due times may be skipped without a mark, so a scheduler that runs is due again from now.
  const auto looked = noted(shared, duty_names::scheduler, {}).age;
  const auto since = looked ? std::max(mark, timestamp{shared.time.wall().ms - looked->count()}) : mark;
  if (const auto next = next_due_time(schedule, shared.system, shared.settings, since))
    d.time_left = schedule_delay_max - age_of(shared, *next);
  if (result.is_overdue()) d.make_overdue();
  return d;
}

// Each page is a new message, so the age of the oldest one is the time without progress.
duty sweeps_duty(const services& shared, const storage::snapshot& now, const context_declaration& context) {
  const auto lane = storage::lane_prefix({context.index, storage::sweep_partition}, shared.types);
  const auto at = storage::open_lane(now, lane);
  const bool is_waiting = at->seek(lane) && at->key().starts_with(lane);
  const auto age = is_waiting ? age_of_record(shared, now, storage::parse_outbox_key(at->key(), shared.types).id.sequence) : 0ms;
  auto d = with_work(shared, duty_names::sweeps(context.name), sweep_page_age_max, age);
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

// Reading one duty must not hide the others.
template <class Read>
std::optional<duty> read_stored(const services& shared, const std::string& name, const Read& read) try {
  return read(*shared.store.read());
} catch (const std::exception& e) { return duty{name, {}, -1ms, e.what()}; }

std::optional<duty> work_of(const services& shared, const storage::snapshot& now, const schedule_declaration& schedule) {
  const auto& context = *shared.system.receiver_of(*schedule.command);
  const auto prefix = storage::collection_prefix(context.resource->id);
  const auto at = now.open(storage::table::state);
  const bool has_begun = at->seek(prefix) && at->key().starts_with(prefix);
  if (!has_begun && shared.contexts[context.index].outbox <= 0) return std::nullopt;  // it has no work yet, or another shard has it
  work_progress progress;
  if (has_begun)
    progress = schedule.progress(storage::decode_row(*schedule.progress_state, storage::tail_number(at->key()), at->value()).row.data());
  auto& [until, due_at, error] = progress;
  duty d{schedule.name, {}, {}, error.empty() ? error_of_a_call(shared, now, context) : error};
  if (until) d.age = std::max(0ms, age_of(shared, *until));
  if (!until && !due_at) until = timestamp{shared.time.wall().ms + noted(shared, schedule.name, 0ms).time_left->count()};  // the start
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

// The same for every duty: it names the shards that it waits for, and is overdue once it has waited for a minute.
void add_waits_for_shards(shard_duty& of, const services& shared) {
  constexpr milliseconds wait_max = 1min;
  auto& d = of.duty;
  for (const auto& [shard, waited] : shared.shards_awaited_by(d.name)) {
    if (const auto silence = describe_silence(shared, shard); !d.last_error.ends_with(silence))
      d.last_error.append(d.last_error.empty() ? "" : " ").append(silence);
    d.time_left = std::min(d.time_left.value_or(wait_max), wait_max - waited);
    if (const auto microservice = microservice_of(shared.system, {shard, shared.settings.place.shards}))
      std::ranges::move(outages_of(shared.system, shared.system.microservices[*microservice].front()), std::back_inserter(of.causes));
  }
}

}  // namespace

std::string describe_silence(const services& shared, shard_id silent) {
  return capitalized(describe_shard(shared.system, {silent, shared.settings.place.shards})) + " does not answer.";
}

std::vector<duty> scheduled_work_report(const services& shared) {
  std::vector<duty> all;
  for (const auto& s : shared.system.schedules)
    if (s.progress && is_used(shared, s))
      if (auto d = read_stored(shared, s.name, [&](const auto& now) { return work_of(shared, now, s); })) all.push_back(std::move(*d));
  return all;
}

std::vector<shard_duty> duties_report(services& shared) {
  const auto& system = shared.system;
  std::vector<shard_duty> all;
  const auto add_stored = [&](const std::string& name, const auto& read, std::vector<condition_key> causes = {}) {
    all.push_back({*read_stored(shared, name, read), std::move(causes)});
  };
  for (auto& d : scheduled_work_report(shared)) all.push_back({std::move(d)});
  add_views(all, shared);
  if (!system.books.empty())
    all.push_back(
        {follower(shared, duty_names::books, shared.books.look({}, {}).position, noted(shared, duty_names::books, {}).last_error)});
  for (const auto& s : system.schedules)
    if (s.has_calendar && fires_in(system, s, shared.settings.place) && is_used(shared, s))
      add_stored(duty_names::schedule(s.name), [&](const auto& now) { return schedule_duty(shared, now, s); });
  for (const auto& c : system.contexts)
    if (std::ranges::count(system.sweeps, c.index, &sweep_declaration::receiver) > 0 && !shared.locations.is_foreign(c) &&
        is_shown(shared, c))
      add_stored(
          duty_names::sweeps(c.name), [&](const auto& now) { return sweeps_duty(shared, now, c); }, outages_of(system, c.index));
  add_stored(duty_names::erasures, [&](const auto& now) { return erasures_duty(now, shared.time.wall()); });
  if (shared.settings.scrub_bytes_per_s > 0)
    all.push_back({noted(shared, duty_names::scrub, scrub_pause_max), {{condition_type::data_damaged}}});
  for (auto& d : all) add_waits_for_shards(d, shared);
  return all;
}

}  // namespace crema::actors
