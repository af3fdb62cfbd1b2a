// The status of background jobs, such as backups and view updates. Every job reports the same three facts: its age, its deadline and its
// last error. A job is overdue if it has had work for too long without making progress. Before the job's first progress, that time counts
// from the job's start. The health report shows an overdue job as unhealthy. docs/reference/conditions.md lists the background jobs.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"

namespace crema::telemetry {

class gauge;
class metrics;

/// The status of one background job. Its times are relative to the moment of the report, so a jump of the wall clock does not make the job
/// overdue.
struct background_job {
  std::string name;  ///< such as "backup" or "views/mypages"
  /// How far the job is behind. For example, the age is 5 s if the job has done all work that existed 5 s ago. nullopt if unknown.
  std::optional<std::chrono::milliseconds> age{};
  /// The time until the job must succeed again. Negative if the job is overdue, and nullopt if it has no deadline.
  std::optional<std::chrono::milliseconds> time_left{};
  /// The last error, as the failing service has reported it. Empty after the next success.
  std::string last_error{};

  bool is_overdue() const noexcept { return time_left && time_left->count() < 0; }
  /// Marks the job as overdue now. Use it for a failure that retries are not expected to repair.
  void make_overdue() noexcept {
    if (!is_overdue()) time_left = std::chrono::milliseconds(-1);
  }
};

/// The status of a job that is `age` behind, and is overdue if it is more than `age_max` behind.
inline background_job job_with_age(std::string name, std::chrono::milliseconds age, std::chrono::milliseconds age_max,
                                   std::string last_error = {}) {
  return {std::move(name), age, age_max - age, std::move(last_error)};
}

/// Records the successes and failures of background jobs, by name. All times must come from the same steady clock. Thread-safe.
class job_progress {
 public:
  explicit job_progress(std::int64_t began_ms) : began_ms_(began_ms) {}

  /// Records that the job has done its work up to the time `until_ms`, and clears the job's error.
  void succeed(const std::string& name, std::int64_t until_ms);
  /// Records that an attempt has failed, and will be retried.
  void fail(const std::string& name, std::string error);
  /// Records a failure, and makes the job overdue until its next success.
  void give_up(const std::string& name, std::string error);
  /// The status of a job that always has work. Its deadline is `age_max` after its last success, or after the start if it has not succeeded
  /// yet.
  background_job report(const std::string& name, std::int64_t now_ms, std::chrono::milliseconds age_max) const;
  /// The status of a job that may be idle. The job is overdue if both its last success and its oldest unfinished work are older than
  /// `age_max`. `work_age` is the age of the oldest unfinished work, or 0 if there is none. Take `work_age` from the queue and not from the
  /// worker, so that the job also becomes overdue if the worker never starts.
  background_job report(const std::string& name, std::int64_t now_ms, std::chrono::milliseconds age_max,
                        std::chrono::milliseconds work_age) const;

 private:
  struct entry {
    std::optional<std::int64_t> until_ms;
    std::string error;
    bool has_given_up = false;
  };

  const std::int64_t began_ms_;
  mutable mutex mutex_;
  std::map<std::string, entry> entries_ GUARDED_BY(mutex_);
};

/// Updates the metric crema_background_job_deadline_seconds, and logs when a job becomes overdue or catches up. Not thread-safe.
class job_monitor {
 public:
  explicit job_monitor(metrics& in) : metrics_(&in) {}

  /// Updates the metric series of each job in `jobs`, and removes the series of all other jobs.
  void update(const std::vector<background_job>& jobs);

 private:
  struct series {
    std::shared_ptr<const gauge> deadline;
    bool was_logged = false;
  };

  metrics* metrics_;
  std::map<std::string, series> series_;
};

}  // namespace crema::telemetry
