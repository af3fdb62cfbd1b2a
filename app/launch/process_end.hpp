#pragma once

#include <csignal>

namespace crema::launch {

struct process_end {
  int exit_code = 0;
  int signal = 0;  ///< that has killed it; 0: it has exited

  /// A program that owns its `main` may leave SIGTERM its default action.
  bool is_clean() const noexcept { return signal == 0 ? exit_code == 0 : signal == SIGTERM; }
};

}  // namespace crema::launch
