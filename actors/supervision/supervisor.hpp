// The base of root_supervisor, context_supervisor and bulkhead. Supervisors own no business data, so restarts lose none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/execution/base_actor.hpp"
#include "actors/supervision/restart_policy.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

/// Starts its children in order, restarts a failed child after a backoff, and stops the children in reverse order. It publishes the status
/// of the children, and escalates to its own supervisor after too many failures. In OTP terms, the strategy is one_for_one, with permanent
/// children.
class supervisor : public base_actor {
 public:
  /// Both paths are prefixes of names in the supervision_registry. The times of recent failures are published under `own_path`, and the
  /// states of the children under `path`. The two are equal except in a bulkhead, where they are for example "payment/bulkhead/" and
  /// "payment/".
  supervisor(caf::actor_config& cfg, services& shared, std::string own_path, std::string path);

  void on_exit() override;

 protected:
  struct child {
    std::string name;
    handle_slot* slot = nullptr;  ///< the child's entry in the directory, or null if it has no entry
    caf::actor handle = {};
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    bool stopping = false;
  };

  /// Sets the list of children. Call this once, before the first child is started.
  void supervise(std::vector<child> children);
  /// Like handle(), but also installs the handlers that all supervisors have. They are tried after the handlers in `own`.
  template <class... Handler>
  caf::behavior supervising(Handler... own) {
    return handle(
        own...,
        [this](const restart_child& m) {
          if (children_[m.which].handle || !may_start(m.which)) return;
          start(m.which);
          on_child_restarted(m.which);
        },
        [this](faults_changed) {
          for (std::size_t i = 0; i < children_.size(); ++i) fire_fault(i);
        });
  }
  /// Spawns the child with index `i`, and registers it in the directory.
  void start(std::size_t i);
  /// Asks a child to stop. all_stopped() is called when all children that were asked to stop have terminated.
  void stop(std::size_t i);
  /// Removes a stopping or terminated child from the directory, so that it gets no more messages.
  void unregister(std::size_t i);
  bool is_stopping() const noexcept { return stopping_ > 0; }
  const std::vector<child>& children() const noexcept { return children_; }
  /// Kills the child if an injected crash fault targets it. This is also called after each restart, so the child is killed as often as the
  /// fault's count says.
  void fire_fault(std::size_t i);

  virtual caf::actor spawn_child(std::size_t i) = 0;
  /// Called when the backoff of a failed child ends. If it returns false, the child is not restarted.
  virtual bool may_start(std::size_t) const { return true; }
  /// Whether this failure of a child is exempt from the restart intensity (the limit on failures per period). If so, the child is always
  /// restarted, and the failure is never escalated.
  virtual bool is_isolated(std::size_t, const caf::error&) const { return false; }
  /// Called when a child has failed, with the time until its restart.
  virtual void on_child_failed(std::size_t, milliseconds) {}
  virtual void on_child_restarted(std::size_t) {}
  virtual void all_stopped() {}
  /// Called when this child's failure exceeds the restart intensity.
  virtual void escalate(std::size_t) { quit(caf::exit_reason::unhandled_exception); }
  /// The name under which an injected fault can target the child.
  virtual std::string fault_target(std::size_t i) const { return path_ + children_[i].name; }

  services& shared_;

 private:
  struct restart_child {
    std::size_t which = 0;
  };

  void publish_state(const child& c, const std::string& state, milliseconds waits = milliseconds(0));
  void on_down(const caf::down_msg& m);
  void on_failed(std::size_t i, const caf::error& reason);

  const std::string own_path_, path_;
  std::vector<child> children_;  // in the order in which they are started
  restart_policy failures_, isolated_failures_;
  std::size_t stopping_ = 0;
};

}  // namespace crema::actors
