// A server that sends fixed responses, one for each connection.
#pragma once

#include <atomic>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace crema::cli {

class canned_node {
 public:
  /// `missing`: bytes that the response declares, but does not send before the connection closes.
  static std::string response(const std::string& status, const std::string& body, std::size_t missing = 0) {
    return "HTTP/1.1 " + status + "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size() + missing) + "\r\n\r\n" + body;
  }

  canned_node(const std::string& status, const std::string& body, std::size_t missing = 0)
      : canned_node(std::vector{response(status, body, missing)}) {}
  explicit canned_node(std::vector<std::string> responses)
      : acceptor_(context_, {boost::asio::ip::address_v4::loopback(), 0}), thread_([this, all = std::move(responses)] {
          for (auto next = all.begin(); next != all.end() && !is_ending_; ++next) serve(*next, requests_.emplace_back());
        }) {}
  ~canned_node() {
    is_ending_ = true;
    // Unblock the thread if a request never arrived.
    boost::system::error_code ignored;
    boost::asio::io_context own;
    boost::asio::ip::tcp::socket wake(own);
    wake.connect(acceptor_.local_endpoint(), ignored);
    wake.close(ignored);
    join();
  }
  canned_node(const canned_node&) = delete;
  canned_node& operator=(const canned_node&) = delete;

  std::string url() const { return "http://127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()); }
  /// Returns the request, once the response is sent.
  std::string request() { return requests().at(0); }
  /// Returns the requests, once all responses are sent.
  std::vector<std::string> requests() {
    join();
    return requests_;
  }

 private:
  void serve(const std::string& text, std::string& received) {
    boost::system::error_code ignored;
    auto socket = acceptor_.accept(ignored);
    boost::asio::read_until(socket, boost::asio::dynamic_buffer(received), "\r\n\r\n", ignored);
    const auto at = received.find("Content-Length: ");
    const auto head = received.find("\r\n\r\n") + 4;
    const auto wanted = at == std::string::npos ? 0 : std::stoul(received.substr(at + 16));
    while (!ignored && received.size() < head + wanted) {
      char more[512];
      received.append(more, socket.read_some(boost::asio::buffer(more), ignored));
    }
    boost::asio::write(socket, boost::asio::buffer(text), ignored);
    socket.shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
  }
  void join() {
    if (thread_.joinable()) thread_.join();
  }

  boost::asio::io_context context_;
  boost::asio::ip::tcp::acceptor acceptor_;
  std::vector<std::string> requests_;
  std::atomic<bool> is_ending_ = false;
  std::thread thread_;
};

}  // namespace crema::cli
