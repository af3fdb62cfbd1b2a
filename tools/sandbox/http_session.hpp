// One client's connection. It reads a request, with Beast's limit of 1 MiB for the body, and writes the reply before it reads the next.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <memory>
#include <sstream>

#include "tools/sandbox/reply.hpp"

namespace crema::sim {

class http_session : public std::enable_shared_from_this<http_session> {
 public:
  using handler = std::function<void(const http_request&, const reply::callback&)>;

  http_session(boost::asio::ip::tcp::socket socket, handler handle) : socket_(std::move(socket)), handle_(std::move(handle)) {}

  void read() {
    request_ = {};
    boost::beast::http::async_read(socket_, buffer_, request_, [self = shared_from_this()](boost::system::error_code error, std::size_t) {
      if (!error) self->dispatch();
    });
  }

 private:
  void dispatch() {
    http_request r{request_.method_string(), request_.target(), {}, std::move(request_.body())};
    for (const auto& field : request_) r.headers.push_back({field.name_string(), field.value()});
    handle_(r, [self = shared_from_this()](const reply& result) { self->write(result); });
  }

  void write(const reply& result) {
    if (result.lost == reply::loss::all) return socket_.close();
    const auto& [status, headers, body] = result.response;
    std::ostringstream out;
    out << "HTTP/1.1 " << status << ' ' << boost::beast::http::int_to_status(status) << "\r\n";
    for (const auto& [name, text] : headers) out << name << ": " << text << "\r\n";
    out << "Content-Length: " << body.size() << "\r\n\r\n";
    if (request_.method_string() != "HEAD") out << body.substr(0, result.lost == reply::loss::half ? body.size() / 2 : body.size());
    bytes_ = std::move(out).str();
    const bool stays_open = request_.keep_alive() && result.lost == reply::loss::none;
    boost::asio::async_write(socket_, boost::asio::buffer(bytes_),
                             [self = shared_from_this(), stays_open](boost::system::error_code error, std::size_t) {
                               if (!error && stays_open) self->read();
                             });
  }

  boost::asio::ip::tcp::socket socket_;
  handler handle_;
  boost::beast::flat_buffer buffer_;
  boost::beast::http::request<boost::beast::http::string_body> request_;
  std::string bytes_;
};

}  // namespace crema::sim
