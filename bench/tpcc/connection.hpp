// A blocking HTTP connection to a node on this machine. It does little, so that it leaves the cores to the node.
#pragma once

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>

namespace tpcc {

class connection {
 public:
  explicit connection(int port) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    const sockaddr_in to{AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
    const int yes = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    if (::connect(socket_, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0)
      throw std::runtime_error("no node listens on port " + std::to_string(port));
  }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection() { ::close(socket_); }

  /// Both return the status.
  int get(const std::string& path) { return exchange("GET " + path + head + "\r\n"); }
  int post(const std::string& path, const std::string& json) {
    return exchange("POST " + path + head + "Content-Type: application/json\r\nContent-Length: " + std::to_string(json.size()) +
                    "\r\n\r\n" + json);
  }
  std::string_view body() const { return std::string_view(response_).substr(body_at_); }

 private:
  static constexpr const char* head = " HTTP/1.1\r\nHost: localhost\r\nAccept: application/json\r\n";

  int exchange(const std::string& request) {
    if (::send(socket_, request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request)) throw std::runtime_error("a request failed");
    response_.clear();
    while ((body_at_ = response_.find("\r\n\r\n")) == std::string::npos) receive();
    body_at_ += 4;
    const char* const length = ::strcasestr(response_.c_str(), "\r\ncontent-length:");
    if (length == nullptr) throw std::runtime_error("a response has no length");
    for (const auto whole = body_at_ + std::strtoul(length + 17, nullptr, 10); response_.size() < whole;) receive();
    return std::atoi(response_.c_str() + 9);
  }
  void receive() {
    char bytes[16384];
    const auto count = ::recv(socket_, bytes, sizeof bytes, 0);
    if (count <= 0) throw std::runtime_error("the node closed a connection");
    response_.append(bytes, static_cast<std::size_t>(count));
  }

  int socket_;
  std::string response_;
  std::size_t body_at_ = 0;
};

}  // namespace tpcc
