// Options to chain to system_builder::schedule() or after_restore().
#pragma once

#include <cstddef>
#include <cstdint>

#include <crema/builder_base.hpp>

namespace crema {

class schedule_builder : detail::builder_base {
 public:
  schedule_builder(system_declaration& system, std::size_t at) : builder_base(system, at, "schedule", system.schedules.at(at).name) {}

  /// The command goes to the aggregate with this number. By default it goes to the one that its key finds, or, in a context without
  /// keys, to a new one.
  schedule_builder& at(std::uint64_t number) {
    once("at");
    if (number == 0) report("has at(0); numbers begin with 1");
    self().to = number;
    return *this;
  }
  /// If due times were missed because no node ran or the clock jumped, the latest `most` are sent, oldest first. The default is 1, and the
  /// limit 1,000. A due time is missed when it is more than a minute ago.
  schedule_builder& catches_up(std::uint32_t most) {
    once("catches_up or skips_missed");
    if (!self().has_calendar) report("has no due times; remove catches_up or skips_missed");
    self().catches_up = most;
    return *this;
  }
  schedule_builder& skips_missed() { return catches_up(0); }
  /// It also fires once when restored data are first served.
  schedule_builder& also_after_restore() {
    self().fires_after_restore = true;
    return *this;
  }
  /// Makes the work that the command begins a duty under the schedule's name, so that health reports it when it is overdue. The receiver's
  /// context must have one aggregate. read(const State&) → work_progress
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
