// One process of a simulated node, with its clock, event loops and background tasks. The loops and tasks run one at a time, in an order
// that the seed determines.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "cluster/environment.hpp"
#include "testkit/sim/cluster/blocking_task.hpp"
#include "testkit/sim/cluster/network.hpp"

namespace crema::sim {

class process final : public cluster::environment {
 public:
  /// While `lags` is set, background work may start late.
  process(network& peer_connections, std::size_t node, std::uint64_t seed, const bool& lags)
      : network_(peer_connections), node_(node), random_(seed), lags_(lags) {}

  void advance(std::chrono::microseconds d) { now_ += d; }
  bool is_paused() const noexcept { return now_ < paused_until_; }
  void resume() noexcept { paused_until_ = {}; }
  /// From now on, every event loop may block, as it would on a slow disk. This is slower, because each step of a loop then needs a thread.
  void allow_loops_to_block() noexcept { may_all_loops_block_ = true; }
  /// From now on, a caller that waits outside the loops and tasks runs them until they are idle. That suits a node without peers.
  void run_while_caller_waits() noexcept { runs_while_caller_waits_ = true; }
  /// Steps one loop or resumes one task. Returns false if none can run.
  bool run_one();
  bool has_tasks() const noexcept { return !tasks_.empty(); }
  /// Like spawn(), but the task starts after `delay`.
  std::shared_future<void> start_task(std::function<void()> work, std::chrono::milliseconds delay = {});
  /// Suspends the calling task until the task `other` has finished, even if the process is being killed.
  void join(const std::shared_future<void>& other);
  /// Kills the process: no event loop runs any more, every wait() fails, and all tasks run to completion.
  void kill();

  cluster::instant now() const noexcept override { return now_; }
  std::uint64_t random() override { return random_.below(~std::uint64_t{0}); }
  cluster::resource_usage usage(const std::filesystem::path& /*directory*/) override { return {0, 1ULL << 40U}; }
  std::unique_ptr<cluster::peer_transport> connect(const cluster::transport_settings& /*settings*/, const cluster::local_peer& owner,
                                                   cluster::transport_events events) override {
    return network_.attach(node_, owner, std::move(events), [this] { return is_paused(); });
  }
  std::unique_ptr<cluster::event_loop> make_loop(cluster::loop_kind kind, cluster::event_loop::step_function step) override;
  std::shared_future<void> spawn(std::function<void()> work) override { return start_task(std::move(work), lag()); }
  /// Only a task can block. Called outside a task, this function does not wait for time to pass.
  bool wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) override;
  void pause(std::chrono::milliseconds time) override { paused_until_ = now_ + time; }

 private:
  class loop;
  struct task {
    std::unique_ptr<blocking_task> work;
    cluster::instant until;
    std::shared_future<void> awaited = {};
  };
  std::chrono::milliseconds lag();
  void resume_task(task& t);
  void yield(const std::shared_future<void>& awaited, std::chrono::milliseconds limit);

  network& network_;
  const std::size_t node_;
  testing::rng random_;
  const bool& lags_;
  cluster::instant now_, paused_until_;
  std::vector<loop*> loops_;
  std::list<task> tasks_;
  task* running_ = nullptr;
  bool is_killed_ = false, may_all_loops_block_ = false, runs_while_caller_waits_ = false, is_stepping_ = false;
};

/// Whether the task has finished. Also true for an empty future, which stands for no task.
inline bool has_ended(const std::shared_future<void>& task) {
  return !task.valid() || task.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace crema::sim
