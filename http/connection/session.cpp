#include "http/connection/session.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <string>
#include <utility>

#include "core/base/process/socket_owner.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

std::string address_text(const tcp::endpoint& at, bool with_port) {
  auto address = at.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) address = net::ip::make_address_v4(net::ip::v4_mapped, address.to_v6());
  auto text = address.to_string();
  if (!with_port) return text;
  return (address.is_v6() ? "[" + text + "]" : text) + ":" + std::to_string(at.port());
}

}  // namespace

session::session(std::shared_ptr<engine> e, io_loop& loop, tcp_socket socket, bool is_spare)
    : is_spare_(is_spare), connection_(*this, std::move(e), loop, std::move(socket)) {
  engine_.connections.fetch_add(1, std::memory_order_relaxed);
  engine_.recorder.connections.add(1);
}

session::~session() {
  account_.release();
  streamer_.leave_stream();
  engine_.connections.fetch_sub(1, std::memory_order_relaxed);
  engine_.recorder.connections.add(-1);
  engine_.remove_session(this);
}

void session::start() {
  net::post(connection_.socket.get_executor(), [this, self = shared_from_this()] {
    boost::system::error_code ec;
    auto& socket = connection_.socket.socket();
    socket.set_option(tcp::no_delay(true), ec);
    const auto remote = socket.remote_endpoint(ec);
    if (ec) return hard_close();  // the client has already disconnected
    request_.remote_address = address_text(remote, false);
    request_.local_authority = address_text(socket.local_endpoint(ec), true);
    if (!engine_.systems.auth.requires_credentials()) request_.is_other_user = !process::peer_is_own_user_or_root(socket.native_handle());
    request_.trusted_peer = engine_.trusted.contains(request_.remote_address);
    // Until its first request, a connection is charged to the peer's address. An idle connection of a trusted proxy is charged to no
    // client, because its next request may come from any client.
    if (!request_.trusted_peer) account_.set_payer(account_.payer_without_credentials());
    if (auto tls = engine_.tls()) return begin_handshake(std::move(tls));
    next_request();
  });
}

void session::drain() {
  net::post(connection_.socket.get_executor(), [this, self = shared_from_this()] {
    if (connection_.is(session_phase::stream_idle)) return streamer_.stream_end();
    if (waiter_.awaits_row()) return waiter_.end_wait_early();
    if (!connection_.is(session_phase::idle)) return;
    // A request may already be on its way on this idle connection. Wait briefly, so that the request still gets a response.
    connection_.set_deadline(std::min(connection_.deadline(), steady::now() + std::chrono::milliseconds(engine_.settings.drain_idle_ms)));
  });
}

void session::close() {
  net::post(connection_.socket.get_executor(), [this, self = shared_from_this()] { hard_close(); });
}

// Plain HTTP on a TLS port is redirected to https, so that no second port is needed.
void session::begin_handshake(std::shared_ptr<net::ssl::context> tls) {
  connection_.enter(session_phase::handshake);
  connection_.set_deadline_ms(engine_.settings.request_read_timeout_ms);
  connection_.socket.socket().async_wait(
      tcp::socket::wait_read, [this, self = shared_from_this(), tls = std::move(tls)](boost::system::error_code ec) mutable {
        constexpr char handshake_record = 0x16;
        char first = 0;
        if (!ec) connection_.socket.socket().receive(net::buffer(&first, 1), tcp::socket::message_peek, ec);
        if (ec || !connection_.is(session_phase::handshake)) return hard_close();
        connection_.redirects_to_https = first != handshake_record;
        request_.over_tls = true;
        if (connection_.redirects_to_https) return next_request();
        const fair_shares::turn turn{.width = handshake_seats, .wait_ms = engine_.settings.request_read_timeout_ms};
        if (account_.try_enter_turn(turn)) return perform_handshake(std::move(tls));
        account_.await_turn(turn, [this, tls](const fair_shares::retry_delay& rejected) {
          if (rejected) account_.report(quota::processor_ms);
          rejected || connection_.socket.peer()->has_disconnected() ? hard_close() : perform_handshake(tls);
        });
      });
}

