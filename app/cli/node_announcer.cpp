#include "app/cli/node_announcer.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <sstream>

#include "app/outbound/client.hpp"

namespace crema::cli {

namespace {

constexpr timeval announcement_limit{2, 0};  // a launcher may be suspended
constexpr int announcer_backlog = 16;

// Returns a socket on which `use`, which is bind or connect, has succeeded; else -1.
int announcer_socket(const std::string& url, int flags, int (*use)(int, const sockaddr*, socklen_t)) {
  constexpr std::string_view localhost = "localhost:";
  auto authority = url.substr(url.find("//") + 2);
  if (authority.starts_with(localhost)) authority.replace(0, localhost.size(), "127.0.0.1:");
  const auto name = "crema-launcher/" + std::to_string(::geteuid()) + "/" + authority.substr(0, authority.find('/'));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const int socket = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | flags, 0);
  if (socket < 0) return -1;
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO}) ::setsockopt(socket, SOL_SOCKET, option, &announcement_limit, sizeof(timeval));
  if (use(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return socket;
  ::close(socket);
  return -1;
}

}  // namespace

node_announcer::node_announcer(const std::vector<std::string>& urls) {
  for (const auto& url : urls) {
    lines_ += url + '\n';
    const int socket = announcer_socket(url, SOCK_NONBLOCK, ::bind);
    if (socket < 0) continue;
    if (::listen(socket, announcer_backlog) == 0)
      sockets_.push_back(socket);
    else
      ::close(socket);
  }
}

node_announcer::~node_announcer() {
  for (const int socket : sockets_) ::close(socket);
}

void node_announcer::answer() const {
  for (const int socket : sockets_) {
    const int asker = ::accept4(socket, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (asker < 0) continue;
    ::send(asker, lines_.data(), lines_.size(), MSG_NOSIGNAL);
    ::close(asker);
  }
}

std::vector<std::string> announced_nodes(const std::string& url) {
  const int socket = outbound::is_loopback(url) ? announcer_socket(url, 0, ::connect) : -1;
  if (socket < 0) return {};
  ucred peer{};
  socklen_t peer_size = sizeof peer;
  std::array<char, 8192> text{};  // 64 nodes at most
  // Any user can take an abstract name.
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &peer_size) == 0 && peer.uid == ::geteuid())
    ::recv(socket, text.data(), text.size() - 1, 0);
  ::close(socket);
  std::vector<std::string> urls;
  std::istringstream lines(text.data());
  for (std::string line; std::getline(lines, line);) urls.push_back(line);
  return urls;
}

}  // namespace crema::cli
