#include "actors/messaging/admission.hpp"

#include <algorithm>

#include "actors/execution/actor_scheduler.hpp"
#include "actors/messaging/fair_queue.hpp"
#include "core/messages/admission_control.hpp"

namespace crema::actors {

namespace {

struct check_again {};
constexpr milliseconds check_again_after{1};
constexpr std::int64_t expiry_interval_us = 250'000;
// The period over which the start rate is measured. It spans many commits, so that one slow commit does not cause rejections.
constexpr std::int64_t rate_sample_us = 500'000;

class admission : public base_actor {
 public:
  admission(caf::actor_config& cfg, const admission_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    return handle([this](queued_request& r) { receive(std::move(r)); }, [this](requests_answered) { start_requests(0); },
                  [this](check_again) {
                    will_check_ = false;
                    // A test in virtual time has no worker pool. In such a test, this timer fires only when all actors are idle, so the
                    // workers count as idle if there is no pool.
                    const auto* const pool = actor_scheduler::pool_of(home_system());
                    const bool is_idle =
                        (pool == nullptr || pool->runs_only_caller()) && shared_.journal.depth() < shared_.settings.queue_above;
                    start_requests(is_idle ? shared_.requests.running_max() / 2 + 1 : 0);
                  });
  }

  void on_exit() override { queue_.pop_all(); }

  const char* name() const override { return "crema.admission"; }

 private:
  // A request may spend at most half of its time limit in the queue.
  static std::int64_t latest_start_us(const queued_request& r) { return (r.since_us + r.request->deadline_ms * 1000) / 2; }

  void receive(queued_request r) {
    const auto now_us = shared_.time.steady_us();
    if (queue_.empty()) begin_sample(now_us);
    const auto sender = r.request->sender;
    const auto wait_us = latest_start_us(r) - now_us;
    const auto room = queue_.is_new(sender) ? control_.room_within(now_us, wait_us, 1) : control_.room_for_new_work(now_us, wait_us, 1);
    if (queue_.size() >= room) {
      control_.on_rejected(now_us, queue_.size());
      const auto displaced = queue_.displace_for(sender);
      shared_.dispatcher.reject(*(displaced ? *displaced : r).request, too_many_waiting());
      if (!displaced) return start_requests(0);
    }
    queue_.push(sender, std::move(r));
    start_requests(0);
  }

  // Starts queued requests until the limit on running requests is reached. At least `count_min` requests are started, even beyond that
  // limit.
  void start_requests(std::int64_t count_min) {
    if (queue_.empty()) return;
    const auto now_us = shared_.time.steady_us();
    if (now_us >= next_expiry_us_) reject_late(now_us);
    auto count = std::max(count_min, shared_.requests.running_max() - shared_.requests.running());
    while (!queue_.empty() && (count > 0 || latest_start_us(queue_.front()) < now_us))
      if (start_or_reject(queue_.pop(), now_us)) --count;
    if (started_in_sample_ > 0 && now_us - sample_began_us_ >= rate_sample_us) {
      control_.on_finished(now_us, (now_us - sample_began_us_) / started_in_sample_);
      begin_sample(now_us);
    }
    if (count > 0) control_.on_idle();
    if (!queue_.empty() && !std::exchange(will_check_, true)) send_after(this, check_again_after, check_again{});
  }

  // Rejects all requests that have waited too long, wherever they are in the queue. Requests of staff have priority, so other requests may
  // never reach the front.
  void reject_late(std::int64_t now_us) {
    next_expiry_us_ = now_us + expiry_interval_us;
    for (auto& r : queue_.take_if([now_us](const queued_request& waiting) { return latest_start_us(waiting) < now_us; }))
      start_or_reject(std::move(r), now_us);
  }

  bool start_or_reject(queued_request r, std::int64_t now_us) {
    const bool is_late = latest_start_us(r) < now_us;
    const bool is_rejected = is_late || r.request->is_abandoned();
    shared_.spans.record_queue(*r.request, r.since_us, now_us, is_rejected);
    if (is_rejected) {
      shared_.dispatcher.reject(*r.request, is_late ? too_many_waiting() : caller_disconnected());
      return false;
    }
    ++started_in_sample_;
    shared_.dispatcher.deliver(std::move(r.request));
    return true;
  }

  void begin_sample(std::int64_t now_us) {
    sample_began_us_ = now_us;
    started_in_sample_ = 0;
  }

  static rejection too_many_waiting() {
    return rejection::overloaded("Too many requests are waiting for this node, so this request was not started. Try again later.");
  }

  const admission_dependencies shared_;
  // Admission control models the whole node as one slot, whose service time is the time between the starts of two requests.
  admission_control control_{shared_.settings.ask_time_limit.count() * 1000};
  std::int64_t sample_began_us_ = 0, started_in_sample_ = 0, next_expiry_us_ = 0;
  fair_queue<queued_request> queue_;
  bool will_check_ = false;
};

}  // namespace

caf::actor spawn_admission(base_actor& parent, const admission_dependencies& shared) {
  return parent.spawn<admission, caf::monitored>(shared);
}

}  // namespace crema::actors
