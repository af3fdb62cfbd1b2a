#include "app/launch/child_process.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

namespace crema::launch {

namespace {

constexpr std::size_t line_bytes_max = 64U << 10U;  // a longer line is split
constexpr int not_executed = 127;                   // the exit code if the program cannot be executed, as in a shell

// Runs in the child after fork(). Calling unsetenv() is safe here: no other thread of the launcher changes the environment, so no thread
// holds the environment's lock at the fork.
[[noreturn]] void become_child(const process_command& command, char* const* argv, int output, pid_t launcher) {
  // Have the kernel kill this process when the launcher dies. SIGTERM would not be enough: if the process hung during its shutdown, no
  // launcher would be left to kill it.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != launcher || ::dup2(output, STDOUT_FILENO) < 0 || ::dup2(output, STDERR_FILENO) < 0) ::_exit(not_executed);
  sigset_t none;
  sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::unsetenv("NOTIFY_SOCKET");  // only the launcher notifies the service manager
  if (command.directory.empty() || ::chdir(command.directory.c_str()) == 0)
    ::execvp(command.executable.empty() ? argv[0] : command.executable.c_str(), argv);
  std::perror(argv[0]);
  ::_exit(not_executed);
}

}  // namespace

child_process::child_process(process_command command, std::function<void(std::string_view)> on_line) : on_line_(std::move(on_line)) {
  std::vector<char*> argv;
  argv.reserve(command.words.size() + 1);
  for (auto& word : command.words) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "cannot create a pipe");
  output_.reset(ends[0]);
  const storage::file_descriptor write_end(ends[1]);
  ::fcntl(output_.get(), F_SETFL, O_NONBLOCK);
  const auto launcher = ::getpid();
  pid_ = ::fork();
  if (pid_ < 0) throw std::system_error(errno, std::generic_category(), "cannot start " + command.words.front());
  if (pid_ == 0) become_child(command, argv.data(), write_end.get(), launcher);
}

child_process::~child_process() {
  if (has_ended_) return;
  signal(SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

void child_process::signal(int number) const noexcept { ::kill(pid_, number); }

std::optional<process_end> child_process::update() {
  read_output();
  int status = 0;
  if (::waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
  has_ended_ = true;
  while (read_output()) {}
  if (!unfinished_line_.empty()) on_line_(unfinished_line_);
  return WIFSIGNALED(status) ? process_end{.signal = WTERMSIG(status)} : process_end{.exit_code = WEXITSTATUS(status)};
}

// Reads the available output. Returns whether any output was read.
bool child_process::read_output() {
  if (output_.get() < 0) return false;
  std::array<char, 16U << 10U> buffer{};
  const auto size = ::read(output_.get(), buffer.data(), buffer.size());
  if (size == 0) output_.reset();
  if (size <= 0) return false;
  for (const char c : std::string_view(buffer.data(), static_cast<std::size_t>(size))) {
    if (c != '\n') unfinished_line_ += c;
    if (c == '\n' || unfinished_line_.size() == line_bytes_max) on_line_(std::exchange(unfinished_line_, {}));
  }
  return true;
}

}  // namespace crema::launch
