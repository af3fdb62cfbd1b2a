#include "cluster/transport/peer_processes.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <iterator>

namespace crema::cluster {

namespace {

// A datagram socket has no queue of connections that could fill up, and its owner need not accept anything.
int open_datagram_socket() { return ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0); }

// Calls bind() or connect() with the address of a beacon. Returns 0 or the error number. The name is FROZEN.
int call_with_beacon_address(int (*call)(int, const sockaddr*, socklen_t), int socket, std::uint64_t incarnation) {
  const auto name = '\0' + ("crema-node-" + std::to_string(incarnation));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::ranges::copy(name, std::begin(address.sun_path));
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): the socket API takes every address as a sockaddr
  return call(socket, reinterpret_cast<const sockaddr*>(&address), length) == 0 ? 0 : errno;
}

// Returns 0 if the beacon exists, and ECONNREFUSED if it does not. Any other error, such as a lack of file descriptors, proves nothing.
int probe_beacon(std::uint64_t incarnation) {
  const int socket = open_datagram_socket();
  if (socket < 0) return errno;
  const int error = call_with_beacon_address(::connect, socket, incarnation);
  ::close(socket);
  return error;
}

}  // namespace

peer_processes::peer_processes(std::uint64_t own_incarnation) : beacon_(open_datagram_socket()) {
  if (beacon_ < 0) return;
  ::shutdown(beacon_, SHUT_RD);  // nothing reads the socket, so it must not queue datagrams
  call_with_beacon_address(::bind, beacon_, own_incarnation);
}

peer_processes::~peer_processes() {
  if (beacon_ >= 0) ::close(beacon_);
}

void peer_processes::add(const std::string& node, std::uint64_t incarnation) {
  const bool has_beacon = incarnation != unknown_incarnation && probe_beacon(incarnation) == 0;
  const lock_guard lock(mutex_);
  auto& added = processes_[node][incarnation];
  added.added_at = std::chrono::steady_clock::now();
  added.had_beacon = added.had_beacon || has_beacon;
}

void peer_processes::add_successor(const std::string& node, std::uint64_t incarnation, time dialled_at) {
  add(node, incarnation);
  const lock_guard lock(mutex_);
  std::erase_if(processes_[node], [&](const auto& known) { return known.first != incarnation && known.second.added_at < dialled_at; });
}

void peer_processes::record_stop(const std::string& node, std::uint64_t incarnation) {
  if (incarnation == unknown_incarnation) return;
  const lock_guard lock(mutex_);
  processes_[node][incarnation].has_stopped = true;
}

bool peer_processes::have_ended(const std::string& node) const {
  const auto has_ended = [](const auto& known) {
    const auto& [incarnation, seen] = known;
    return seen.has_stopped || (seen.had_beacon && probe_beacon(incarnation) == ECONNREFUSED);
  };
  const lock_guard lock(mutex_);
  const auto found = processes_.find(node);
  return found != processes_.end() && std::ranges::all_of(found->second, has_ended);
}

}  // namespace crema::cluster
