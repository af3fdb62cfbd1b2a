// The state of one HTTP connection that all parts of its session share: the socket with its buffers, what the session is doing, and until
// when. It makes no decisions. It runs on the connection's I/O loop, and brings results from other threads back to that loop.
//
// One deadline covers whatever the session is doing, and a watchdog timer enforces it. The timer is reset only if the new deadline is
// earlier than the timer's expiry, so a busy keep-alive connection rarely pays for a reset.
//
// The handlers of the watchdog timer and of socket operations keep the session alive, and with it all of its parts.
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "http/connection/engine.hpp"
#include "http/connection/transport.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

/// Owns a connection_state and the parts that use it. The parts report to it the events that concern more than one part.
class connection_owner : public std::enable_shared_from_this<connection_owner> {
 public:
  virtual ~connection_owner() = default;

  /// A request has been read completely.
  virtual void on_request() = 0;
  /// The input is not a valid request. The response must close the connection.
  virtual void on_protocol_error(problem p) = 0;
  virtual void on_deadline() = 0;
  /// fair_shares has evicted the connection to free a scarce resource.
  virtual void on_evicted() = 0;
  /// The previous request, if any, is complete.
  virtual void next_request() = 0;
  /// Closes the connection at once, even if the client loses a response.
  virtual void hard_close() = 0;
};

enum class session_phase : std::uint8_t { handshake, idle, reading, paused, waiting, writing, streaming, stream_idle, lingering, closed };

/// The memory of a connection that grows with its requests and responses, and so counts against the client's quota.
struct connection_buffers {
  boost::beast::flat_buffer input;
  std::string head = {}, body = {};  ///< of the response
};

class connection_state {
 public:
  connection_state(connection_owner& of, std::shared_ptr<engine> e, io_loop& on, tcp_socket accepted);

  /// Returns a pointer that keeps the session alive. A handler that holds it may capture any part of the session.
  std::shared_ptr<connection_owner> share() const { return owner.shared_from_this(); }

  session_phase phase() const noexcept { return phase_; }
  bool is(session_phase p) const noexcept { return phase_ == p; }
  void enter(session_phase next) noexcept { phase_ = next; }
  /// Begins to wait for a result. The results of earlier waits are ignored from now on.
  void begin_waiting() noexcept {
    phase_ = session_phase::waiting;
    ++turn_;
  }
  /// Ignores the result that the session has been waiting for.
  void stop_waiting() noexcept { ++turn_; }
  /// Wraps `then` in a callback that may be called on any thread. The callback runs `then` with its arguments on the session's loop. It
  /// does nothing if the session has meanwhile stopped waiting for this result, for example after a timeout. Call begin_waiting() before
  /// this function.
  ///
  /// The callback holds a weak pointer to the session, because the runtime may keep the callback longer than this server exists. `then`
  /// runs only while the session is alive, so it may capture `this`.
  template <class Then>
  auto back_on_loop(Then then) {
    return [this, weak = owner.weak_from_this(), turn = turn_, then](auto... outcome) {
      if (const auto self = weak.lock())
        loop.post_batched(shared_engine, [this, weak, turn, then, ... outcome = std::move(outcome)]() mutable {
          if (const auto s = weak.lock(); s && turn_ == turn && phase_ == session_phase::waiting) then(std::move(outcome)...);
        });
    };
  }
  /// Returns a function that may be called on any thread, and that keeps the session alive. That function runs its argument on the
  /// session's loop. It does nothing if the session has moved on meanwhile, for example because it timed out or was closed.
  std::function<void(std::function<void()>)> on_loop_afterwards();

  /// The owner's on_deadline() is called at this time, unless another deadline is set before.
  void set_deadline(steady::time_point at);
  void set_deadline_ms(std::uint32_t ms) { set_deadline(steady::now() + std::chrono::milliseconds(ms)); }
  void no_deadline() { set_deadline(steady::time_point::max()); }
  steady::time_point deadline() const noexcept { return deadline_; }
  /// How long the connection may be idle from now on. The limit is shorter when the server is near http.connectionsMax, so that idle
  /// connections do not lock out new clients.
  std::uint32_t idle_ms_max() const noexcept;

  /// Closes the socket and stops the timer, so that no handler keeps the session alive. The phase must be `closed`.
  void close();

  connection_owner& owner;
  const std::shared_ptr<engine> shared_engine;  // declared before the socket, so that it outlives the socket
  io_loop& loop;
  transport socket;
  connection_buffers buffers;
  bool has_stream = false;          ///< an event stream or a chunked response is open
  bool redirects_to_https = false;  ///< the client speaks plain HTTP on a TLS port

 private:
  void arm(steady::time_point at);

  session_phase phase_ = session_phase::idle;
  // Incremented whenever the session begins or stops waiting for a result, so that a late result can be ignored.
  std::uint64_t turn_ = 0;
  timer timer_;
  bool armed_ = false;
  std::uint64_t timer_turn_ = 0;
  steady::time_point deadline_, armed_until_;
};

}  // namespace crema::http
