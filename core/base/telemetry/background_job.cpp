#include "core/base/telemetry/background_job.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/telemetry/log.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::telemetry {

using std::chrono::milliseconds;

void job_progress::succeed(const std::string& name, std::int64_t until_ms) {
  const lock_guard lock(mutex_);
  auto& e = entries_[name];
  e = {std::max(until_ms, e.until_ms.value_or(until_ms)), {}, false};
}

void job_progress::fail(const std::string& name, std::string error) {
  const lock_guard lock(mutex_);
  entries_[name].error = std::move(error);
}

void job_progress::give_up(const std::string& name, std::string error) {
  const lock_guard lock(mutex_);
  auto& e = entries_[name];
  e = {e.until_ms, std::move(error), true};
}

background_job job_progress::report(const std::string& name, std::int64_t now_ms, milliseconds age_max) const {
  return report(name, now_ms, age_max, milliseconds::max());
}

background_job job_progress::report(const std::string& name, std::int64_t now_ms, milliseconds age_max, milliseconds work_age) const {
  const lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  const auto e = found == entries_.end() ? entry{} : found->second;
  auto d = job_with_age(name, std::min(work_age, milliseconds(now_ms - e.until_ms.value_or(began_ms_))), age_max, e.error);
  // If the job has never succeeded, the line above has used the job's start time in place of its last success. That is right for the
  // deadline. But an age based on the start time would suggest that the job succeeded then, so correct the age.
  if (!e.until_ms) d.age = work_age == milliseconds::max() ? std::nullopt : std::optional(work_age);
  if (e.has_given_up) d.make_overdue();
  return d;
}

void job_monitor::update(const std::vector<background_job>& jobs) {
  auto before = std::exchange(series_, {});
  for (const auto& d : jobs) {
    auto& s = series_[d.name] = before[d.name];
    if (!s.deadline)
      s.deadline = metrics_->make_scoped_gauge("crema_background_job_deadline_seconds",
                                               "Seconds until a background job is overdue; negative if it is already overdue",
                                               {{"background_job", d.name}});
    s.deadline->set(d.time_left ? std::chrono::duration<double>(*d.time_left).count() : std::numeric_limits<double>::infinity());
    // A new backup job counts as overdue until its first backup exists. This initial state is expected, so it is not logged.
    const bool has_only_begun = !d.age && d.last_error.empty() && d.time_left == milliseconds(-1);
    if (d.is_overdue() && !has_only_begun && !std::exchange(s.was_logged, true))
      log(level::warn, "a background job is overdue", {{"background_job", d.name}, {"error", d.last_error}});
    if (!d.is_overdue() && std::exchange(s.was_logged, false))
      log(level::info, "a background job has caught up", {{"background_job", d.name}});
  }
}

}  // namespace crema::telemetry
