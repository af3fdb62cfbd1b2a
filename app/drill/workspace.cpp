#include "app/drill/workspace.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>
#include <system_error>

namespace crema::drill {

namespace {

[[noreturn]] void throw_errno(const std::string& action) { throw std::system_error(errno, std::generic_category(), "cannot " + action); }

[[noreturn]] void remove_when_closed(int pipe_end, const std::filesystem::path& directory) {
  // The cleanup process must survive a signal to the drill's process group, or to all processes with the program's name.
  setsid();
  prctl(PR_SET_NAME, "drill-cleanup");
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) std::signal(number, SIG_IGN);
  for (char unused = 0; read(pipe_end, &unused, 1) < 0 && errno == EINTR;) {}
  std::error_code error;
  std::filesystem::remove_all(directory, error);
  _exit(error ? EXIT_FAILURE : EXIT_SUCCESS);
}

// Returns this process's environment without Crema's settings. A user's settings could connect the drill's nodes to real data, or to a real
// payment provider.
std::vector<char*> environment_without_settings() {
  // Lets the drill change settings that are normally fixed, because its nodes are smaller than real ones.
  static std::string vary_constants = "CREMA_VARY_CONSTANTS=yes";
  std::vector<char*> kept{vary_constants.data()};
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (const std::string_view text = *entry;
        text.starts_with("CREMA_TIMEOUT_FACTOR=") ||
        (!text.starts_with("CREMA_") && !text.starts_with("OTEL_") && !text.starts_with("NOTIFY_SOCKET=")))
      kept.push_back(*entry);
  kept.push_back(nullptr);
  return kept;
}

}  // namespace

workspace::workspace() {
  const char* const chosen = std::getenv("TMPDIR");
  const auto parent = std::filesystem::absolute(chosen != nullptr && *chosen != '\0' ? chosen : "/tmp");
  auto name = (parent / "crema-drill-XXXXXX").string();
  if (mkdtemp(name.data()) == nullptr) throw_errno("create a directory in " + parent.string() + " (set TMPDIR to use another place)");
  directory_ = name;
  std::signal(SIGCHLD, SIG_DFL);  // an inherited SIG_IGN would discard the children's exit statuses
  int ends[2];
  if (pipe(ends) != 0 || (cleaner_ = fork()) < 0) {
    rmdir(name.c_str());
    throw_errno("start the cleanup process");
  }
  if (cleaner_ == 0) {
    close(ends[1]);
    remove_when_closed(ends[0], directory_);
  }
  close(ends[0]);
  descriptors_.push_back(ends[1]);
}

workspace::~workspace() {
  for (const auto child : children_) kill(child, SIGKILL);
  for (const auto child : children_) waitpid(child, nullptr, 0);
  for (const auto descriptor : descriptors_) close(descriptor);
  waitpid(cleaner_, nullptr, 0);
}

// Reserves the port by binding a socket that never listens. A node can still listen on that port, because both sockets have SO_REUSEADDR.
std::string workspace::reserve_address() {
  const int holder = descriptors_.emplace_back(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)), on = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (holder < 0 || ::bind(holder, generic, size) != 0 || getsockname(holder, generic, &size) != 0 ||
      setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0)
    throw_errno("reserve a port on 127.0.0.1");
  return "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
}

pid_t workspace::spawn(std::vector<std::string> arguments, const std::string& log) {
  auto program = std::filesystem::read_symlink("/proc/self/exe").string();
  std::vector<char*> argv{program.data()};
  for (auto& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  const auto environment = environment_without_settings();
  const pid_t parent = getpid(), child = fork();
  if (child < 0) throw_errno("start " + program);
  if (child > 0) return children_.emplace_back(child);

  // Other threads may have held locks at the fork, so only system calls are safe here.
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const rlimit no_core_dump{};  // a drill crashes nodes on purpose
  setrlimit(RLIMIT_CORE, &no_core_dump);
  if (getppid() != parent || chdir(directory_.c_str()) != 0) _exit(EXIT_FAILURE);
  const int output = open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (dup2(output, STDOUT_FILENO) >= 0 && dup2(output, STDERR_FILENO) >= 0) execve(argv[0], argv.data(), environment.data());
  _exit(EXIT_FAILURE);
}

std::optional<int> workspace::reap(pid_t child) {
  int status = 0;
  if (waitpid(child, &status, WNOHANG) != child) return std::nullopt;
  std::erase(children_, child);
  return status;
}

}  // namespace crema::drill
