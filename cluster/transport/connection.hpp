// One framed TCP connection between two nodes, with optional TLS and an idle timeout. While a connection is open, its pending operations
// hold a shared pointer to it, so it needs no other owner. `engine` holds the state that all connections of a node share.
//
// Internal to this folder. Runs on the transport thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <exception>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/transport/frame.hpp"
#include "cluster/transport/peer_processes.hpp"
#include "cluster/transport/peer_transport.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace net = boost::asio;
using tcp = net::ip::tcp;
using error_code = boost::system::error_code;
using steady = std::chrono::steady_clock;

/// Parses "10.0.0.1:7000" or "[::1]:7000". Returns nullopt for a host name or an invalid address.
std::optional<tcp::endpoint> numeric_endpoint(const std::string& address);

/// The reason that on_closed() receives if the other end has closed or reset the connection.
inline constexpr std::string_view closed_by_peer = "it closed the connection";

class connection;

/// Implements the protocol on one connection. The connection owns its handler.
class connection_handler {
 public:
  virtual ~connection_handler() = default;
  /// Called for each received frame. If it throws decode_error, the connection is closed.
  virtual void on_frame(connection& c, const frame& f) = 0;
  /// Called when all frames that were passed to send() have been written to the socket.
  virtual void on_written(connection&) {}
  /// Called four times per idle timeout.
  virtual void on_tick(connection&) {}
  /// Called once, after all other callbacks.
  virtual void on_closed(const std::string& why) = 0;
};

class connection : public std::enable_shared_from_this<connection> {
 public:
  /// `tls` is null for an unencrypted connection. `silence_max` is the idle timeout: the longest wait for a complete frame, including the
  /// first frame.
  connection(tcp::socket socket, std::shared_ptr<net::ssl::context> tls, std::chrono::milliseconds silence_max,
             std::shared_ptr<connection_handler> handler);

  /// Connects to `address`, which is a host name or an IP address with a port, and sends the hello. The handler receives the peer's welcome
  /// as its first frame.
  void dial(const std::string& address, const hello& greeting);
  /// Starts the connection on a socket that the listener has accepted.
  void accept();

  /// Replaces the handler and the idle timeout.
  void set_connection_handler(std::shared_ptr<connection_handler> handler, std::chrono::milliseconds silence_max);
  void send(const frame& f);
  void send(std::string frames);
  bool writing() const noexcept { return !being_written_.empty(); }
  /// Suspends frame delivery and the idle timeout until resume_reading(), which must not be called from on_frame.
  void stop_reading() noexcept { reading_ = false; }
  void resume_reading();

  /// Sends the reason to the peer. The connection ends when the peer closes it, or at the idle timeout.
  void reject(const std::string& why);
  void close(const std::string& why);
  /// Whether the peer's certificate names `node`. Always true without TLS.
  bool authenticates_as(const std::string& node);
  /// Whether the TCP connection is established, and the TLS handshake, if any, is complete.
  bool has_begun() const noexcept { return begun_; }
  bool closed() const noexcept { return handler_ == nullptr; }

 private:
  template <class Next>
  auto on_success(Next next);
  void connect(const tcp::endpoint& to);
  void begin(net::ssl::stream_base::handshake_type side);
  void begin_frames();
  void read();
  void process_frames();
  bool is_from_other_user();
  void handle_frame(const frame& f);
  void write();
  void start_idle_timer();
  std::string reason_of(const error_code& e);

  tcp::socket socket_;
  tcp::resolver resolver_;
  net::steady_timer ticks_;
  const std::shared_ptr<net::ssl::context> context_;
  std::optional<net::ssl::stream<tcp::socket&>> tls_;
  std::chrono::milliseconds silence_max_;
  int idle_ticks_ = 0;                           // ticks since the last frame, not counting the time while reading was suspended
  std::shared_ptr<connection_handler> handler_;  // null once the connection is closed

  frame_reader frames_;
  bool begun_ = false;  // whether frames may be written; see has_begun()
  bool has_received_ = false;
  bool reading_ = true;
  std::string rejected_because_;
  std::string unwritten_, being_written_;
};

