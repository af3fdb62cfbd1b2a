// The input side of a connection: reads requests within the limits on their size and time, and watches for the client's end of the
// connection. It owns the parser. All reads of the socket begin here, because only one read may be in progress.
//
// It runs on the connection's I/O loop.
#pragma once

#include <array>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <optional>

#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/parser.hpp"

namespace crema::http {

class request_reader {
 public:
  request_reader(connection_state& connection, current_request& current, client_account& account)
      : connection_(connection), current_(current), account_(account) {}

  /// Reads a request into current_request::message, and then calls the owner's on_request() or on_protocol_error(). Ends the connection if
  /// the client sends no further request.
  void read_request();
  /// Whether the request that has just been read allows another request on the connection.
  bool is_keep_alive() const { return parser_ && parser_->keep_alive(); }
  /// Call this when the idle timeout has passed. Returns false if the connection must close.
  bool extend_idle_timeout();
  /// Detects when the subscriber of a stream disconnects. Without this, only the next write would notice.
  void watch_peer();
  /// Ends the connection gracefully: half-closes it, and then lingers so that the client can read what was sent.
  void finish();

 private:
  using error_code = boost::system::error_code;

  void read_some();
  void on_bytes(const error_code& ec, std::size_t bytes);
  void on_end_of_input();
  void parse();
  bool parse_step();       // returns true if the caller should parse more of the buffer
  bool header_complete();  // returns false if an error response or 100 Continue is being written
  void write_continue();
  void on_parse_error(const error_code& ec);
  void linger();

  connection_state& connection_;
  current_request& current_;
  client_account& account_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  boost::beast::flat_buffer& buffer_ = connection_.buffers.input;
  std::optional<request_parser> parser_;
  bool has_grace_ = false;  // the idle timeout has passed, and was extended once because input had arrived
  bool read_pending_ = false;
  bool input_ended_ = false;       // the client has half-closed
  std::size_t message_bytes_ = 0;  // the bytes of the current header that have been parsed
  std::array<char, 256> discarded_input_{};
};

}  // namespace crema::http
