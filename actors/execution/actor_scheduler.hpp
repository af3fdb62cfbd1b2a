// The CAF scheduler for the actors of one shard. It has no threads of its own, and runs the actors on the threads that all shards of the
// node share (actor_threads.hpp).
#pragma once

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <cstdint>

#include "actors/execution/actor_clock.hpp"
#include "actors/execution/actor_threads.hpp"

namespace crema::actors {

class actor_scheduler final : public caf::scheduler::abstract_coordinator, public caf::execution_unit {
 public:
  actor_scheduler(caf::actor_system& actors, actor_threads& threads);

  /// Configures an actor system to use this scheduler. `threads` must outlive the actor system.
  static void configure(caf::actor_system_config& config, actor_threads& threads);
  /// Both functions return null if the actor system runs in virtual time, where it has no threads.
  static actor_threads* threads_of(caf::actor_system& actors);
  static process::worker_pool* pool_of(caf::actor_system& actors);
  static process::worker_pool::group_id group_of(std::uint16_t context) noexcept { return context + process::worker_pool::group_id{1}; }

  // The interface that CAF calls
  void start() override;
  void stop() override;
  void enqueue(caf::resumable* actor) override { threads_.workers.submit(actor); }
  void exec_later(caf::resumable* actor) override { threads_.workers.submit(actor); }
  caf::actor_clock& clock() noexcept override { return clock_; }

 private:
  actor_threads& threads_;
  actor_clock clock_;
};

}  // namespace crema::actors
