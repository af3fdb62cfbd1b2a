#include "cluster/transport/connection.hpp"

#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/write.hpp>
#include <utility>

#include "cluster/transport/settings_comparison.hpp"
#include "core/base/process/socket_owner.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

namespace ssl = net::ssl;

// The limit on unsent bytes in the kernel. With more, a heartbeat could wait behind seconds of other messages.
constexpr int unsent_in_system_bytes = 128 << 10;
// The limit on buffered output: one batch of messages, plus pongs. Exceeding it means that the peer sends but does not read.
constexpr std::size_t unwritten_bytes_max = 1U << 20U;
constexpr int ticks_of_silence = 4;

void send_without_delay(tcp::socket& socket) {
  error_code ignored;  // if the connection has already ended, the next read reports that
  socket.set_option(tcp::no_delay(true), ignored);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_in_system_bytes, sizeof unsent_in_system_bytes);
}

std::pair<std::string, std::string> host_and_port(const std::string& address) {
  const auto colon = std::min(address.rfind(':'), address.size());
  const auto host = address.substr(0, colon), port = address.substr(std::min(colon + 1, address.size()));
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  return {bracketed ? host.substr(1, host.size() - 2) : host, port};
}

}  // namespace

std::optional<tcp::endpoint> numeric_endpoint(const std::string& address) {
  const auto [host, port] = host_and_port(address);
  error_code e;
  const auto numeric = net::ip::make_address(host, e);
  const auto number = number_from<std::uint16_t>(port);
  if (e || !number) return std::nullopt;
  return tcp::endpoint(numeric, *number);
}

connection::connection(tcp::socket socket, std::shared_ptr<ssl::context> tls, std::chrono::milliseconds silence_max,
                       std::shared_ptr<connection_handler> handler)
    : socket_(std::move(socket)),
      resolver_(socket_.get_executor()),
      ticks_(socket_.get_executor()),
      context_(std::move(tls)),
      silence_max_(silence_max),
      handler_(std::move(handler)) {}

// A completion handler that keeps the connection alive. An error closes the connection, and `next` runs only on an open one.
template <class Next>
auto connection::on_success(Next next) {
  return [self = shared_from_this(), next](const error_code& e, const auto&... results) {
    if (self->closed()) return;
    if (e) return self->close(self->reason_of(e));
    next(results...);
  };
}

void connection::dial(const std::string& address, const hello& greeting) {
  start_idle_timer();
  send({frame_kind::hello, 0, encode(greeting)});
  if (const auto to = numeric_endpoint(address)) return connect(*to);  // skip the resolver, which handles only one name at a time
  const auto [host, port] = host_and_port(address);
  // Pick one of the resolved addresses at random, so that the next attempt may use another address if this address does not answer.
  const auto connect_to_any = [this](const tcp::resolver::results_type& found) {
    const auto one = static_cast<std::size_t>(steady::now().time_since_epoch().count()) % found.size();
    connect(std::next(found.begin(), static_cast<std::ptrdiff_t>(one))->endpoint());
  };
  resolver_.async_resolve(host, port, on_success(connect_to_any));
}

void connection::connect(const tcp::endpoint& to) {
  socket_.async_connect(to, on_success([this] { begin(ssl::stream_base::client); }));
}

void connection::accept() {
  start_idle_timer();
  begin(ssl::stream_base::server);
}

void connection::begin(ssl::stream_base::handshake_type side) {
  send_without_delay(socket_);
  if (!context_) return begin_frames();
  tls_.emplace(socket_, *context_);
  tls_->async_handshake(side, on_success([this] { begin_frames(); }));
}

void connection::begin_frames() {
  begun_ = true;
  write();
  read();
}

void connection::set_connection_handler(std::shared_ptr<connection_handler> handler, std::chrono::milliseconds silence_max) {
  handler_ = std::move(handler);
  silence_max_ = silence_max;
  idle_ticks_ = 0;
  start_idle_timer();
}

void connection::read() {
  const auto room = frames_.room();
  auto done = on_success([this](std::size_t bytes) {
    frames_.filled(bytes);
    process_frames();
  });
  if (tls_)
    tls_->async_read_some(net::buffer(room.data(), room.size()), std::move(done));
  else
    socket_.async_read_some(net::buffer(room.data(), room.size()), std::move(done));
}

void connection::process_frames() {
  try {
    while (!closed() && reading_) {
      const auto f = frames_.next();
      if (!f) return read();
      if (!rejected_because_.empty()) continue;
      idle_ticks_ = 0;
      handle_frame(*f);
    }
  } catch (const decode_error& e) { close(e.what()); }
}

// Without TLS, a loopback connection is accepted only from the users who could also read this node's files.
bool connection::is_from_other_user() {
  error_code unknown;
  const auto is_local = socket_.local_endpoint(unknown).address().is_loopback();
  return !context_ && is_local && !process::peer_is_own_user_or_root(socket_.native_handle());
}

