#include "testkit/sim/cluster/process.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/wake_batch.hpp"

namespace crema::sim {

class process::loop final : public cluster::event_loop {
 public:
  loop(process& owner, cluster::loop_kind kind, step_function step) : owner_(owner), kind_(kind), step_(std::move(step)) {
    owner_.loops_.push_back(this);
  }
  ~loop() override { stop(); }

  void wake() override { is_woken_ = true; }
  void stop() override {
    std::erase(owner_.loops_, this);
    owner_.join(stepping_);
  }

  bool is_due() const { return (is_woken_ || due_ <= owner_.now_) && has_ended(stepping_); }
  void run() {
    const auto step = [this]() noexcept {
      is_woken_ = false;
      if (!owner_.is_killed_) due_ = step_();
    };
    if (kind_ != cluster::loop_kind::waiting && !owner_.may_all_loops_block_) return step();
    stepping_ = is_woken_ ? owner_.spawn(step) : owner_.start_task(step);
  }

 private:
  process& owner_;
  const cluster::loop_kind kind_;
  const step_function step_;
  bool is_woken_ = false;
  cluster::instant due_ = when_woken;
  std::shared_future<void> stepping_;
};

std::unique_ptr<cluster::event_loop> process::make_loop(cluster::loop_kind kind, cluster::event_loop::step_function step) {
  return std::make_unique<loop>(*this, kind, std::move(step));
}

std::chrono::milliseconds process::lag() {
  constexpr std::uint64_t lag_ms_max = 1500;  // longer than an election
  return std::chrono::milliseconds(lags_ && random_.one_in(5) ? random_.below(lag_ms_max) : 0);
}

std::shared_future<void> process::start_task(std::function<void()> work, std::chrono::milliseconds delay) {
  const auto packaged = std::make_shared<std::packaged_task<void()>>(std::move(work));
  tasks_.push_back({std::make_unique<blocking_task>([packaged] { (*packaged)(); }), now_ + delay});
  return packaged->get_future();
}

// Tasks resume in start order.
bool process::run_one() {
  const auto ready =
      std::ranges::find_if(tasks_, [this](const task& t) { return t.until <= now_ || (t.awaited.valid() && has_ended(t.awaited)); });
  loop* chosen = nullptr;
  std::uint64_t choices = ready == tasks_.end() ? 0 : 1;
  for (auto* const l : loops_)
    if (l->is_due() && random_.one_in(++choices)) chosen = l;
  is_stepping_ = true;
  if (chosen != nullptr)
    chosen->run();
  else if (choices > 0)
    resume_task(*ready);
  is_stepping_ = false;
  return choices > 0;
}

void process::resume_task(task& t) {
  running_ = &t;
  t.work->resume();
  running_ = nullptr;
  if (t.work->is_over()) tasks_.remove_if([&t](const task& other) { return &other == &t; });
}

void process::yield(const std::shared_future<void>& awaited, std::chrono::milliseconds limit) {
  running_->awaited = awaited;
  running_->until = now_ + limit;
  running_->work->wait();
}

bool process::wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) {
  crema::process::wake_batch::flush();
  if (running_ != nullptr && !is_killed_ && !has_ended(done)) yield(done, limit);
  while (runs_while_caller_waits_ && !is_stepping_ && !is_killed_ && !has_ended(done) && run_one()) {}
  return !is_killed_ && has_ended(done);
}

void process::join(const std::shared_future<void>& other) {
  while (!has_ended(other)) yield(other, no_limit);
}

void process::kill() {
  is_killed_ = true;
  while (!tasks_.empty()) {
    tasks_.splice(tasks_.end(), tasks_, tasks_.begin());
    resume_task(tasks_.back());
  }
}

}  // namespace crema::sim
