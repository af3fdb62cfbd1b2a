// The report of the active actors. It is collected from the partition supervisors, which respond promptly even if a rule hangs, because
// they never run an author's code.
#include <algorithm>

#include "actors/entity/actor_survey.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

namespace {

std::int64_t age_ms(const services& shared, std::int64_t since_us) {
  return std::max<std::int64_t>(0, shared.time.steady_us() - since_us) / 1000;
}

reports::active_actor report_of_actor(const services& shared, const actor_survey::actor& a, const std::vector<process::stuck_step>& stuck,
                                      bool lists_messages) {
  using reports::active_actor;
  static_assert(std::size(active_actor::queued_message::kinds) == std::variant_size_v<delivery::any_kind>);
  const auto name = aggregate_name(shared.system.contexts[a.where.context].name, a.id);
  const bool is_stuck = std::ranges::any_of(stuck, [&](const auto& s) { return !s.is_abandoned && s.subject() == name; });
  active_actor shown{.aggregate = name,
                     .state = std::string(is_stuck && a.state == "running" ? "stuck" : a.state),
                     .partition = a.where.partition,
                     .mailbox = a.unfinished,
                     .restarts = a.restarts,
                     .oldest_age_ms = a.messages.empty() ? 0 : age_ms(shared, a.messages.front().sent_us)};
  if (has_several_shards(shared.system, shared.settings.place.shards)) shown.shard = shared.settings.place.shard;
  if (a.state == "running")
    shown.step = active_actor::running_step{std::string(a.messages.front().message), age_ms(shared, a.step_began_us)};
  if (!lists_messages) return shown;
  auto& messages = shown.messages.emplace();
  for (const auto& m : a.messages)
    messages.push_back({std::string(m.message), std::string(active_actor::queued_message::kinds[m.kind]), age_ms(shared, m.sent_us)});
  return shown;
}

reports::active_actors report_of(services& shared, const operations::list_actors& filter, std::vector<actor_survey::part> parts,
                                 const std::vector<process::stuck_step>& stuck) {
  reports::active_actors report;
  for (const auto& step : stuck) report.stuck.push_back(reports::stuck_step::of(step));
  std::vector<actor_survey::actor> worst;
  std::vector<std::int64_t> oldest_ms(shared.contexts.size());
  std::size_t active = 0;
  for (auto& p : parts) {
    std::ranges::move(p.worst, std::back_inserter(worst));
    oldest_ms[p.context] = std::max(oldest_ms[p.context], age_ms(shared, std::min(p.oldest_sent_us, shared.time.steady_us())));
    active += p.active;
  }
  actor_survey::keep_worst(worst);
  const auto locks = shared.transactions.held_locks();
  for (const auto& a : worst) {
    auto& shown = report.actors.emplace_back(report_of_actor(shared, a, stuck, filter.id != 0));
    const auto is_its = [&](const auto& h) { return h.subject.context == a.where.context && h.subject.id == a.id; };
    const auto lock = std::ranges::find_if(locks, is_its);
    if (lock == locks.end()) continue;
    if (shown.state == "queued") shown.state = "waiting";
    shown.locked_by = aggregate_name(shared.system.contexts[lock->by->coordinator.context].name, lock->by->coordinator.id);
  }
  report.more = active - worst.size();
  for (const auto& c : shared.system.contexts)
    if (c.resource && filter.context.value_or(c.index) == c.index && is_shown(shared, c))
      report.contexts.push_back({c.name, shared.contexts[c.index].mailbox.load(), oldest_ms[c.index]});
  return report;
}

}  // namespace

void survey_actors(services& shared, const void* owner, const operations::list_actors& filter,
                   operations::handler<operations::list_actors> done) {
  auto stuck = process::watchdog::stuck_steps(owner);
  std::erase_if(stuck, [&](const auto& s) {
    return filter.context && (s.context != shared.system.contexts[*filter.context].name || (filter.id != 0 && s.aggregate != filter.id));
  });
  const auto survey = std::make_shared<actor_survey>(filter.id, [&shared, filter, stuck, tell = std::move(done)](auto parts) {
    tell(report_of(shared, filter, std::move(parts), stuck));
  });
  for (const auto& c : shared.system.contexts)
    for (std::uint16_t p = 0; p < shared.settings.partitions && filter.context.value_or(c.index) == c.index; ++p)
      send_to(shared.directory.partition({c.index, p}).get(), survey);
}

}  // namespace crema::actors
