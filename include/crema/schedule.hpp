// Schedules: commands that are sent at times of a calendar, once in the whole cluster. docs/external-services.md explains them.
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
  timestamp at;     ///< when it was due, which may be long before it is sent. After a restore: now
  timestamp local;  ///< the same in the schedule's time zone, for day_of()
  /// The last due time that was not skipped, or else when the schedule began. After a restore: the time to which the data was restored.
  timestamp since;
  bool is_after_restore = false;
  const system_settings* settings = nullptr;
};

/// How far the work has come that a schedule begins.
struct work_progress {
  std::optional<timestamp> succeeded_until{};  ///< the work is overdue an hour after the next due time
  std::optional<timestamp> due_at{};           ///< an earlier deadline
  std::string last_error{};                    ///< if empty, that of a call that is being retried is shown
};

struct schedule_declaration {
  std::string name;  ///< unique in the system, and stored: a schedule with a new name starts over
  const record_type* command = nullptr;
  std::function<value(const due_time&)> make{};  ///< an empty value: nothing is sent
  bool has_calendar = true;                      ///< false: it has no settings, and fires only after a restore
  bool fires_after_restore = false;
  std::uint32_t catches_up = 1;                 ///< how many of the due times that were missed are sent
  std::uint64_t to = 0;                         ///< the receiver's number; 0: the command's key finds it, or it is new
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
