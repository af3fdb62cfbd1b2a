// A process of the launcher, with its output as lines. The kernel kills it when the thread that started it ends, also by SIGKILL.
//
// It stays in the launcher's process group and shares its standard input, so the terminal treats all processes as one job.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/launch/process_end.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::launch {

class child_process {
 public:
  /// The program is looked up now, as a shell does it. If that fails, the process says so and exits. `executable`: a file to run under the
  /// program's name instead. Throws std::system_error.
  child_process(std::vector<std::string> command, std::function<void(std::string_view)> on_line, const std::string& executable = {});
  /// Kills it, unless it has ended.
  ~child_process();
  child_process(const child_process&) = delete;
  child_process& operator=(const child_process&) = delete;

  pid_t pid() const noexcept { return pid_; }
  /// For poll(). Negative once the process has closed its output, which it does as it ends.
  int output() const noexcept { return output_.get(); }
  void signal(int number) const noexcept;
  /// Passes on new output. Returns how the process has ended, if it has; do not use this object after that. Does not block.
  std::optional<process_end> update();

 private:
  bool read_output();

  std::function<void(std::string_view)> on_line_;
  storage::file_descriptor output_;
  std::string unfinished_line_;
  pid_t pid_ = 0;
  bool has_ended_ = false;
};

}  // namespace crema::launch
