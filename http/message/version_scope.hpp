#pragma once

#include <cstdint>
#include <string_view>

namespace crema::http {

/// The two values that an ETag needs besides the aggregate's version, because one version can stand for different states. A restore reuses
/// versions, and changes the timeline id. Rebuilding states with new code may change them, and changes the bounded context's version.
struct version_scope {
  std::string_view timeline{};  ///< empty until the node knows its timeline
  std::uint32_t context_version = 1;
};

}  // namespace crema::http
