#include "core/base/process/socket_owner.hpp"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

namespace crema::process {

namespace {

// One end of a connection, in network byte order. An IPv4 address uses only the first word.
struct connection_end {
  sa_family_t family = AF_UNSPEC;
  std::uint16_t port = 0;
  std::array<std::uint32_t, 4> address{};
};

std::optional<connection_end> end_of(int socket, int (*get_name)(int, sockaddr*, socklen_t*)) {
  union {
    sockaddr any;
    sockaddr_in v4;
    sockaddr_in6 v6;
  } name{};
  socklen_t size = sizeof name;
  if (get_name(socket, &name.any, &size) != 0) return std::nullopt;
  if (name.any.sa_family == AF_INET) return connection_end{AF_INET, name.v4.sin_port, {name.v4.sin_addr.s_addr}};
  if (name.any.sa_family != AF_INET6) return std::nullopt;
  connection_end end{AF_INET6, name.v6.sin6_port};
  std::memcpy(end.address.data(), &name.v6.sin6_addr, sizeof end.address);
  return end;
}

// Asks the kernel for the socket that is bound to `from` and connected to `to`.
std::optional<inet_diag_msg> find_socket(const connection_end& from, const connection_end& to) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } question{};
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = static_cast<std::uint8_t>(from.family);
  question.body.sdiag_protocol = IPPROTO_TCP;
  auto& id = question.body.id;
  id.idiag_sport = from.port;
  id.idiag_dport = to.port;
  std::memcpy(id.idiag_src, from.address.data(), sizeof id.idiag_src);
  std::memcpy(id.idiag_dst, to.address.data(), sizeof id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer{};
  // The kernel answers during send(), so recv() never has to wait.
  const int link = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
  if (link < 0) return std::nullopt;
  const bool is_answered = ::send(link, &question, sizeof question, 0) > 0 && ::recv(link, &answer, sizeof answer, 0) == sizeof answer;
  ::close(link);
  // If there is no such connection, the kernel may answer with a listener on the same port.
  if (!is_answered || answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || answer.body.id.idiag_dport != to.port) return std::nullopt;
  return answer.body;
}

// A socket that its process has closed lingers without an inode, and the kernel then reports root as its owner. Without this check, any
// user could pass for root by sending a request and closing the socket at once.
std::optional<uid_t> owner_if_open(uid_t owner, std::uint64_t inode) { return inode != 0 ? std::optional(owner) : std::nullopt; }

// The end of an address as /proc/net/tcp and tcp6 print it. The last word is the same for an IPv4 address and for its IPv6 form.
std::string suffix_in_proc(const connection_end& end) {
  std::array<char, sizeof "01234567:0123"> text{};
  std::snprintf(text.data(), text.size(), "%08X:%04X", end.address[end.family == AF_INET ? 0 : 3], ntohs(end.port));
  return text.data();
}

}  // namespace

std::optional<uid_t> owner_of_peer(int socket) {
  const auto own = end_of(socket, ::getsockname), peer = end_of(socket, ::getpeername);
  if (!own || !peer) return std::nullopt;
  if (const auto found = find_socket(*peer, *own)) return owner_if_open(found->idiag_uid, found->idiag_inode);
  const bool has_sock_diag = find_socket(*own, *peer).has_value();
  return has_sock_diag ? std::nullopt : owner_of_peer_in_proc(socket);
}

std::optional<uid_t> owner_of_peer_in_proc(int socket) {
  const auto own = end_of(socket, ::getsockname), peer = end_of(socket, ::getpeername);
  if (!own || !peer) return std::nullopt;
  const auto from = suffix_in_proc(*peer), to = suffix_in_proc(*own);
  for (const char* const table : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
    std::ifstream rows(table);
    for (std::string row; std::getline(rows, row);) {
      std::string local, remote, skipped;
      uid_t owner = 0;
      std::uint64_t inode = 0;
      std::istringstream columns(row);
      columns >> skipped >> local >> remote >> skipped >> skipped >> skipped >> skipped >> owner >> skipped >> inode;
      if (columns && local.ends_with(from) && remote.ends_with(to)) return owner_if_open(owner, inode);
    }
  }
  return std::nullopt;
}

bool peer_is_own_user_or_root(int socket) {
  const auto owner = owner_of_peer(socket);
  return owner == uid_t{0} || owner == ::geteuid();
}

}  // namespace crema::process
