// The actor scheduling policy: one shared FIFO queue. While it is empty, a worker continues with the actor that it just woke
// (docs/adr/0027).
//
// Messages form chains from aggregate to aggregate, and waking another thread takes longer than a step. But under load, running each chain
// to its end cycles through all of the node's code. So the first actor that a running actor wakes goes into a worker-local slot, and all
// others into the shared queue. If the queue is empty, the worker runs its local actor; otherwise it appends that actor to the queue.
// Chains that start together thus advance together, while each step's code and data are in the CPU cache.
//
// A policy of CAF's scheduler: the methods are called by its coordinator and workers.
#pragma once

#include <caf/actor_system_config.hpp>
#include <caf/logger.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/resumable.hpp>

// Before running an actor, CAF's worker passes its id to CAF's logger, with a dynamic cast that costs a fifteenth of the worker's time.
// That logger is compiled out, both in Debian's CAF and here. This must precede the include of worker.hpp.
#undef CAF_PUSH_AID_FROM_PTR
#define CAF_PUSH_AID_FROM_PTR(actor) static_cast<void>(0)

#include <caf/scheduler/coordinator.hpp>
#include <caf/thread_hook.hpp>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <utility>
#include <vector>

#include "base/process/process.hpp"

namespace crema::actors {

class scheduler_policy : public caf::policy::unprofiled {
 public:
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
    worker_data(const worker_data&) {}  // CAF copies each worker's data from an unused prototype
    worker_data& operator=(const worker_data&) = delete;
    caf::resumable* next = nullptr;
    // One per worker. With a shared one, a notifying thread would wait for previously notified workers to wake.
    std::condition_variable wakes;
    bool called = false;
  };
  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator*) {}
    std::mutex mutex;
    std::deque<caf::resumable*> queue;
    std::vector<worker_data*> sleepers;  // workers not yet notified, in LIFO order
  };

  // CAF calls this for every message without a sender, even from an actor.
  template <class Coordinator>
  void central_enqueue(Coordinator* self, caf::resumable* job) {
    if (running_for == &d(self) && running->next == nullptr)
      running->next = job;
    else
      share(d(self), job);
  }
  static void share(coordinator_data& all, caf::resumable* job) {
    worker_data* sleeper = nullptr;
    {
      const std::lock_guard lock(all.mutex);
      all.queue.push_back(job);
      if (!all.sleepers.empty()) {
        sleeper = all.sleepers.back();
        all.sleepers.pop_back();
        sleeper->called = true;
      }
    }
    if (sleeper != nullptr) sleeper->wakes.notify_one();
  }
  template <class Worker>
  void external_enqueue(Worker* self, caf::resumable* job) {
    share(d(self->parent()), job);
  }
  template <class Worker>
  void internal_enqueue(Worker* self, caf::resumable* job) {
    central_enqueue(self->parent(), job);
  }
  template <class Worker>
  void resume_job_later(Worker* self, caf::resumable* job) {
    // The woken actor must not wait for this actor's next hundred messages.
    if (auto* const woken = std::exchange(d(self).next, nullptr)) share(d(self->parent()), woken);
    share(d(self->parent()), job);
  }

  template <class Worker>
  caf::resumable* dequeue(Worker* self) {
    auto& own = d(self);
    auto& all = d(self->parent());
    running = &own;
    running_for = &all;
    std::unique_lock lock(all.mutex);
    if (own.next != nullptr && all.queue.empty()) return std::exchange(own.next, nullptr);
    if (own.next != nullptr) all.queue.push_back(std::exchange(own.next, nullptr));
    while (all.queue.empty()) {
      own.called = false;
      all.sleepers.push_back(&own);
      own.wakes.wait(lock, [&own] { return own.called; });
    }
    auto* const job = all.queue.front();
    all.queue.pop_front();
    return job;
  }

  template <class Worker, class Use>
  void foreach_resumable(Worker* self, Use use) {
    if (auto* const job = std::exchange(d(self).next, nullptr)) use(job);
  }
  template <class Coordinator, class Use>
  void foreach_central_resumable(Coordinator* self, Use use) {
    // Not under the lock: a terminating actor's unhandled messages may wake another actor.
    auto& all = d(self);
    const auto take = [&all] {
      const std::lock_guard lock(all.mutex);
      return std::exchange(all.queue, {});
    };
    for (auto jobs = take(); !jobs.empty(); jobs = take())
      for (auto* const job : jobs) use(job);
  }

 private:
  // The worker of this thread, if it is one. A process may have several schedulers.
  static inline thread_local worker_data* running = nullptr;
  static inline thread_local const coordinator_data* running_for = nullptr;
};

using scheduler = caf::scheduler::coordinator<scheduler_policy>;

/// Whether the calling actor is the only one that runs or waits to run. Always true in virtual time, which passes only then.
inline bool is_only_runnable_actor(caf::actor_system& actors) {
  auto* const own = dynamic_cast<scheduler*>(&actors.scheduler());
  if (own == nullptr) return true;
  const std::lock_guard lock(own->data().mutex);
  return own->data().queue.empty() && own->data().sleepers.size() + 1 >= own->num_workers();
}

class batch_threads final : public caf::thread_hook {
 public:
  void init(caf::actor_system&) override {}
  void thread_started() override { process::schedule_as_batch(); }
  void thread_terminates() override {}
};

/// Configures an actor system with this policy. An actor yields after 100 messages, so an actor that it woke does not wait for its mailbox
/// to drain.
inline void use_scheduler_policy(caf::actor_system_config& config, std::size_t workers) {
  config.load<scheduler>();
  config.add_thread_hook<batch_threads>();
  config.set("scheduler.max-threads", workers);
  config.set("scheduler.max-throughput", std::size_t{100});
}

}  // namespace crema::actors
