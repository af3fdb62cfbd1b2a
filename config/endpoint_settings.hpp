// Settings of outbound connections, and their defaults. Descriptions and bounds are in config/settings.cpp. The CAs in a `ca_file` are
// trusted in addition to the system's CAs (app/outbound/client.hpp).
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace crema::outbound {

/// The connection settings of one external service.
struct endpoint_settings {
  std::string section{};  ///< the prefix of the service's setting names, such as "stripe" or "cafeteria.stripe"
  std::string url{};
  bool allows_plain_http = false;  ///< allow http:// even if the service is on another machine
  std::string ca_file{};
  std::map<std::string, std::string> secret_files{};  ///< paths by the secret's name; an empty path means that it is not set
  std::size_t response_bytes_max = 8U << 20U;
};

}  // namespace crema::outbound
