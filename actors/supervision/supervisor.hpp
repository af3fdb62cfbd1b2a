// The supervision tree: a root, and one supervisor for each context. They own no business data: losing one loses nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/restart_policy.hpp"
#include "actors/runtime/services.hpp"
#include "behaviors/core/notification_sink.hpp"

namespace crema::actors {

/// `give_up` is told why the node cannot go on.
caf::actor spawn_root_supervisor(caf::actor_system& actors, services& shared, std::shared_ptr<notification_sink> sink,
                                 std::function<void(const std::string&)> give_up);

/// Start or stop; `done` is called when the context takes messages, or when nothing of it runs any more.
struct switch_request {
  bool running = false;
  std::function<void()> done;
};

/// To the root: start or stop one context.
struct context_switch {
  std::uint16_t context = 0;
  switch_request request;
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
    handle_slot* slot = nullptr;  ///< where others find it while it runs; null: nobody sends to it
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
  /// An injected crash kills whom it names now, and again whenever it runs, as often as it may.
  void strike(std::size_t i);

  virtual caf::actor spawn_child(std::size_t i) = 0;
  /// When the back-off of a failed one is over.
  virtual bool may_start(std::size_t) const { return true; }
  /// A failure that is nobody else's matter: the child is restarted, however often, and it counts for nobody's intensity.
  virtual bool is_isolated(std::size_t, const caf::error&) const { return false; }
  virtual void count_failure(std::size_t) {}
  virtual void all_stopped() {}
  /// There were too many failures; `i` was the last.
  virtual void escalate(std::size_t /*i*/) { quit(caf::exit_reason::unhandled_exception); }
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
