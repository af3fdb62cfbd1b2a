// CAF's scheduler, on a worker pool that contains slow and stuck steps (base/process/worker_pool.hpp). Each context is one group.
#pragma once

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/detail/thread_safe_actor_clock.hpp>
#include <caf/execution_unit.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <cstddef>
#include <string>
#include <thread>

#include "base/process/worker_pool.hpp"

namespace crema::actors {

class actor_scheduler final : public caf::scheduler::abstract_coordinator, private caf::execution_unit, public process::worker_pool {
 public:
  explicit actor_scheduler(caf::actor_system& actors);

  /// Has the actor system use this scheduler.
  static void configure(caf::actor_system_config& config, std::size_t workers);
  /// Null in virtual time.
  static process::worker_pool* pool_of(caf::actor_system& actors) { return dynamic_cast<actor_scheduler*>(&actors.scheduler()); }
  static group_id group_of(std::uint16_t context) noexcept { return context + group_id{1}; }

  // For CAF
  static caf::actor_system::module* make(caf::actor_system& actors, caf::detail::type_list<>) { return new actor_scheduler(actors); }
  void start() override;
  void stop() override;
  void enqueue(caf::resumable* actor) override { submit(actor); }
  caf::actor_clock& clock() noexcept override { return clock_; }

 private:
  void exec_later(caf::resumable* actor) override { submit(actor); }
  bool run(job actor) override;
  void on_abandoned(job actor, const std::string& report) override;

  caf::detail::thread_safe_actor_clock clock_;
  std::thread clock_thread_;
};

}  // namespace crema::actors
