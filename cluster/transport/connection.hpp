// One framed TCP connection between two nodes, with optional TLS and an idle timeout. It keeps itself alive while it is open. The engine
// holds the state that all connections of a node share.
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

/// The reason of a connection that its other end has closed or reset.
inline constexpr std::string_view closed_by_peer = "it closed the connection";

class connection;

/// The protocol handler of a connection, which owns it.
class connection_handler {
 public:
  virtual ~connection_handler() = default;
  /// A decode_error that it throws closes the connection.
  virtual void on_frame(connection& c, const frame& f) = 0;
  /// All that was sent is written.
  virtual void on_written(connection&) {}
  /// Called four times per idle timeout.
  virtual void on_tick(connection&) {}
  /// Called once, after all other callbacks.
  virtual void on_closed(const std::string& why) = 0;
};

class connection : public std::enable_shared_from_this<connection> {
 public:
  /// `tls`: null for plain text. `silence_max`: the longest wait for a complete frame, including the first.
  connection(tcp::socket socket, std::shared_ptr<net::ssl::context> tls, std::chrono::milliseconds silence_max,
             std::shared_ptr<connection_handler> user);

  /// `address`: a name or a number, and a port. The user gets the welcome as its first frame.
  void dial(const std::string& address, const hello& greeting);
  /// Starts on a socket that the peer has connected.
  void accept();

  /// Replaces the handler and the idle timeout.
  void set_connection_handler(std::shared_ptr<connection_handler> user, std::chrono::milliseconds silence_max);
  void send(const frame& f);
  void send(std::string frames);
  bool writing() const noexcept { return !being_written_.empty(); }
  /// Suspends frame delivery and the idle timeout until resume_reading(), which must not be called from on_frame.
  void stop_reading() noexcept { reading_ = false; }
  void resume_reading();

  /// Sends the reason to the peer. The peer then closes the connection, or it times out.
  void refuse(const std::string& why);
  void close(const std::string& why);
  /// Whether the peer's certificate names `node`. Always true without TLS.
  bool authenticates_as(const std::string& node);
  /// Whether it is connected, and TLS is set up.
  bool has_begun() const noexcept { return begun_; }
  bool closed() const noexcept { return user_ == nullptr; }

 private:
  template <class Next>
  auto on_success(Next next);
  void connect(const tcp::endpoint& to);
  void begin(net::ssl::stream_base::handshake_type side);
  void begin_frames();
  void read();
  void take_frames();
  void take(const frame& f);
  void write();
  void watch();
  std::string reason_of(const error_code& e);

  tcp::socket socket_;
  tcp::resolver resolver_;
  net::steady_timer ticks_;
  const std::shared_ptr<net::ssl::context> context_;
  std::optional<net::ssl::stream<tcp::socket&>> tls_;
  std::chrono::milliseconds silence_max_;
  int idle_ticks_ = 0;                        // while it was reading, since the last frame
  std::shared_ptr<connection_handler> user_;  // none: closed

  frame_reader frames_;
  bool begun_ = false;  // frames may go
  bool reading_ = true;
  std::string refused_because_;
  std::string unwritten_, being_written_;
};

struct engine {
  const transport_settings settings;
  const local_peer owner;
  const transport_events events;
  std::shared_ptr<net::ssl::context> certificates;                       ///< none: in plain text
  net::io_context io{1};                                                 ///< run only by the transport thread
  net::thread_pool disk{1};                                              ///< for file I/O, which may block
  std::map<std::string, std::weak_ptr<connection>> incoming_files = {};  ///< files, by name
  steady::time_point next_chunk_at = {};
  std::atomic<std::uint64_t> cluster_id{0};  ///< 0: none yet
  const std::uint64_t incarnation = process::random_number();
  const steady::time_point started_at = steady::now();
  bool has_met_peer = false;  ///< one whose settings did not refuse this node
  mutable mutex objection_mutex = {};
  std::string objection_to_self GUARDED_BY(objection_mutex) = {};  ///< as refusals::of_this_node

  std::string objection() const {
    const lock_guard lock(objection_mutex);
    return objection_to_self;
  }

  /// Whether this node and another one belong together, as far as both know.
  bool is_of_cluster(std::uint64_t other) const noexcept { return other == 0 || cluster_id == 0 || other == cluster_id; }

  /// For a handshake.
  std::string announce_settings() const;
  /// Compares the settings in a peer's handshake, and returns the differences. Sets `objection_to_self`. Throws decode_error.
  std::vector<std::string> compare_settings(const std::string& node, std::string_view announced);

  std::shared_ptr<connection> dial(const std::string& address, const std::string& node, connection_purpose purpose,
                                   std::shared_ptr<connection_handler> user, std::optional<std::uint64_t> as_incarnation = {}) {
    auto c = std::make_shared<connection>(tcp::socket(io), certificates, settings.silence_max, std::move(user));
    const auto silence_ms_max = static_cast<std::uint32_t>(settings.silence_max.count());
    // A peer known only by its address may have any name.
    c->dial(address, {peer_protocol_version, owner.cluster, owner.system, owner.node, node == address ? std::string() : node, purpose,
                      silence_ms_max, cluster_id, owner.fixed_settings, as_incarnation.value_or(incarnation), announce_settings()});
    return c;
  }

  /// Does `work` on the disk's thread, then `next` with its result, if the connection is still open. Where `work` throws, the other side is
  /// told.
  template <class Work, class Next>
  void on_disk(connection& of, Work work, Next next) {
    net::post(disk, [this, c = of.shared_from_this(), work = std::move(work), next = std::move(next)]() mutable {
      try {
        net::post(io, [c, next = std::move(next), result = work()]() mutable {
          if (!c->closed()) next(std::move(result));
        });
      } catch (const std::exception& e) {
        net::post(io, [c, why = std::string(e.what())] { c->refuse(why); });
      }
    });
  }

  /// Rate limit across all file transfers: returns when `bytes` may be sent. A late sender may catch up a little.
  steady::time_point reserve(std::size_t bytes) {
    using namespace std::chrono;
    const auto at = std::max(next_chunk_at, steady::now() - milliseconds(20));
    next_chunk_at = at + nanoseconds(bytes * std::nano::den / settings.file_bytes_per_s);
    return at;
  }
};

/// The two ends of a file's connection (file_transfer.cpp). The sender opens the file at once, or throws storage_error.
/// `name` and `done`: as of peer_transport::send_file(). Any thread may make one.
std::shared_ptr<connection_handler> make_file_sender(engine& e, const std::filesystem::path& file, std::string name,
                                                     std::function<void(const std::string& error)> done);
std::shared_ptr<connection_handler> make_file_receiver(engine& e, std::string node);

}  // namespace crema::cluster
