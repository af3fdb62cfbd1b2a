#include "core/base/telemetry/duty.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/telemetry/log.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::telemetry {

using std::chrono::milliseconds;

void duty_progress::succeed(const std::string& name, std::int64_t until_ms) {
  const lock_guard lock(mutex_);
  auto& e = entries_[name];
  e = {std::max(until_ms, e.until_ms.value_or(until_ms)), {}, false};
}

void duty_progress::fail(const std::string& name, std::string error) {
  const lock_guard lock(mutex_);
  entries_[name].error = std::move(error);
}

void duty_progress::give_up(const std::string& name, std::string error) {
  const lock_guard lock(mutex_);
  auto& e = entries_[name];
  e = {e.until_ms, std::move(error), true};
}

duty duty_progress::report(const std::string& name, std::int64_t now_ms, milliseconds age_max) const {
  return report(name, now_ms, age_max, milliseconds::max());
}

duty duty_progress::report(const std::string& name, std::int64_t now_ms, milliseconds age_max, milliseconds work_age) const {
  const lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  const auto e = found == entries_.end() ? entry{} : found->second;
  auto d = duty_with_age(name, std::min(work_age, milliseconds(now_ms - e.until_ms.value_or(began_ms_))), age_max, e.error);
  // The start only postpones the deadline. It is no success.
  if (!e.until_ms) d.age = work_age == milliseconds::max() ? std::nullopt : std::optional(work_age);
  if (e.has_given_up) d.make_overdue();
  return d;
}

void duty_monitor::update(const std::vector<duty>& duties) {
  auto before = std::exchange(series_, {});
  for (const auto& d : duties) {
    auto& s = series_[d.name] = before[d.name];
    if (!s.deadline)
      s.deadline = metrics_->make_scoped_gauge("crema_duty_deadline_seconds", "Time until a background duty is overdue; negative: it is",
                                               {{"duty", d.name}});
    s.deadline->set(d.time_left ? std::chrono::duration<double>(*d.time_left).count() : std::numeric_limits<double>::infinity());
    // A backup is marked as overdue until its first copy exists. That is no event, unlike a deadline that has passed.
    const bool has_only_begun = !d.age && d.last_error.empty() && d.time_left == milliseconds(-1);
    if (d.is_overdue() && !has_only_begun && !std::exchange(s.was_logged, true))
      log(level::warn, "a background duty is overdue", {{"duty", d.name}, {"error", d.last_error}});
    if (!d.is_overdue() && std::exchange(s.was_logged, false)) log(level::info, "a background duty has caught up", {{"duty", d.name}});
  }
}

}  // namespace crema::telemetry
