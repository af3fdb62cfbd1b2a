// The sandbox's process: its socket, its outgoing requests, and when it ends. All but libcurl runs on one thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <csignal>

#include "app/outbound/client.hpp"
#include "tools/sandbox/state_file.hpp"

namespace crema::sim {

class server {
 public:
  /// The command-line options, which main.cpp describes.
  struct options {
    std::string listen = "127.0.0.1:8090", state_path;
    std::vector<std::string> stripe_webhooks, toss_webhooks;
    std::uint64_t seed = 1;
    bool is_recording = false;
    int owner = 0;
    std::int64_t linger_ms = 600'000;
  };

  explicit server(options given) : options_(std::move(given)) {}

  /// Prints one line when it listens, and serves until it is stopped. Throws std::exception.
  void run();

 private:
  using steady_clock = std::chrono::steady_clock;

  bool take_address();
  void accept();
  void handle(const http_request& r, const reply::callback& done);
  void send_due_requests();
  void tick();
  void await_signal();
  bool is_orphaned() const;

  options options_;
  boost::asio::io_context io_{1};
  boost::asio::ip::tcp::acceptor acceptor_{io_};
  boost::asio::steady_timer ticker_{io_};
  boost::asio::signal_set signals_{io_, SIGINT, SIGTERM};
  sandbox sandbox_;
  std::optional<state_file> state_;
  outbound::client client_;
  steady_clock::time_point owner_seen_at_ = steady_clock::now();
  bool is_stopping_ = false;
};

}  // namespace crema::sim
