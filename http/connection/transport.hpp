// The byte stream of one connection, plain or TLS. Used by http/ and the Kafka listener, on the connection's loop only.
//
// At most one read and one write may be in progress at a time.
#pragma once

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/tls/certificates.hpp"
#include "core/ports/caller.hpp"
#include "http/connection/engine.hpp"
#include "http/settings.hpp"

namespace crema::http {

class transport {
 public:
  explicit transport(tcp_socket socket) : socket_(std::move(socket)) {}
  ~transport() { peer_->forget(); }

  executor get_executor() { return socket_.get_executor(); }
  /// The underlying socket.
  tcp_socket& socket() noexcept { return socket_; }
  bool encrypted() const noexcept { return tls_.has_value(); }

  /// Switches to TLS and performs the server handshake.
  template <class Handler>
  void async_open(std::shared_ptr<net::ssl::context> with, Handler handler) {
    context_ = std::move(with);
    tls_.emplace(socket_, *context_);
    tls_->async_handshake(net::ssl::stream_base::server, std::move(handler));
  }
  /// Like async_open(), but computes the handshake in `pool`, because it would delay the loop for milliseconds. `handler` runs on the loop,
  /// and must keep this transport alive. Until `handler` runs, only close() may be called.
  template <class Handler>
  void async_open_in(net::thread_pool& pool, std::shared_ptr<net::ssl::context> with, Handler handler) {
    is_in_pool_ = true;
    auto back = [this, loop = net::make_work_guard(get_executor()), on_loop = std::move(handler)](boost::system::error_code ec) mutable {
      net::post(loop.get_executor(), [this, ec, done = std::move(on_loop)] {
        is_in_pool_ = false;
        done(ec);
      });
    };
    async_open(std::move(with), net::bind_executor(pool.get_executor(), std::move(back)));
  }
  /// The name in the client's certificate; empty if it presented none.
  std::string name_of_peer() { return tls_ ? tls::name_of_peer(tls_->native_handle()) : std::string(); }
  template <class Buffers, class Handler>
  void async_read_some(const Buffers& to, Handler handler) {
    assert_that(!is_in_pool_, "nothing is read while another thread performs the handshake");
    tls_ ? tls_->async_read_some(to, std::move(handler)) : socket_.async_read_some(to, std::move(handler));
  }
  /// Writes all bytes.
  template <class Buffers, class Handler>
  void async_write(const Buffers& from, Handler handler) {
    assert_that(!is_in_pool_, "nothing is written while another thread performs the handshake");
    tls_ ? net::async_write(*tls_, from, std::move(handler)) : net::async_write(socket_, from, std::move(handler));
  }
  /// Shuts down the sending side of the connection, and then calls `handler(error_code)`. With TLS, this waits for the peer's close_notify.
  template <class Handler>
  void async_end(Handler handler) {
    if (tls_) return tls_->async_shutdown(std::move(handler));
    boost::system::error_code ec;
    socket_.shutdown(tcp::socket::shutdown_send, ec);
    handler(ec);
  }
  /// Whether unread input is available.
  bool has_input() {
    boost::system::error_code ec;
    if (socket_.available(ec) > 0) return true;
    return tls_ && (SSL_has_pending(tls_->native_handle()) == 1 || BIO_ctrl_pending(SSL_get_rbio(tls_->native_handle())) > 0);
  }
  /// Returns an object through which other threads can check whether the client has disconnected. A half-closed connection counts as
  /// disconnected, even if input is still unread. The object may outlive this transport.
  std::shared_ptr<const caller> peer() const { return peer_; }
  /// Sets whether closing the socket sends a TCP reset, even if the process dies. The peer then reads an error instead of a normal end of
  /// input.
  void set_reset_on_close(bool resets) {
    boost::system::error_code ec;
    socket_.set_option(net::socket_base::linger(resets, 0), ec);
  }
  /// Keeps the kernel from buffering megabytes for a peer that does not read. The data stay in the caller's buffer, where they count
  /// against the client's memory quota.
  void limit_unsent_bytes();
  void close() {
    peer_->forget();
    boost::system::error_code ec;
    if (is_in_pool_)
      ::shutdown(socket_.native_handle(), SHUT_RDWR);  // ends the handshake; the destructor closes the socket
    else
      socket_.close(ec);
  }

 private:
  class remote_end final : public caller {
   public:
    explicit remote_end(int descriptor) : descriptor_(descriptor) {}
    bool has_disconnected() const override;
    /// Marks the peer as disconnected. Call it before the descriptor is closed, because the descriptor's number may then be reused.
    void forget();

   private:
    mutable mutex mutex_;
    int descriptor_ GUARDED_BY(mutex_);
  };

  tcp_socket socket_;
  const std::shared_ptr<remote_end> peer_ = std::make_shared<remote_end>(socket_.native_handle());
  std::shared_ptr<net::ssl::context> context_;  // declared before tls_, so that it outlives the stream
  std::optional<net::ssl::stream<tcp_socket&>> tls_;
  bool is_in_pool_ = false;
};

/// Creates the server's TLS context. It allows TLS 1.2 and later, and only authenticated ciphers with forward secrecy. Returns null if no
/// certificate is configured. Throws std::invalid_argument, whose message names the invalid setting.
std::shared_ptr<boost::asio::ssl::context> make_tls(const server_settings& settings);

}  // namespace crema::http