void session::perform_handshake(std::shared_ptr<net::ssl::context> tls) {
  account_.who().charge(handshake_ms);
  account_.hold_buffers(0);
  connection_.enter(session_phase::handshake);
  connection_.set_deadline_ms(engine_.settings.request_read_timeout_ms);
  auto opened = [this, self = shared_from_this()](const boost::system::error_code& failed) {
    if (failed || !connection_.is(session_phase::handshake)) return hard_close();
    account_.leave_turn();
    request_.certificate_name = connection_.socket.name_of_peer();
    next_request();
  };
  // The TLS handshake runs in a separate pool if the peer is a proxy, or a client at an address that staff have not used recently. A burst
  // of such handshakes then does not delay the requests of staff.
  if (request_.trusted_peer || (account_.who() && !account_.who().shares->is_on_site(account_.who().client)))
    return connection_.socket.async_open_in(engine_.handshakes, std::move(tls), std::move(opened));
  connection_.socket.async_open(std::move(tls), std::move(opened));
}

void session::next_request() {
  executor_.reset();
  if (request_.trusted_peer) account_.set_payer({});
  current_.signed_in_or_out.reset();
  reader_.read_request();
}

void session::begin_request() {
  account_.on_request();
  current_.begin();
}

void session::on_protocol_error(problem p) {
  engine_.recorder.bad_requests.add();
  current_.at = nullptr;
  begin_request();
  p.close = true;
  writer_.write(render(p, request_));
}

void session::on_request() {
  begin_request();
  current_.keep_alive = reader_.is_keep_alive() && !is_spare_;
  if (connection_.redirects_to_https) {
    response there{308, {}, {}, {}, true};
    return writer_.write(std::move(there.header("Location", base_url(request_, {}) + request_.target)));
  }
  current_.at = engine_.systems.find(request_.target);
  if (is_spare_ && !current_.is_probe()) return reject_spare();
  admission_.admit();
}

void session::reject_spare() {
  engine_.recorder.rejected_connections.add();
  writer_.write(render(
      problem{
          problem_code::overloaded, "The node has reached its limit of open connections (http.connectionsMax). Try again later.", {}, 1000},
      request_));
}

void session::on_deadline() {
  const auto meter = account_.meter();
  switch (connection_.phase()) {
    case session_phase::handshake: engine_.recorder.timeouts_read.add(); return hard_close();
    case session_phase::idle:
      if (reader_.extend_idle_timeout()) return;
      return hard_close();  // no response is in transit, so there is no need to linger
    case session_phase::reading: engine_.recorder.timeouts_read.add(); return on_protocol_error({problem_code::request_timeout, {}});
    case session_phase::waiting: return executor_.time_out();
    case session_phase::stream_idle: return streamer_.stream_step();
    case session_phase::writing:
    case session_phase::streaming:
      engine_.recorder.timeouts_write.add();
      if (connection_.is(session_phase::writing)) writer_.abandon();
      return hard_close();
    case session_phase::lingering: return hard_close();
    case session_phase::paused:
    case session_phase::closed: return;
  }
}

void session::on_evicted() {
  if (connection_.is(session_phase::writing)) writer_.abandon();
  // Close with a TCP reset, which makes the kernel free the unsent data.
  if (connection_.is(session_phase::writing) || connection_.is(session_phase::streaming)) connection_.socket.set_reset_on_close(true);
  hard_close();
}

void session::hard_close() {
  if (connection_.is(session_phase::closed)) return;
  waiter_.stop_waiting();
  connection_.enter(session_phase::closed);
  account_.release();
  streamer_.leave_stream();
  connection_.close();
}

}  // namespace crema::http
