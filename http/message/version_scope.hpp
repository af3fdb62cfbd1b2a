#pragma once

#include <cstdint>
#include <string_view>

namespace crema::http {

/// The two values that an ETag needs besides the aggregate's version. The same version can stand for different states in two cases:
/// - After a restore, version numbers are used again. A restore changes `timeline`.
/// - New code may rebuild a different state from the same events. Such a rebuild changes `context_version`.
struct version_scope {
  std::string_view timeline{};  ///< empty until the node knows its timeline
  std::uint32_t context_version = 1;
};

}  // namespace crema::http
