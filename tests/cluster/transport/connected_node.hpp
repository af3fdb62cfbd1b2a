// One node's transport on loopback, which records received data, and raw peers that send handwritten frames or arbitrary bytes.
#pragma once

#include <arpa/inet.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "cluster/transport/frame.hpp"
#include "cluster/transport/peer_transport.hpp"

namespace crema::cluster {

using namespace std::chrono_literals;

inline constexpr auto patience = 20s;  // for events that take milliseconds on an idle machine

template <class Condition>
bool eventually(Condition holds) {
  const auto end = std::chrono::steady_clock::now() + patience;
  while (!holds()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(1ms);
  }
  return true;
}

class scratch_directory {
 public:
  scratch_directory() : path(std::filesystem::temp_directory_path() / "crema-peers-XXXXXX") {
    std::string name = path.string();
    if (::mkdtemp(name.data()) == nullptr) throw std::runtime_error("cannot make a directory in the temporary one");
    path = name;
  }
  ~scratch_directory() { std::filesystem::remove_all(path); }
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;

  std::filesystem::path path;
};

inline transport_settings in_plain_text(std::chrono::milliseconds silence_max = 10s) {
  transport_settings s;
  s.listen = "127.0.0.1:0";
  s.tls = false;
  s.silence_max = silence_max;
  return s;
}

struct arrived_message {
  std::string node;
  std::uint32_t channel = 0;
  std::string text;
  friend bool operator==(const arrived_message&, const arrived_message&) = default;
};

class connected_node {
 public:
  explicit connected_node(const std::string& node, const transport_settings& s = in_plain_text(), const std::string& cluster = "ours",
                          const std::string& system = "cafeteria")
      : owner{cluster, system, node, directory_.path / "arriving"}, opened(open_transport(s, owner, events())) {}

  /// Waits for `count` messages, and consumes them.
  std::vector<arrived_message> messages(std::size_t count) {
    std::unique_lock lock(mutex_);
    came_.wait_for(lock, patience, [&] { return messages_.size() >= count; });
    return std::exchange(messages_, {});
  }
  bool lost(const std::string& node) {
    std::unique_lock lock(mutex_);
    return came_.wait_for(lock, patience, [&] { return std::erase(unreachable_, node) > 0; });
  }
  std::optional<std::filesystem::path> file() {
    std::unique_lock lock(mutex_);
    if (!came_.wait_for(lock, patience, [&] { return !files_.empty(); })) return std::nullopt;
    const auto first = files_.front();
    files_.erase(files_.begin());
    return first;
  }

  peer_status to(const std::string& node) const {
    for (auto& s : on.state())
      if (s.node == node) return s;
    return {};
  }
  void dial(const std::string& node, const std::string& address) { on.set_peer(node, address); }
  bool up(const std::string& node) const {
    return eventually([&] { return to(node).up; });
  }
  bool fails(const std::string& node, const std::string& why) const {
    return eventually([&] { return to(node).last_error.find(why) != std::string::npos; });
  }
  bool rejects(const std::string& why) const {
    return eventually([&] { return on.rejected().last.find(why) != std::string::npos; });
  }
  /// Returns the result of send_file().
  std::string send_file(const std::string& node, const std::filesystem::path& file, const std::string& name) {
    std::optional<std::string> result;
    on.send_file(node, file, name, [&](const std::string& error) {
      const std::lock_guard lock(mutex_);
      result = error;
      came_.notify_all();
    });
    std::unique_lock lock(mutex_);
    REQUIRE(came_.wait_for(lock, patience, [&] { return result.has_value(); }));
    return *result;
  }

 private:
  template <class Note>
  void note(Note what) {
    const std::lock_guard lock(mutex_);
    what();
    came_.notify_all();
  }
  transport_events events() {
    return {[this](const std::string& node, std::uint32_t channel, std::string text) {
              if (text == "throw") throw std::runtime_error("as the test wants it");
              note([&] { messages_.push_back({node, channel, std::move(text)}); });
            },
            [this](const std::string& node) { note([&] { unreachable_.push_back(node); }); },
            [this](const std::string&, const std::filesystem::path& file) { note([&] { files_.push_back(file); }); }};
  }

