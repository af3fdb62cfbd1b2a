// The base of root_supervisor and context_supervisor. Supervisors own no business data: losing one loses nothing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/supervision/restart_policy.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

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
