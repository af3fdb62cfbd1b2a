#pragma once

#include <crema/result.hpp>

namespace crema {

/// The client that waits for a response. A queue checks it before it starts work that has waited. Thread-safe.
class caller {
 public:
  virtual ~caller() = default;
  /// Whether the client has closed its connection. Costs a system call, and does not block.
  virtual bool has_gone() const = 0;
};

/// The response to work that was dropped. A client that has only half-closed its connection still reads it.
inline rejection caller_has_gone() {
  return rejection::overloaded("The client closed its connection while the request was queued. Keep it open until the response arrives.");
}

}  // namespace crema
