// A duty is work that runs in the background. Each reports the same three things, and one rule judges them: a duty is overdue if it has
// had work for too long without progress. Until its first progress, that time counts from its start. An overdue duty is not healthy.
// docs/operations.md lists the duties.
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

/// Its times are relative to the moment of the report, so a jump of the wall clock does not make it overdue.
struct duty {
  std::string name;                                      ///< "backup", "views/mypages"
  std::optional<std::chrono::milliseconds> age{};        ///< of the moment up to which it has succeeded; nullopt: none is known
  std::optional<std::chrono::milliseconds> time_left{};  ///< until it must have succeeded again; nullopt: it has no deadline
  std::string last_error{};                              ///< in the other side's words; empty once it has succeeded again

  bool is_overdue() const noexcept { return time_left && time_left->count() < 0; }
  /// For a failure that waiting is not expected to mend.
  void make_overdue() noexcept {
    if (!is_overdue()) time_left = std::chrono::milliseconds(-1);
  }
};

/// A duty that may be up to `age_max` behind.
inline duty duty_with_age(std::string name, std::chrono::milliseconds age, std::chrono::milliseconds age_max, std::string last_error = {}) {
  return {std::move(name), age, age_max - age, std::move(last_error)};
}

/// Where duties note their results, by name. Times are those of one steady clock. Thread-safe.
class duty_progress {
 public:
  explicit duty_progress(std::int64_t began_ms) : began_ms_(began_ms) {}

  /// It has made progress up to this moment. Clears its error.
  void succeed(const std::string& name, std::int64_t until_ms);
  /// An attempt has failed, and will be repeated.
  void fail(const std::string& name, std::string error);
  /// It is overdue until it succeeds.
  void give_up(const std::string& name, std::string error);
  /// For a duty that always has work. It is due `age_max` after its last success, or after the start if it has had none.
  duty report(const std::string& name, std::int64_t now_ms, std::chrono::milliseconds age_max) const;
  /// For a duty that may be idle: it is also not due until its oldest unfinished work is `age_max` old. `work_age` is 0 without work.
  /// Take `work_age` from the queue of work and not from the worker, so that a worker that never starts cannot hide it.
  duty report(const std::string& name, std::int64_t now_ms, std::chrono::milliseconds age_max, std::chrono::milliseconds work_age) const;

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

/// Keeps the metric crema_duty_deadline_seconds, and logs when a duty begins or ceases to be overdue. One thread at a time.
class duty_monitor {
 public:
  explicit duty_monitor(metrics& in) : metrics_(&in) {}

  /// The series of duties that are not among these end.
  void update(const std::vector<duty>& duties);

 private:
  struct series {
    std::shared_ptr<const gauge> deadline;
    bool was_logged = false;
  };

  metrics* metrics_;
  std::map<std::string, series> series_;
};

}  // namespace crema::telemetry
