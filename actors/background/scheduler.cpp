#include "actors/background/scheduler.hpp"

#include <algorithm>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <crema/calendar.hpp>
#include "actors/background/job_names.hpp"
#include "core/base/calendar/cron_calendar.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/messages/addressing.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::actors {

namespace {

constexpr std::int64_t missed_after_ms = 60'000;
// How often the scheduler reads the wall clock. The interval is short enough that a jump of the clock is noticed before a due time counts
// as missed.
constexpr std::int64_t clock_poll_interval_ms = 10'000;
constexpr std::int64_t mark_ahead_max_ms = 24L * 3600 * 1000;

struct marks_on_disk {};
struct check_clock {};

std::string schedule_setting(const system_declaration& system, const runtime_settings& settings, const std::string& name) {
  if (const auto set = settings.system.find(name); set != settings.system.end()) return std::get<std::string>(set->second);
  return std::get<std::string>(std::ranges::find(system.settings, name, &setting_declaration::name)->default_value);
}

// A schedule, together with the cron expression and the time zone that the settings give it.
struct timetable {
  timetable(const schedule_declaration& schedule, const system_declaration& system, const runtime_settings& settings)
      : declared(&schedule), zone(settings.time_zone) {
    if (!schedule.has_calendar) return;
    cron = schedule_setting(system, settings, schedule.cron_setting());
    if (auto own = schedule_setting(system, settings, schedule.time_zone_setting()); !own.empty()) zone = std::move(own);
    if (!cron.empty()) calendar.emplace(cron, zone);
  }

  const schedule_declaration* declared;
  std::string cron, zone;
  std::optional<cron_calendar> calendar;
};

// Whether `mark`, the last due time that a schedule has processed, is so far in the future that a wrong clock must have written it. Waiting
// for that time could stop the schedule for years.
bool is_too_far_ahead(timestamp mark, timestamp now) { return mark.ms - now.ms > mark_ahead_max_ms; }

class schedule_service : public base_actor {
 public:
  schedule_service(caf::actor_config& cfg, const scheduler_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    shared_.journal.after_durable(this, marks_on_disk{});  // the wait also covers the last writes of the previous scheduler
    return handle(
        [this](marks_on_disk) {
          load();
          fire_due();
        },
        [this](check_clock) { fire_due(); });
  }

  const char* name() const override { return "crema.schedules"; }

 private:
  struct running {
    timetable times;
    timestamp mark;
    timestamp checked_until;  // due times up to this time do not fire, unless the clock goes back
  };

  void load() {
    const auto stored = shared_.store.read();
    const auto now = shared_.time.wall();
    restored_ = storage::read_restore_mark(*stored).value_or(storage::restore_mark{});
    for (const auto& declared : shared_.system.schedules) {
      if (!fires_in(shared_.system, declared, shared_.settings.place)) continue;
      timetable times(declared, shared_.system, shared_.settings);
      if (stored->get(storage::table::meta, storage::due_after_restore_key(declared))) after_restore_.push_back(times);
      const auto mark = storage::read_schedule_mark(*stored, declared.name).value_or(storage::schedule_mark{now}).at;
      if (!times.calendar) continue;
      all_.push_back({std::move(times), mark, mark});
      if (shared_.dispatcher.uses_seeds()) secrets_[declared.name] = secret_of(declared, *stored);
    }
  }

  // A new secret is stored at once, and not with the first command, so that a backup from before that command has it.
  std::string secret_of(const schedule_declaration& declared, const storage::snapshot& stored) const {
    const auto key = storage::schedule_secret_key(declared.name);
    if (const auto secret = stored.get(storage::table::meta, key)) return std::string(*secret);
    auto secret = shared_.settings.random_token();
    append_request request;
    request.derived.meta.emplace_back(key, secret);
    shared_.journal.append(std::move(request));
    return secret;
  }