void connection::handle_frame(const frame& f) {
  // This check waits for the first frame, because a dialed socket has no owner until the peer has accepted it.
  if (!std::exchange(has_received_, true) && is_from_other_user())
    return close("it is not a running program of root or of this node's user; nodes of different users need cluster.tls");
  if (f.kind == frame_kind::rejected) return close("it rejected: " + std::string(f.payload.substr(0, 1000)));
  if (f.kind == frame_kind::welcome && f.number != peer_protocol_version)
    return close("it uses version " + std::to_string(f.number) + " of the peer protocol, this node " +
                 std::to_string(peer_protocol_version));
  if (f.kind == frame_kind::welcome)
    if (const auto node = decode<welcome>(f.payload).node; !authenticates_as(node))
      return close("its certificate is not that of node " + node);
  const auto handler = handler_;  // keeps the handler alive, because it may replace itself or close the connection
  handler->on_frame(*this, f);
}

void connection::resume_reading() {
  if (closed() || std::exchange(reading_, true)) return;
  process_frames();
}

void connection::send(const frame& f) {
  put_frame(unwritten_, f);
  if (unwritten_.size() > unwritten_bytes_max) return close("it sends requests, but does not read the responses");
  write();
}

void connection::send(std::string frames) {
  unwritten_ = unwritten_.empty() ? std::move(frames) : std::move(unwritten_) + frames;
  write();
}

void connection::write() {
  if (closed() || !begun_ || writing() || unwritten_.empty()) return;
  being_written_.swap(unwritten_);
  auto done = on_success([this](std::size_t) {
    being_written_.clear();
    if (!unwritten_.empty()) return write();
    const auto handler = handler_;
    handler->on_written(*this);
  });
  if (tls_)
    net::async_write(*tls_, net::buffer(being_written_), std::move(done));
  else
    net::async_write(socket_, net::buffer(being_written_), std::move(done));
}

// The idle timeout counts timer ticks instead of measuring time. So a pause of this process counts as only one tick, and the connection
// reads its pending input before it can time out. Each call cancels the previous timer.
void connection::start_idle_timer() {
  ticks_.expires_after(silence_max_ / ticks_of_silence);
  ticks_.async_wait([self = shared_from_this()](const error_code& e) {
    if (e || self->closed()) return;
    if (self->reading_ && ++self->idle_ticks_ == ticks_of_silence)
      return self->close("no answer for " + std::to_string(self->silence_max_.count()) + " ms");
    self->start_idle_timer();
    const auto handler = self->handler_;
    if (self->begun_) handler->on_tick(*self);
  });
}

void connection::reject(const std::string& why) {
  if (closed()) return;
  rejected_because_ = why;
  send({frame_kind::rejected, 0, std::string_view(why).substr(0, frame_payload_max)});
  // Keep reading until the peer closes. Closing with unread input would reset the connection, and the peer would not receive the reason.
  resume_reading();
}

void connection::close(const std::string& why) {
  const auto handler = std::exchange(handler_, nullptr);
  if (!handler) return;
  error_code ignored;
  socket_.close(ignored);
  resolver_.cancel();
  ticks_.cancel();
  handler->on_closed(rejected_because_.empty() ? why : rejected_because_);
}

bool connection::authenticates_as(const std::string& node) {
  if (!tls_) return true;
  auto* const certificate = SSL_get0_peer_certificate(tls_->native_handle());
  constexpr unsigned flags = X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT | X509_CHECK_FLAG_NO_WILDCARDS;
  return certificate != nullptr && X509_check_host(certificate, node.data(), node.size(), flags, nullptr) == 1;
}

std::string connection::reason_of(const error_code& e) {
  if (e == net::error::eof || e == ssl::error::stream_truncated || e == net::error::connection_reset || e == net::error::broken_pipe)
    return std::string(closed_by_peer);
  // OpenSSL's error says that a certificate was not trusted; the verify result says why.
  const long verify_result = tls_ ? SSL_get_verify_result(tls_->native_handle()) : X509_V_OK;
  return verify_result == X509_V_OK ? e.message() : e.message() + ": " + X509_verify_cert_error_string(verify_result);
}

std::string engine::announce_settings() const {
  if (settings.shared.empty()) return {};
  const auto up_ms = static_cast<std::uint64_t>((steady::now() - started_at) / std::chrono::milliseconds(1));
  return encode(announced_settings{up_ms, without_defaults(settings.shared)});
}

// A node whose settings allow more access than its peer's must stop.
//
// The exception is a node that was already connected to its cluster before the peer started. Without this exception, restarting one node
// with stricter settings would stop all other nodes.
//
// It is not enough for the exception that the node has started before the peer. If that were enough, the start order would decide which
// nodes stop when a whole cluster starts.
std::vector<std::string> engine::compare_settings(const std::string& node, std::string_view announced) {
  if (announced.empty() || settings.shared.empty() || node == owner.node || !stop_reason().empty()) return {};
  const auto other = decode<announced_settings>(announced);
  const auto up_ms = static_cast<std::uint64_t>((steady::now() - started_at) / std::chrono::milliseconds(1));
  const bool was_member_first = has_compatible_peer && cluster_id != 0 && up_ms > other.up_ms;
  if (auto stop_reason = was_member_first ? std::nullopt : check_openness(settings, other.changed, "on " + node)) {
    const lock_guard lock(stop_reason_mutex);
    stop_reason_text = std::move(*stop_reason);
    return {};
  }
  has_compatible_peer = true;
  return differences(settings.shared, "on " + owner.node, other.changed, "on " + node);
}

}  // namespace crema::cluster
