// A temporary directory, child processes and ports for a drill. They are released no matter how this process ends, even by SIGKILL.
//
// The kernel kills the children when their parent dies. A cleanup process waits on a pipe that the parent and all children hold open, and
// removes the directory when the last of them has exited. Use a workspace from the main thread, and create it while no other thread runs.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace crema::drill {

/// The functions throw std::system_error if the operating system does not provide a resource.
class workspace {
 public:
  workspace();
  /// Kills the children, and waits until the directory is removed.
  ~workspace();
  workspace(const workspace&) = delete;
  workspace& operator=(const workspace&) = delete;

  const std::filesystem::path& directory() const { return directory_; }
  /// Reserves a free port, and returns it as "127.0.0.1:PORT". The kernel assigns the port to no other socket, even while the child that
  /// listens on it restarts.
  std::string reserve_address();
  /// Runs this program in the directory, without the settings of the environment. Its output is appended to the file `log`.
  pid_t spawn(std::vector<std::string> arguments, const std::string& log);
  /// Returns the child's wait status if it has exited, and nullopt otherwise. Once a status is returned, `child` must not be used again.
  std::optional<int> reap(pid_t child);

 private:
  std::filesystem::path directory_;
  pid_t cleaner_ = 0;
  std::vector<int> descriptors_;  ///< the pipe and the reserved ports
  std::vector<pid_t> children_;
};

}  // namespace crema::drill
