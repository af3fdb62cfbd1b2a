// The base of root_supervisor, context_supervisor and bulkhead. Supervisors own no business data, so restarts lose none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/execution/base_actor.hpp"
#include "actors/supervision/restart_policy.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

/// Starts its children in order, restarts a failed child after a backoff, and stops them in reverse order. Publishes their status, and
/// escalates after too many failures. In OTP terms: one_for_one, with permanent children.
class supervisor : public base_actor {
 public:
  /// `own_path` and `path` are prefixes in the registry: of this supervisor's failure counts, and of its children. They differ only for a
  /// bulkhead ("payment/bulkhead/"), whose partitions are named after their context ("payment/").
  supervisor(caf::actor_config& cfg, services& shared, std::string own_path, std::string path);

  void on_exit() override;

 protected:
  struct child {
    std::string name;
    handle_slot* slot = nullptr;  ///< its entry in the directory, or null if it has none
    caf::actor handle = {};
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    bool stopping = false;
  };

  /// Once, before the first start.
  void supervise(std::vector<child> children);
  /// Like handle(), with the common supervisor handlers after `own`.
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
  /// Starts the child unless it is running.
  void start(std::size_t i);
  /// Asks the child to stop. all_stopped() is called when the last such child has terminated.
  void stop(std::size_t i);
  /// Removes a stopping or terminated child from the directory, so that it gets no more messages.
  void unregister(std::size_t i);
  bool is_stopping() const noexcept { return stopping_ > 0; }
  const std::vector<child>& children() const noexcept { return children_; }
  /// Applies an injected crash: kills the child now and after each restart, up to the fault's count.
  void fire_fault(std::size_t i);

  virtual caf::actor spawn_child(std::size_t i) = 0;
  /// Called when a failed child's backoff ends.
  virtual bool may_start(std::size_t) const { return true; }
  /// An isolated failure always restarts the child, and does not count toward any restart intensity.
  virtual bool is_isolated(std::size_t, const caf::error&) const { return false; }
  /// Called with the time until the restart.
  virtual void on_child_failed(std::size_t, milliseconds) {}
  virtual void on_child_restarted(std::size_t) {}
  virtual void all_stopped() {}
  /// Called when this child's failure exceeds the restart intensity.
  virtual void escalate(std::size_t) { quit(caf::exit_reason::unhandled_exception); }
  /// The child's name as a fault target.
  virtual std::string fault_target(std::size_t i) const { return path_ + children_[i].name; }

  services& shared_;

 private:
  struct restart_child {
    std::size_t which = 0;
  };

  void show(const child& c, const std::string& state, milliseconds waits = milliseconds(0));
  void on_down(const caf::down_msg& m);
  void on_failed(std::size_t i, const caf::error& reason);

  const std::string own_path_, path_;
  std::vector<child> children_;  // in the order of their start
  restart_policy failures_, isolated_failures_;
  std::size_t stopping_ = 0;
};

}  // namespace crema::actors