/// The state that all peer connections of a node share.
struct engine {
  const transport_settings settings;
  const local_peer owner;
  const transport_events events;
  std::shared_ptr<net::ssl::context> certificates;                       ///< null if TLS is disabled
  net::io_context io{1};                                                 ///< run only by the transport thread
  net::thread_pool disk{1};                                              ///< for file I/O, which may block
  std::map<std::string, std::weak_ptr<connection>> incoming_files = {};  ///< the connection that is receiving each file, by file name
  steady::time_point next_chunk_at = {};
  std::atomic<std::uint64_t> cluster_id{0};  ///< 0 until this node has a cluster
  const std::uint64_t incarnation = process::random_number();
  peer_processes processes{incarnation};
  const steady::time_point started_at = steady::now();
  bool has_compatible_peer = false;  ///< whether this node has compared its settings with a peer, and allowed no more access than that peer
  mutable mutex stop_reason_mutex = {};
  /// Why this node must stop, or empty; see rejections::of_this_node.
  std::string stop_reason_text GUARDED_BY(stop_reason_mutex) = {};

  std::string stop_reason() const {
    const lock_guard lock(stop_reason_mutex);
    return stop_reason_text;
  }

  /// Whether a peer with the cluster id `other` may belong to this node's cluster. A node that has no cluster id yet matches any cluster.
  bool is_of_cluster(std::uint64_t other) const noexcept { return other == 0 || cluster_id == 0 || other == cluster_id; }

  /// Encodes this node's shared settings for a handshake.
  std::string announce_settings() const;
  /// Compares this node's settings with the settings in a peer's handshake, and returns the differences. If this node allows more access
  /// than the peer and must therefore stop, sets `stop_reason_text`. Throws decode_error.
  std::vector<std::string> compare_settings(const std::string& node, std::string_view announced);

  std::shared_ptr<connection> dial(const std::string& address, const std::string& node, connection_purpose purpose,
                                   std::shared_ptr<connection_handler> handler, std::optional<std::uint64_t> as_incarnation = {}) {
    auto c = std::make_shared<connection>(tcp::socket(io), certificates, settings.silence_max, std::move(handler));
    const auto silence_ms_max = static_cast<std::uint32_t>(settings.silence_max.count());
    // The hello names the node that this node expects to reach. If the peer is known only by its address, that name is left empty.
    c->dial(address, {peer_protocol_version, owner.cluster, owner.system, owner.node, node == address ? std::string() : node, purpose,
                      silence_ms_max, cluster_id, owner.fixed_settings, as_incarnation.value_or(incarnation), announce_settings()});
    return c;
  }

  /// Runs `work` on the disk thread. Then calls `next` with the result on the transport thread, if the connection is still open. If `work`
  /// throws, the connection is rejected, and the peer receives the error message.
  template <class Work, class Next>
  void on_disk(connection& of, Work work, Next next) {
    net::post(disk, [this, c = of.shared_from_this(), work = std::move(work), next = std::move(next)]() mutable {
      try {
        net::post(io, [c, next = std::move(next), result = work()]() mutable {
          if (!c->closed()) next(std::move(result));
        });
      } catch (const std::exception& e) {
        net::post(io, [c, why = std::string(e.what())] { c->reject(why); });
      }
    });
  }

  /// Applies the rate limit that all file transfers share: reserves `bytes`, and returns the time at which they may be sent. A sender that
  /// was delayed may catch up by at most 20 ms.
  steady::time_point reserve(std::size_t bytes) {
    using namespace std::chrono;
    const auto at = std::max(next_chunk_at, steady::now() - milliseconds(20));
    next_chunk_at = at + nanoseconds(bytes * std::nano::den / settings.file_bytes_per_s);
    return at;
  }
};

/// Create the handlers for the two ends of a file transfer (file_transfer.cpp). The sender opens the file at once, and throws storage_error
/// if that fails. For `name` and `done`, see peer_transport::send_file(). Any thread may call these functions.
std::shared_ptr<connection_handler> make_file_sender(engine& e, const std::filesystem::path& file, std::string name,
                                                     std::function<void(const std::string& error)> done);
std::shared_ptr<connection_handler> make_file_receiver(engine& e, std::string node);

}  // namespace crema::cluster
