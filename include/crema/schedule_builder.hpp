// The options of a schedule. system_builder::schedule() and system_builder::after_restore() return this builder.
#pragma once

#include <cstddef>
#include <cstdint>

#include <crema/builder_base.hpp>

namespace crema {

class schedule_builder : detail::builder_base {
 public:
  schedule_builder(system_declaration& system, std::size_t at) : builder_base(system, at, "schedule", system.schedules.at(at).name) {}

  /// Sends the command to the aggregate with this id. By default, the command goes to the aggregate with the command's key, or to a new
  /// aggregate if the context has no keys.
  schedule_builder& at(std::uint64_t id) {
    once("at");
    if (id == 0) report("has at(0); ids begin with 1");
    self().to = id;
    return *this;
  }
  /// Due times can be missed while no node is running, or when the clock jumps. This sets how many of the missed commands are sent late.
  /// The commands for the latest `most` due times are sent, oldest first. The default is 1, and the maximum is 1,000. A due time counts as
  /// missed if it is more than a minute in the past.
  schedule_builder& catches_up(std::uint32_t most) {
    once("catches_up or skips_missed");
    if (!self().has_calendar) report("has no due times; remove catches_up or skips_missed");
    self().catches_up = most;
    return *this;
  }
  /// Sends no command for missed due times. Equivalent to catches_up(0).
  schedule_builder& skips_missed() { return catches_up(0); }
  /// Makes the schedule also fire once when the system first runs on restored data.
  schedule_builder& also_after_restore() {
    self().fires_after_restore = true;
    return *this;
  }
  /// Makes the health endpoint report when the work that the command starts is overdue. The work appears there as a background job with the
  /// schedule's name. read(const State&) returns the work_progress. The receiver's context must have only one aggregate, whose state is
  /// passed to `read`.
  template <record State, class Read>
  schedule_builder& progress_from(Read read) {
    once("progress_from");
    self().progress_state = &type_of<State>();
    self().progress = [read](const void* state) -> work_progress { return read(*static_cast<const State*>(state)); };
    return *this;
  }

 private:
  schedule_declaration& self() { return system_->schedules.at(at_); }
};

}  // namespace crema
