// The supervision tree: a root, and one supervisor for each context. They own no business data: losing one loses nothing.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/services.hpp"
#include "core/ports/notification_sink.hpp"

namespace crema::actors {

/// `give_up` is told why the node cannot go on.
caf::actor spawn_root_supervisor(caf::actor_system& actors, services& shared, std::shared_ptr<notification_sink> sink,
                                 std::function<void(const std::string&)> give_up);

/// To the root: start or stop a context. `done` is called when it takes messages, or when nothing of it runs any more.
struct context_switch {
  std::uint16_t context = 0;
  bool running = false;
  std::function<void()> done;
};

/// How many restarts in how long, and how long to wait before the next. Pure: time and jitter are passed in.
class restart_policy {
 public:
  restart_policy(std::uint32_t intensity, milliseconds period, milliseconds backoff_min, milliseconds backoff_max)
      : intensity_(intensity), period_ms_(period.count()), backoff_min_(backoff_min), backoff_max_(backoff_max) {}
  explicit restart_policy(const runtime_settings& s)
      : restart_policy(s.restart_intensity, s.restart_period, s.backoff_min, s.backoff_max) {}

  /// A child failed at `now_ms`: the time to wait before its restart, doubled with each failure in the period and spread by
  /// `random`; nothing where the intensity is exceeded and the failure is to be escalated.
  std::optional<milliseconds> on_failure(std::int64_t now_ms, std::uint64_t random) {
    while (!failures_.empty() && now_ms - failures_.front() >= period_ms_) failures_.pop_front();
    failures_.push_back(now_ms);
    if (failures_.size() > intensity_) return std::nullopt;
    return backoff(static_cast<std::uint32_t>(failures_.size()), backoff_min_, backoff_max_, random);
  }

  /// When each of those in the period was, as counted last.
  const std::deque<std::int64_t>& times_ms() const noexcept { return failures_; }

 private:
  std::uint32_t intensity_;
  std::int64_t period_ms_;
  milliseconds backoff_min_, backoff_max_;
  std::deque<std::int64_t> failures_;
};

/// What all supervisors do: they start their children in order, restart one that failed after a back-off, end them in reverse order, show
/// them on the board, and let a failure go up when there were too many. In OTP's words: one_for_one, with permanent children.
class supervisor : public base_actor {
 public:
  /// `path`: of its children on the board: "" of the root, "payment/" of a context.
  supervisor(caf::actor_config& cfg, services& shared, std::string path);

  void on_exit() override;

 protected:
  struct child {
    std::string name;
    handle_slot* slot = nullptr;  ///< where others find it while it runs; null: it has no place in the directory
    caf::actor handle = {};
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    bool stopping = false;
  };

  /// Once, before the first start.
  void supervise(std::vector<child> children);
  /// As handle(), with the handlers that every supervisor has behind its own.
  template <class... Handler>
  caf::behavior supervising(Handler... own) {
    return handle(
        own...,
        [this](const restart_child& m) {
          if (!children_[m.which].handle && may_start(m.which)) start(m.which);
        },
        [this](faults_changed) {
          for (std::size_t i = 0; i < children_.size(); ++i) strike(i);
        });
  }
  /// Where it is not running.
  void start(std::size_t i);
  /// Asks it to end; all_stopped() is called when the last of those has.
  void stop(std::size_t i);
  /// It is about to be ended, or has ended: nobody sends to it any more.
  void unregister(std::size_t i);
  bool is_stopping() const noexcept { return stopping_ > 0; }
  const std::vector<child>& children() const noexcept { return children_; }
  /// An injected crash kills the child that it names: now, and again whenever it runs, as often as it may.
  void strike(std::size_t i);

  virtual caf::actor spawn_child(std::size_t i) = 0;
  /// When the back-off of a failed one is over.
  virtual bool may_start(std::size_t) const { return true; }
  /// A failure that is nobody else's matter: the child is restarted, however often, and it counts for nobody's intensity.
  virtual bool is_isolated(std::size_t, const caf::error&) const { return false; }
  virtual void count_failure(std::size_t) {}
  virtual void all_stopped() {}
  /// There were too many failures, the last of them of this child.
  virtual void escalate(std::size_t) { quit(caf::exit_reason::unhandled_exception); }
  /// Under which name an injected crash finds it.
  virtual std::string fault_target(std::size_t i) const { return path_ + children_[i].name; }

  services& shared_;

 private:
  struct restart_child {
    std::size_t which = 0;
  };

  void show(const child& c, const std::string& state, milliseconds waits = milliseconds(0));
  void on_down(const caf::down_msg& m);
  void on_failed(std::size_t i, const caf::error& reason);

  const std::string path_;
  std::vector<child> children_;  // in the order of their start
  restart_policy failures_, isolated_failures_;
  std::size_t stopping_ = 0;
};

}  // namespace crema::actors
