// Writes a response: validates it against the request's preconditions, compresses it, and adds the header lines that all responses share.
// It decides whether the connection closes afterwards.
//
// It runs on the connection's I/O loop.
#pragma once

#include <boost/system/error_code.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/request_reader.hpp"
#include "http/message/representation.hpp"

namespace crema::http {

/// How the client can tell where the body of a response ends.
enum class framing : std::uint8_t { length, chunked, end_of_connection };

class response_writer {
 public:
  response_writer(connection_state& connection, current_request& current, client_account& account, request_reader& reader)
      : connection_(connection), current_(current), account_(account), reader_(reader) {}

  /// Writes a complete response, and then continues with the next request or ends the connection.
  void write(response r, framing f = framing::length);
  /// Puts the head of a streamed response into the connection's buffer. The caller writes it, together with the first chunk.
  void prepare_stream(const response& head, framing f, bool ends_connection);
  /// Whether the connection closes after the current response.
  bool is_closing() const noexcept { return closing_; }
  /// Call this when the client does not get the rest of the response that write() is sending. The request was executed, so it must be
  /// logged.
  void abandon() const { current_.record_completion(body_bytes_); }

 private:
  using error_code = boost::system::error_code;

  void encode(response r, coding as);
  void send(response r, framing f);
  void append_head(const response& r, framing f);
  void on_written(const error_code& ec);

  connection_state& connection_;
  current_request& current_;
  client_account& account_;
  request_reader& reader_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  std::string& head_ = connection_.buffers.head;
  std::string& body_ = connection_.buffers.body;
  std::size_t body_bytes_ = 0;  // the size of the current response's body, which is in body_ or in static storage
  bool closing_ = false;
};

}  // namespace crema::http
