#include "app/cli/launcher_socket.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <nlohmann/json.hpp>

#include <crema/external/url.hpp>
#include "app/cli/remote.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(launcher_request, is, name, number)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(launched_node, name, url, microservice, number, status, note, process, up_seconds, restarts,
                                                awaited, is_changing, failure, is_release_unchanged)

namespace {

constexpr std::size_t launcher_callers_max = 16;
constexpr std::size_t launcher_request_bytes_max = 4096, launcher_reply_bytes_max = 256U << 10U;

// Creates a socket, and calls `use` (bind or connect) on it. Returns the socket, or -1 on failure.
int open_launcher_socket(const std::string& url, int flags, std::chrono::seconds time_limit, int (*use)(int, const sockaddr*, socklen_t)) {
  const auto node = parse_url(url.find("://") == std::string::npos ? "http://" + url : url).value_or(url_parts{});
  const auto name = "crema-launcher/" + std::to_string(::geteuid()) + "/" + (node.host == "localhost" ? "127.0.0.1" : node.host) + ":" +
                    std::to_string(node.port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const int socket = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | flags, 0);
  if (socket < 0) return -1;
  const timeval limit{time_limit.count(), 0};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO}) ::setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
  if (use(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return socket;
  ::close(socket);
  return -1;
}

bool is_of_this_user(int socket) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == ::geteuid();
}

nlohmann::json launcher_reply_to(std::string_view request, const launcher_socket::handler& handle) try {
  return {{"nodes", handle(json_or_discarded(request).get<launcher_request>())}};
} catch (const std::exception& e) { return {{"rejection", e.what()}}; }

}  // namespace

launcher_socket::launcher_socket(const std::vector<std::string>& urls) {
  for (const auto& url : urls) {
    const int socket = open_launcher_socket(url, SOCK_NONBLOCK, {}, ::bind);
    if (socket < 0) continue;
    if (::listen(socket, launcher_callers_max) == 0)
      listeners_.push_back(socket);
    else
      ::close(socket);
  }
}

launcher_socket::~launcher_socket() {
  for (const int socket : descriptors()) ::close(socket);
}

std::vector<int> launcher_socket::descriptors() const {
  auto all = listeners_;
  all.insert(all.end(), callers_.begin(), callers_.end());
  return all;
}

void launcher_socket::answer(const handler& handle) {
  for (const int socket : listeners_) {
    const int caller = ::accept4(socket, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (caller < 0) continue;
    if (is_of_this_user(caller))
      callers_.push_back(caller);
    else
      ::close(caller);
  }
  for (; callers_.size() > launcher_callers_max; callers_.pop_front()) ::close(callers_.front());
  std::erase_if(callers_, [&](int caller) {
    std::array<char, launcher_request_bytes_max> request{};
    const auto size = ::recv(caller, request.data(), request.size(), 0);
    if (size < 0 && errno == EAGAIN) return false;
    if (size > 0) {
      const auto reply = dump_json(launcher_reply_to({request.data(), static_cast<std::size_t>(size)}, handle));
      ::send(caller, reply.data(), reply.size(), MSG_NOSIGNAL);
    }
    ::close(caller);
    return true;
  });
}

std::optional<std::vector<launched_node>> ask_launcher(const std::string& url, const launcher_request& request,
                                                       std::chrono::seconds time_limit) {
  const int socket = open_launcher_socket(url, 0, time_limit, ::connect);
  if (socket < 0) return std::nullopt;
  const bool is_own = is_of_this_user(socket);
  const auto sent = dump_json(request);
  std::string text(launcher_reply_bytes_max, '\0');
  const auto size = is_own && ::send(socket, sent.data(), sent.size(), MSG_NOSIGNAL) > 0 ? ::recv(socket, text.data(), text.size(), 0) : 0;
  ::close(socket);
  if (!is_own) return std::nullopt;
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  const auto reply = json_or_discarded(text);
  if (reply.contains("rejection")) throw command_failed(text_at(reply, "rejection", long_text));
  if (!reply.contains("nodes")) throw command_failed("The launcher of " + url + " does not answer. If it is suspended, resume it with fg.");
  return reply.at("nodes").get<std::vector<launched_node>>();
}

}  // namespace crema::cli
