// The request that a session is handling, what is known about it so far, and its telemetry. A session reuses one object for all its
// requests.
//
// The connection's I/O loop changes it. A pool may read it while the session waits without a deadline.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "http/connection/engine.hpp"
#include "http/connection/request_telemetry.hpp"
#include "http/connection/transport.hpp"
#include "http/handlers/router.hpp"
#include "http/message/message.hpp"
#include "http/resources/routes.hpp"

namespace crema::http {

class current_request {
 public:
  explicit current_request(engine& e) : engine_(e), id_state_(e.next_seed()) {}

  /// Starts the clock and the trace. Call this when `message` has been read, or has turned out to be invalid.
  void begin();
  /// The path without the prefix of the system that serves it.
  std::string_view path_in_system() const { return message.path().substr(at != nullptr ? at->prefix.size() : 0); }
  bool is_probe() const;
  /// Returns a function that tells, on any thread, whether this request is a read whose client has gone. Empty for other requests.
  std::function<bool()> abandonment(const transport& socket) const;

  /// Returns the error response for an exception, and logs the exception if it is unexpected.
  response failed(const std::exception& why) const;
  /// Returns the result of `make`, or the error response for its exception.
  template <class Make>
  std::invoke_result_t<Make&> guarded(Make&& make) const {
    try {
      return make();
    } catch (const std::exception& e) { return failed(e); }
  }

  /// Call this when the response goes to the socket.
  void record_span() const { engine_.recorder.record_span({message, at, route, started, status}, caller_span_); }
  /// Call this when the response has been written or abandoned.
  void record_completion(std::uint64_t bytes) const {
    engine_.recorder.record_response({message, at, route, started, status}, bytes, signed_in_or_out);
  }

  request message;
  steady::time_point started;
  bool keep_alive = true;    ///< whether another request may follow on the connection
  const site* at = nullptr;  ///< the system that serves the request; null for a server-wide path
  route_id route = 0;        ///< an index into router::templates()
  /// How far this node's replica may be behind the leader. Set only if the request accepts stale data (Crema-Read: local).
  std::optional<std::int64_t> local_read_lag_ms;
  unsigned status = 0;                          ///< of the response
  std::optional<std::string> signed_in_or_out;  ///< the principal that the response signs in or out

 private:
  engine& engine_;
  std::uint64_t id_state_;  // the state of the generator for span ids and trace ids
  // The client's span id for the current request; all zero if the request had no trace context.
  request_telemetry::span_id caller_span_{};
};

}  // namespace crema::http
