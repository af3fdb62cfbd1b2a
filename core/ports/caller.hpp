#pragma once

#include <crema/result.hpp>

namespace crema {

/// Represents a client that is waiting for a response. Before a queue starts work that has waited, it checks whether the client is still
/// connected. Thread-safe.
class caller {
 public:
  virtual ~caller() = default;
  /// Whether the client has closed its connection. Costs a system call, and does not block.
  virtual bool has_disconnected() const = 0;
};

/// The rejection for a request that was dropped because its client disconnected. A client that has only half-closed its connection still
/// receives this response.
inline rejection caller_disconnected() {
  return rejection::overloaded(
      "The request was dropped, because the client closed its connection while the request was queued. Keep the connection open until the "
      "response arrives.");
}

}  // namespace crema
