// Fires each fault of a run at its step, and heals the faults that persist.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "testkit/sim/external_world.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/sites/site.hpp"

namespace crema::sim {

class fault_driver {
 public:
  fault_driver(fault_list faults, site& whom, external_world& services) : faults_(std::move(faults)), site_(whom), services_(services) {}

  /// Fires at most one fault that is due, and returns its kind.
  std::optional<fault_kind> fire_fault(std::uint64_t step);
  /// Stops firing, and heals active faults. Faults of services continue until external_world::end_faults().
  void end();
  /// Starts the contexts whose stop_context fault has ended. Call this function at each step: a context stays stopped across restarts, so
  /// the request must be repeated if a node crashed before it responded.
  void start_contexts();
  /// The faults that have fired so far. A fault that never found a target is not listed.
  const fault_list& fired_faults() const noexcept { return fired_faults_; }

 private:
  struct lasting {
    std::uint64_t ends = 0;  // the step at which the fault ends
    std::function<void()> stop;
  };
  /// Applies the fault. Returns false if the fault has no target yet, in which case it is tried again at a later step.
  bool fires(const fault& f);
  bool skip_to_timer(const fault& f);
  void begin_outage(const fault& f);
  static bool kill(testing::virtual_node& n, std::string_view actor, std::uint64_t pick);
  bool stop_context(testing::virtual_node& n, const fault& f);
  static bool inject(testing::virtual_node& n, const fault& f);
  void last(const fault& f, std::function<void()> stop);

  fault_list faults_;
  site& site_;
  external_world& services_;
  std::size_t next_ = 0;  // the index in faults_ of the first fault that is not due yet
  fault_list waiting_, fired_faults_;
  std::vector<lasting> lasting_;
  // The names of the contexts that must be started again.
  const std::shared_ptr<std::vector<std::string>> to_start_ = std::make_shared<std::vector<std::string>>();
};

}  // namespace crema::sim
