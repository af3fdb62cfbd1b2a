#pragma once

#include <cstdint>
#include <string_view>

namespace crema::http {

/// Within one scope, an aggregate's version identifies its state. A restore reuses versions, and a refold changes their states.
struct version_scope {
  std::string_view history{};  ///< empty while the node does not know it
  std::uint32_t context_version = 1;
};

}  // namespace crema::http
