// Settings of outbound connections, and their defaults. Descriptions and bounds are in config/settings.cpp. A `ca_file` adds CAs to the
// system's (app/outbound/client.hpp).
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace crema::outbound {

/// Of one external service.
struct endpoint_settings {
  std::string section{};  ///< what the names of its settings begin with: "stripe", or "cafeteria.stripe"
  std::string url{};
  bool allows_plain_http = false;  ///< also to another machine
  std::string ca_file{};
  std::map<std::string, std::string> secret_files{};  ///< by the secret's name; an empty path: not set
  std::size_t response_bytes_max = 8U << 20U;
};

}  // namespace crema::outbound