  // A due time fires again if a restore has lost it, and must then have the same seed. The command after a restore is always new.
  storage::step_seed seed_of(const schedule_declaration& declared, const due_time& due) const {
    const auto secret = secrets_.find(declared.name);
    if (due.is_after_restore || secret == secrets_.end()) return shared_.dispatcher.new_seed(due.at);
    return storage::step_seed::of(secret->second + std::to_string(due.at.ms), due.at);
  }

  void fire_due() {
    const auto now = shared_.time.wall();
    fire_after_restore(now);
    auto wait_ms = after_restore_.empty() ? clock_poll_interval_ms : std::min(clock_poll_interval_ms, restored_.at.ms - now.ms);
    for (auto& s : all_) {
      s.checked_until = std::min(s.checked_until, now);
      const auto from = is_too_far_ahead(s.mark, now) ? s.checked_until : std::max(s.mark, s.checked_until);
      for (const auto at : due_between(s.times, from, now)) {
        send(s.times, {at, {}, s.mark < at ? s.mark : from});
        s.mark = at;
      }
      s.checked_until = now;
      if (const auto next = s.times.calendar->next_after(now.ms)) wait_ms = std::min(wait_ms, *next - now.ms);
    }
    shared_.jobs.succeed(job_names::scheduler, shared_.time.steady_ms());
    if (!all_.empty() || !after_restore_.empty()) send_after(this, milliseconds(wait_ms), check_clock{});
  }

  // Fires the schedules that run once after a restore, such as a reconciliation with an external service. A restore pauses the calls to
  // such a service, and only a reconciliation that began after the restore ends the pause. The schedules therefore fire only once the clock
  // has reached the time of the restore.
  void fire_after_restore(timestamp now) {
    if (now < restored_.at && !is_too_far_ahead(restored_.at, now)) return;
    for (const auto& times : std::exchange(after_restore_, {})) send(times, {std::max(now, restored_.at), {}, restored_.reaches, true});
  }

  // Returns the due times after `from` and up to `now`, oldest first. Missed due times beyond the schedule's catch-up limit are left out.
  static std::vector<timestamp> due_between(const timetable& times, timestamp from, timestamp now) {
    std::vector<timestamp> all;
    std::uint32_t missed = 0;
    for (auto at = times.calendar->last_until(now.ms); at && *at > from.ms; at = times.calendar->last_until(*at - 1)) {
      if (now.ms - *at > missed_after_ms && ++missed > times.declared->catches_up) {
        telemetry::log(telemetry::level::warn, "a schedule missed more due times than it is declared to catch up on, and skips the oldest",
                       {{"schedule", times.declared->name}, {"after", to_iso_text(from)}, {"until", to_iso_text({*at})}});
        break;
      }
      all.push_back({*at});
    }
    std::ranges::reverse(all);
    return all;
  }

  // Creates the command for one due time. If the schedule's function throws, the due time is skipped, because a retry would throw again.
  value command_for(const timetable& times, due_time due) const try {
    due.local = to_local(due.at, times.zone);
    due.settings = &shared_.settings.system;
    const auto& declared = *times.declared;
    auto made = process::run_step({declared.command->name, declared.name, 0, static_cast<std::uint64_t>(due.at.ms)},
                                  [&, &receiver = *shared_.system.receiver_of(*declared.command)] {
                                    auto command = declared.make(due);
                                    if (command) address_key(receiver, command);
                                    return command;
                                  });
    shared_.jobs.succeed(job_names::schedule(declared.name), shared_.time.steady_ms());
    return made;
  } catch (const std::exception& e) {
    shared_.jobs.give_up(job_names::schedule(times.declared->name), e.what());
    telemetry::log(telemetry::level::error, "a schedule could not create its command, and skips this due time",
                   {{"schedule", times.declared->name}, {"due", to_iso_text(due.at)}, {"error", e.what()}});
    return {};
  }

