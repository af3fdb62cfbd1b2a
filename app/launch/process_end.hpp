#pragma once

#include <csignal>

namespace crema::launch {

/// How a process ended.
struct process_end {
  int exit_code = 0;
  int signal = 0;  ///< the signal that killed the process, or 0 if the process exited

  /// Returns whether the process stopped on purpose. Death by SIGTERM counts as clean, because a program with its own `main` may not handle
  /// that signal.
  bool is_clean() const noexcept { return signal == 0 ? exit_code == 0 : signal == SIGTERM; }
};

}  // namespace crema::launch
