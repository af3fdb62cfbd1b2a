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
  fault_driver(fault_list faults, site& whom, external_world& services) : faults_(std::move(faults)), whom_(whom), services_(services) {}

  /// Fires at most one fault that is due, and returns its kind.
  std::optional<fault_kind> fire_fault(std::uint64_t step);
  /// Stops firing, and heals active faults. Faults of services continue until external_world::end_faults().
  void end();
  /// A context stays stopped until it is started, so this asks again where a node ended before it had answered. Call it at each step.
  void start_contexts();
  /// The faults that found a target.
  const fault_list& fired_faults() const noexcept { return fired_faults_; }

 private:
  struct lasting {
    std::uint64_t ends = 0;  // step
    std::function<void()> stop;
  };
  /// Returns false if the fault has no target yet; it then waits.
  bool strikes(const fault& f);
  bool skip_to_timer(const fault& f);
  void begin_outage(const fault& f);
  static bool kill(testing::virtual_node& n, std::string_view actor, std::uint64_t pick);
  bool stop_context(testing::virtual_node& n, const fault& f);
  static bool inject(testing::virtual_node& n, const fault& f);
  void last(const fault& f, std::function<void()> stop);

  fault_list faults_;
  site& whom_;
  external_world& services_;
  std::size_t next_ = 0;  // in faults_
  fault_list waiting_, fired_faults_;
  std::vector<lasting> lasting_;
  const std::shared_ptr<std::vector<std::string>> to_start_ = std::make_shared<std::vector<std::string>>();  // contexts
};

}  // namespace crema::sim
