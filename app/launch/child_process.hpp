// A child process of the launcher, whose output is delivered line by line. The kernel kills the child when the thread that started it ends,
// even if the launcher is killed with SIGKILL.
//
// The child stays in the launcher's process group and shares its standard input, so the terminal treats all processes as one job.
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

struct process_command {
  std::vector<std::string> words;
  std::string executable{};  ///< the file to execute; if empty, PATH is searched for the first word, as a shell does
  std::string directory{};   ///< the working directory; if empty, that of this process

  friend bool operator==(const process_command&, const process_command&) = default;
};

class child_process {
 public:
  /// If the program cannot be executed, the child prints an error and exits. Throws std::system_error.
  child_process(process_command command, std::function<void(std::string_view)> on_line);
  /// Kills the process, unless it has already exited.
  ~child_process();
  child_process(const child_process&) = delete;
  child_process& operator=(const child_process&) = delete;

  pid_t pid() const noexcept { return pid_; }
  /// Returns the file descriptor of the process's output, for poll(). It is negative once the process has closed its output, which happens
  /// when the process exits.
  int output() const noexcept { return output_.get(); }
  void signal(int number) const noexcept;
  /// Passes new output to `on_line`. If the process has exited, returns how it ended; do not use this object after that. Does not block.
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
