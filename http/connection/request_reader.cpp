#include "http/connection/request_reader.hpp"

#include <algorithm>
#include <boost/beast/http/error.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/text/text.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/problem.hpp"
#include "http/settings.hpp"

namespace crema::http {

namespace {

namespace beast = boost::beast;

constexpr std::uint32_t linger_ms = 2000;
// An idle connection frees each buffer that is larger than this.
constexpr std::size_t idle_bytes_max = 4096;

}  // namespace

void request_reader::read_request() {
  parser_.reset();
  if (buffer_.size() > 0) return parse();
  if (input_ended_) return finish();
  for (auto* const text : {&connection_.buffers.body, &request_.body})
    if (text->capacity() > idle_bytes_max) std::string().swap(*text);
  if (buffer_.capacity() > idle_bytes_max) buffer_.shrink_to_fit();
  account_.hold_buffers(0);
  connection_.enter(session_phase::idle);
  has_grace_ = false;
  connection_.set_deadline_ms(connection_.idle_ms_max());
  read_some();
}

bool request_reader::extend_idle_timeout() {
  // If input has just arrived, extend the idle timeout so that the pending read can deliver it. Extend it only once, because a partial
  // TLS record may never complete.
  if (std::exchange(has_grace_, true) || !connection_.socket.has_input()) return false;
  connection_.set_deadline_ms(linger_ms);
  return true;
}

void request_reader::read_some() {
  const bool in_body = parser_ && parser_->is_header_done();
  read_pending_ = true;
  const auto room = buffer_.max_size() - buffer_.size();
  const auto bytes = std::min<std::size_t>(room, in_body ? 16384 : 4096);
  connection_.socket.async_read_some(buffer_.prepare(bytes),
                                     [this, self = connection_.share()](const error_code& ec, std::size_t n) { on_bytes(ec, n); });
}

void request_reader::on_bytes(const error_code& ec, std::size_t bytes) {
  const auto meter = account_.meter();
  read_pending_ = false;
  if (connection_.is(session_phase::lingering)) return ec ? connection_.owner.hard_close() : linger();
  if (!connection_.is(session_phase::idle) && !connection_.is(session_phase::reading)) {
    // The read timed out, and a response is being written.
    input_ended_ = input_ended_ || ec == net::error::eof;
    return;
  }
  if (ec == net::error::eof) return on_end_of_input();
  if (ec || !account_.may_keep_reading()) return connection_.owner.hard_close();
  buffer_.commit(bytes);
  parse();
}

void request_reader::on_end_of_input() {
  input_ended_ = true;
  if (connection_.is(session_phase::idle)) return finish();
  connection_.owner.on_protocol_error(
      {problem_code::bad_request, "The request ended before it was complete. Check its Content-Length, and send it again."});
}

void request_reader::parse() {
  while (parse_step()) {}
}

bool request_reader::parse_step() {
  const auto& limits = engine_.settings;
  if (!parser_) {
    // Empty lines before a request are allowed (RFC 9112, 2.2).
    const auto* text = static_cast<const char*>(buffer_.data().data());
    std::size_t blank = 0;
    while (blank < buffer_.size() && (text[blank] == '\r' || text[blank] == '\n')) ++blank;
    buffer_.consume(blank);
    if (buffer_.size() == 0) {
      connection_.owner.next_request();
      return false;
    }
    parser_.emplace(request_, limits);
    message_bytes_ = 0;
  }
  const bool in_body = parser_->is_header_done();
  if (in_body) parser_->eager(true);
  error_code ec;
  const auto used = parser_->put(buffer_.data(), ec);
  if (ec && ec != beast::http::error::need_more) {
    on_parse_error(ec);
    return false;
  }
  buffer_.consume(used);
  if (!in_body) {
    message_bytes_ += used;
    if (parser_->is_header_done() && !header_complete()) return false;
    if (!parser_->is_header_done() && message_bytes_ + buffer_.size() > limits.header_bytes_max + server_settings::credential_bytes_max) {
      on_parse_error(beast::http::error::header_limit);
      return false;
    }
  }
  if (parser_->is_done()) {
    connection_.owner.on_request();
    return false;
  }
  if (!ec && used > 0 && buffer_.size() > 0) return true;
  if (buffer_.size() >= buffer_.max_size()) {
    on_parse_error(beast::http::error::bad_chunk_extension);
    return false;
  }
  if (input_ended_) {
    on_end_of_input();
    return false;
  }
  if (!connection_.is(session_phase::reading)) {
    connection_.enter(session_phase::reading);  // one deadline covers the whole request, so a client cannot gain time by sending slowly
    connection_.set_deadline_ms(limits.request_read_timeout_ms);
  }
  account_.hold_buffers(0);
  read_some();
  return false;
}

bool request_reader::header_complete() {
  const auto& limits = engine_.settings;
  const auto credential_bytes =
      std::min<std::size_t>(request_.authorization.size() + request_.cookie.size(), server_settings::credential_bytes_max);
  if (message_bytes_ > limits.header_bytes_max + credential_bytes) {
    on_parse_error(beast::http::error::header_limit);
    return false;
  }
  if (auto p = check_header(request_, parser_->chunked())) {
    connection_.owner.on_protocol_error(std::move(*p));
    return false;
  }
  if (request_.trusted_peer && !parser_->is_done() && parser_->content_length().value_or(SIZE_MAX) > buffer_.size()) {
    // Charge the quota of the client behind the proxy before the body is read, because the proxy may relay a slow upload as it arrives.
    read_forwarded(request_, engine_.trusted);
    account_.set_payer(account_.payer_without_credentials());
  }
  if (request_.expect.empty()) return true;
  if (!equal_ignoring_case(request_.expect, "100-continue")) {
    connection_.owner.on_protocol_error({problem_code::expectation_failed, "Expect: only 100-continue is supported."});
    return false;
  }
  if (request_.version < 11 || parser_->is_done() || buffer_.size() > 0) return true;
  write_continue();
  return false;
}

void request_reader::write_continue() {
  static constexpr std::string_view interim = "HTTP/1.1 100 Continue\r\n\r\n";
  connection_.enter(session_phase::reading);
  connection_.set_deadline_ms(engine_.settings.request_read_timeout_ms);
  connection_.socket.async_write(net::buffer(interim), [this, self = connection_.share()](const error_code& ec, std::size_t) {
    if (!connection_.is(session_phase::reading)) return;
    if (ec) return connection_.owner.hard_close();
    read_some();
  });
}

void request_reader::on_parse_error(const error_code& ec) {
  if (parser_->uri_too_long()) return connection_.owner.on_protocol_error({problem_code::uri_too_long, {}});
  if (ec == beast::http::error::body_limit)
    return connection_.owner.on_protocol_error(
        {problem_code::body_too_large, "The body is larger than " + std::to_string(parser_->body_bytes_max()) + " bytes."});
  if (ec == beast::http::error::header_limit) {
    // If the request line is still incomplete, the URI is too long (414). Otherwise the headers are too large (431).
    const std::string_view seen(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    const bool line_open = message_bytes_ == 0 && seen.find('\n') == std::string_view::npos;
    return connection_.owner.on_protocol_error({line_open ? problem_code::uri_too_long : problem_code::headers_too_large, {}});
  }
  connection_.owner.on_protocol_error({problem_code::bad_request, "The request cannot be read: " + ec.message() + "."});
}

void request_reader::finish() {
  connection_.enter(session_phase::lingering);
  connection_.set_deadline_ms(linger_ms);
  connection_.socket.async_end([this, self = connection_.share()](const error_code& ec) {
    if (!connection_.is(session_phase::lingering)) return;
    if (ec || input_ended_) return connection_.owner.hard_close();
    linger();
  });
}

// Reads and discards input until the client closes. Closing a socket with unread input would reset the connection, and the client could
// lose the response that is still on its way.
void request_reader::linger() {
  // If a read is already in progress, its handler will call linger() again. Do not start a second read, which would never see the end of
  // input.
  if (read_pending_) return;
  connection_.buffers.body.resize(4096);
  auto on_read = [this, self = connection_.share()](const error_code& ec, std::size_t) {
    if (!connection_.is(session_phase::lingering)) return;
    const auto meter = account_.meter();
    if (ec || !account_.may_keep_reading()) return connection_.owner.hard_close();
    linger();
  };
  connection_.socket.socket().async_read_some(net::buffer(connection_.buffers.body), std::move(on_read));
}

void request_reader::watch_peer() {
  // TLS input cannot be peeked at. The connection ends with the stream, so any input can be read and discarded.
  if (connection_.socket.encrypted()) {
    read_pending_ = true;
    auto on_read = [this, self = connection_.share()](const error_code& ec, std::size_t) {
      read_pending_ = false;
      if (connection_.is(session_phase::lingering)) return ec ? connection_.owner.hard_close() : linger();
      const auto meter = account_.meter();
      if (connection_.has_stream) ec || !account_.may_keep_reading() ? connection_.owner.hard_close() : watch_peer();
    };
    return connection_.socket.async_read_some(net::buffer(discarded_input_), std::move(on_read));
  }
  connection_.socket.socket().async_wait(tcp::socket::wait_read, [this, self = connection_.share()](const error_code& ec) {
    if (ec || !connection_.has_stream) return;
    error_code peek_error;
    char byte = 0;
    connection_.socket.socket().non_blocking(true, peek_error);
    const auto n = connection_.socket.socket().receive(net::buffer(&byte, 1), tcp::socket::message_peek, peek_error);
    if (peek_error == net::error::would_block) return watch_peer();
    if (n == 0 || peek_error) connection_.owner.hard_close();
  });
}

}  // namespace crema::http