  void send(const timetable& times, const due_time& due) {
    const auto& declared = *times.declared;
    append_request request;
    if (auto command = command_for(times, due)) request.record = record_of(declared, std::move(command), seed_of(declared, due));
    if (due.is_after_restore)
      request.derived.meta.emplace_back(storage::due_after_restore_key(declared), "");
    else if (request.record)
      request.record->scheduled = storage::scheduled_time{declared.name, due.at};
    else
      request.derived.meta.emplace_back(storage::schedule_key(declared.name), storage::schedule_mark{due.at}.encode());
    const auto written = shared_.journal.append(std::move(request));
    if (!written || written->messages.empty()) return;
    telemetry::log(telemetry::level::info, "a schedule is due, and has sent its command",
                   {{"schedule", declared.name}, {"due", to_iso_text(due.at)}});
    shared_.dispatcher.dispatch(written->messages.front());
  }

  std::shared_ptr<storage::journal_record> record_of(const schedule_declaration& declared, value command,
                                                     const storage::step_seed& seed) const {
    const auto& receiver = *shared_.system.receiver_of(command.type());
    auto r = shared_.records.new_record({receiver.index, 0, {}});
    auto& m = r->messages.emplace_back();
    m.from = r->subject;
    m.to = {receiver.index, declared.to, receiver.key_of ? receiver.key_of(command) : std::string()};
    const bool is_new = declared.to == 0 && !receiver.key_of;
    if (is_new) m.to.id = shared_.contexts[receiver.index].allocate_id(receiver, shared_.settings);
    m.ref.where = shared_.locations.queue_to(m.to, shared_.locations.shard_of(m.to, command, is_new));
    m.correlation = r->correlation = m.to;  // storing the id in the record keeps a newly allocated id from being allocated again
    const std::uint64_t trace_id[] = {shared_.random.next(), shared_.random.next()};
    std::memcpy(r->trace.trace_id.data(), trace_id, sizeof trace_id);
    r->trace.span_id = new_span_id(shared_.random);
    m.trace = r->trace;
    m.principal = r->principal = principal(principal_kind::timer, declared.name);
    m.payload = std::move(command);
    m.seed = seed;
    return r;
  }

  const scheduler_dependencies shared_;
  std::vector<running> all_;
  std::map<std::string, std::string> secrets_;  // by schedule; empty if messages get no seeds
  storage::restore_mark restored_;
  std::vector<timetable> after_restore_;  // schedules that are due after a restore, and have not fired yet
};

}  // namespace

caf::actor spawn_scheduler(base_actor& parent, const scheduler_dependencies& shared) {
  return parent.spawn<schedule_service, caf::monitored>(shared);
}

std::optional<timestamp> next_due_time(const schedule_declaration& schedule, const system_declaration& system,
                                       const runtime_settings& settings, timestamp after) {
  const timetable times(schedule, system, settings);
  const auto next = times.calendar ? times.calendar->next_after(after.ms) : std::nullopt;
  return next ? std::optional(timestamp{*next}) : std::nullopt;
}

std::vector<reports::schedule> schedules_report(const system_declaration& system, const runtime_settings& settings,
                                                const storage::snapshot& stored, timestamp now) {
  std::vector<reports::schedule> all;
  for (const auto& declared : system.schedules) {
    if (!declared.has_calendar || !fires_in(system, declared, settings.place) ||
        !system.receiver_of(*declared.command)->is_used(settings.system))
      continue;
    const timetable times(declared, system, settings);
    const auto mark = storage::read_schedule_mark(stored, declared.name).value_or(storage::schedule_mark{now});
    auto& shown = all.emplace_back(reports::schedule{declared.name, times.cron, times.zone});
    if (mark.was_sent) shown.last_due = to_iso_text(mark.at);
    const auto from = is_too_far_ahead(mark.at, now) ? now : std::max(mark.at, now);
    if (const auto next = times.calendar ? times.calendar->next_after(from.ms) : std::nullopt) shown.next_due = to_iso_text({*next});
  }
  return all;
}

}  // namespace crema::actors
