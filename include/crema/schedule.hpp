// A schedule sends a command at the times of a cron expression, once in the whole cluster. See docs/reference/timers.md.
//
//   s.schedule<reconcile>("reconciliation", "30 4 * * *", [](const due_time& due) { return reconcile{due.at}; }).also_after_restore();
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <crema/decider.hpp>
#include <crema/record.hpp>
#include <crema/time.hpp>

namespace crema {

/// The input from which a schedule builds its command.
struct due_time {
  /// The time at which the command was due, which may be long before it is sent. If the schedule fires because the data was restored, it is
  /// the current time.
  timestamp at;
  timestamp local;  ///< `at`, shifted to the schedule's time zone; pass it to day_of() to get the local date
  /// The start of the period that this run covers: the previous due time that was not skipped or, for the first run, the time at which the
  /// schedule began. If the schedule fires because the data was restored, it is the time to which the data was restored.
  timestamp since;
  bool is_after_restore = false;
  const system_settings* settings = nullptr;
};

/// The progress of the work that a schedule starts. The health endpoint uses it to report overdue work; see
/// schedule_builder::progress_from.
struct work_progress {
  /// The time up to which the scheduled work has succeeded. The work becomes overdue one hour after the schedule's first due time that
  /// follows `succeeded_until`.
  std::optional<timestamp> succeeded_until{};
  std::optional<timestamp> due_at{};  ///< an optional deadline that makes the work overdue earlier
  /// The error that the health endpoint shows for the work. If this is empty, the endpoint shows the error of an external call that is
  /// being retried.
  std::string last_error{};
};

struct schedule_declaration {
  /// Unique in the system. The name is stored, so a renamed schedule is treated as a new schedule.
  std::string name;
  const record_type* command = nullptr;
  std::function<value(const due_time&)> make{};  ///< if it returns an empty value, nothing is sent
  bool has_calendar = true;                      ///< if false, the schedule has no cron settings, and fires only after a restore
  bool fires_after_restore = false;
  std::uint32_t catches_up = 1;  ///< the maximum number of missed due times for which a command is sent
  /// The id of the receiver. If it is 0, the command finds its receiver by key, or creates a new aggregate.
  std::uint64_t to = 0;
  const record_type* progress_state = nullptr;  ///< see schedule_builder::progress_from
  std::function<work_progress(const void* state)> progress{};

  std::string cron_setting() const { return name + ".cron"; }
  std::string time_zone_setting() const { return name + ".timeZone"; }
};

namespace detail {
template <record Command, class Make>
auto erased_schedule(Make make) {
  return [make = std::move(make)](const due_time& due) {
    std::optional<Command> c = make(due);
    return c ? value::of(std::move(*c)) : value();
  };
}
}  // namespace detail

}  // namespace crema
