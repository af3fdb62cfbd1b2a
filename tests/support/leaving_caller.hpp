#pragma once

#include "core/ports/caller.hpp"

namespace crema {

/// A client that leaves when the test says so.
struct leaving_caller final : caller {
  bool has_disconnected() const override { return gone; }
  bool gone = false;
};

}  // namespace crema