  scratch_directory directory_;
  std::mutex mutex_;
  std::condition_variable came_;
  std::vector<arrived_message> messages_;
  std::vector<std::string> unreachable_;
  std::vector<std::filesystem::path> files_;

 public:
  const local_peer owner;
  const std::unique_ptr<peer_transport> opened;
  peer_transport& on = *opened;
};

/// One end of a connection, driven by the test.
class raw_connection {
 public:
  explicit raw_connection(int socket) : socket_(socket) {}
  explicit raw_connection(const std::string& address) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
    inet_pton(AF_INET, "127.0.0.1", &to.sin_addr);
    if (::connect(socket_, reinterpret_cast<sockaddr*>(&to), sizeof to) != 0) throw std::runtime_error("cannot connect to " + address);
  }
  ~raw_connection() { ::close(socket_); }
  raw_connection(const raw_connection&) = delete;
  raw_connection& operator=(const raw_connection&) = delete;

  /// Returns false if the peer has closed.
  bool write(std::string_view bytes) {
    while (!bytes.empty()) {
      const auto n = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (n <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(n));
    }
    return true;
  }
  bool send(const frame& f) {
    std::string bytes;
    put_frame(bytes, f);
    return write(bytes);
  }
  /// The next frame other than a ping or pong. Empty if the peer has closed.
  std::optional<frame> next() {
    while (true) {
      while (const auto f = frames_.next())
        if (f->kind != frame_kind::ping && f->kind != frame_kind::pong) return f;
      const auto room = frames_.room();
      pollfd p{socket_, POLLIN, 0};
      REQUIRE(::poll(&p, 1, static_cast<int>(std::chrono::milliseconds(patience).count())) == 1);
      const auto n = ::recv(socket_, room.data(), room.size(), 0);
      if (n <= 0) return std::nullopt;
      frames_.filled(static_cast<std::size_t>(n));
    }
  }
  /// Performs the handshake with a test node, as "n1".
  bool greet(const std::string& node, connection_purpose purpose = connection_purpose::messages, std::uint32_t silence_ms_max = 10000) {
    send({frame_kind::hello, 0, encode(hello{peer_protocol_version, "ours", "cafeteria", "n1", node, purpose, silence_ms_max})});
    const auto answer = next();
    return answer && answer->kind == frame_kind::welcome;
  }
  /// Closes abruptly, as after a network failure.
  void reset() {
    const linger at_once{1, 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    ::close(std::exchange(socket_, -1));
  }

 private:
  int socket_;
  frame_reader frames_;
};

/// A listener that the test controls.
class raw_listener {
 public:
  raw_listener() : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    inet_pton(AF_INET, "127.0.0.1", &at.sin_addr);
    socklen_t length = sizeof at;
    if (::bind(socket_, reinterpret_cast<sockaddr*>(&at), length) != 0 || ::listen(socket_, 16) != 0)
      throw std::runtime_error("cannot listen");
    ::getsockname(socket_, reinterpret_cast<sockaddr*>(&at), &length);
    address = "127.0.0.1:" + std::to_string(ntohs(at.sin_port));
  }
  ~raw_listener() { ::close(socket_); }
  raw_listener(const raw_listener&) = delete;
  raw_listener& operator=(const raw_listener&) = delete;

  int accept() const { return ::accept(socket_, nullptr, nullptr); }
  /// Accepts the next connection and completes its handshake.
  std::unique_ptr<raw_connection> welcome(std::uint32_t version = peer_protocol_version) const {
    auto c = std::make_unique<raw_connection>(accept());
    const auto greeting = c->next();
    REQUIRE((greeting && greeting->kind == frame_kind::hello));
    c->send({frame_kind::welcome, version, encode(cluster::welcome{"n2", 0})});
    return c;
  }

  std::string address;

 private:
  int socket_;
};

}  // namespace crema::cluster
