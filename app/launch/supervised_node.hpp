// One node of the launcher: it starts the node's process, probes it, and replaces it (reference/launcher.md#supervision). It runs on the
// launcher's main thread, and no function waits for the process.
//
//   due ──▶ starting ──▶ running ──▶ stopping ──▶ due
//               │           └─ a requested restart first checks the program and the settings, while the old process keeps running
//               └─ if a new release fails here, the node rolls back at once to the last release that was ready
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/launched_node.hpp"
#include "app/launch/child_process.hpp"
#include "app/launch/launch_plan.hpp"
#include "app/launch/liveness_policy.hpp"
#include "app/launch/release.hpp"
#include "app/launch/restart_policy.hpp"
#include "app/outbound/client.hpp"

namespace crema::launch {

class supervised_node {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// What the node needs from the launcher. The referenced objects must outlive the node.
  struct ports {
    const cli::launch_options& options;
    const std::filesystem::path& release_directory;
    outbound::client& probes;
    std::function<void(const std::string&)> announce;        ///< prints a message of the launcher
    std::function<void(std::string_view)> show;              ///< prints a line of the process's output
    std::function<void(const std::string& how)> on_failure;  ///< called when a process has failed and will be restarted
  };
  struct ended_process {
    process_end end;
    std::string message;  ///< a message for the user, such as "drink (process 7) has stopped."
    bool was_killed_for_delay = false;
  };

  /// The first update() starts the process.
  supervised_node(planned_node plan, ports p);

  const planned_node& plan() const noexcept { return plan_; }
  const std::optional<child_process>& process() const noexcept { return process_; }
  /// Returns whether the current process has passed its readiness probe at least once.
  bool is_ready() const noexcept { return process_ && is_ready_; }
  /// Returns whether no process is running and no start is scheduled.
  bool is_down() const noexcept { return !process_ && !due_at_ && !check_; }
  /// Returns the output descriptors of the node's processes, for poll(). A descriptor is negative while its process is exiting.
  std::vector<int> outputs() const;
  cli::launched_node describe(time now, bool is_looping) const;

  /// Runs the steps that are due. If the process has exited, returns how it ended. The node then stays down until handle_exit() is called.
  std::optional<ended_process> update(time now);
  /// Decides whether and when the next process starts, and prints the decision.
  void handle_exit(const ended_process& ended, time now);

  // The next three functions begin a change that a command has requested. describe() reports when the change has ended.
  void restart(time now);
  /// Starts a process now, unless a process is already running.
  void start(time now);
  /// Stops the process. The node is not restarted.
  void stop(time now);

 private:
  enum class stop_reason : std::uint8_t { none, restart, not_live, permanent };

  std::shared_ptr<const release> current_release() const;
  process_command with_own_settings(process_command command) const;
  std::string start_command() const;
  std::string awaited() const;
  void begin_change();
  void fail_change(const std::string& why);
  void start_process(time now);
  void end_process(stop_reason why, time now);
  void update_check(time now);
  void probe_readiness(time now);
  void probe_liveness(time now);
  std::future<outbound::response> send_probe(const std::string& name) const;
  void report_wait(time now);

  const planned_node plan_;
  const ports ports_;
  const std::chrono::milliseconds stop_time_max_;

  std::optional<child_process> process_;
  std::shared_ptr<const release> release_, last_ready_release_;
  std::shared_ptr<const release> checked_release_;  // the release of a requested restart, until its process starts
  time started_at_;
  std::optional<time> due_at_ = time();  // when the next process starts; nullopt if no start is scheduled
  std::optional<time> kill_at_;
  stop_reason stop_reason_ = stop_reason::none;
  restart_policy restart_policy_;
  bool is_ready_ = false, has_run_ = false, runs_elsewhere_ = false;
  bool is_release_unchanged_ = false;  // whether the process has the same release as the one before it
  bool is_rolled_back_ = false;        // true after a rollback: the current or the next process runs last_ready_release_
  std::uint64_t restarts_ = 0;
  std::string last_line_, last_failure_;

  liveness_policy liveness_;
  std::future<outbound::response> readiness_probe_, liveness_probe_;
  time readiness_due_at_, liveness_due_at_;

  std::optional<child_process> check_;
  time check_ends_at_;
  std::string check_output_;
  bool is_changing_ = false;
  std::string change_failure_;

  std::string awaited_;
  time awaited_since_, wait_report_due_at_;
};

/// Returns an address of the node on which another process is listening, or nullopt if all of its addresses are free.
std::optional<std::string> address_in_use(const planned_node& node);

}  // namespace crema::launch
