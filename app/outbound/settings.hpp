// Settings of outbound connections, and their defaults. Descriptions and bounds are in config/settings.cpp. A `ca_file` adds CAs to the
// system's (app/outbound/client.hpp).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace crema::outbound {

struct webhook_settings {
  std::string url;
  std::chrono::milliseconds timeout{2000};  ///< of a whole try
  std::string ca_file = {};
  std::string keys = {};  ///< what it signs with: see webhook_signer
};

struct smtp_settings {
  std::string url, from;
  std::string user, password;
  std::string ca_file;
  std::chrono::milliseconds timeout{10000};  ///< of a whole try
};

/// Of one external service.
struct endpoint_settings {
  std::string section{};  ///< what the names of its settings begin with: "stripe", or "cafeteria.stripe"
  std::string url{};
  bool allows_plain_http = false;  ///< also to another machine
  std::string ca_file{};
  std::map<std::string, std::string> secret_files{};  ///< by the secret's name; an empty path: not set
  std::size_t response_bytes_max = 8U << 20U;
};

struct otlp_settings {
  std::string url;  ///< "http://collector:4318/v1/traces"
  std::string ca_file;
  std::size_t batch_spans = 512;  ///< of one POST, at the most
  std::chrono::milliseconds interval{1000};
  std::size_t queue_spans = 8192;
  std::chrono::milliseconds timeout{5000};  ///< of one POST
  std::chrono::milliseconds retry_min{200}, retry_max{30000};
  unsigned tries_max = 8;
  std::chrono::milliseconds stop_limit{2000};    ///< for what is left at the end
  std::uint64_t seed = 0;                        ///< of the waits' jitter
  std::string service_name;                      ///< empty: as the attributes say, else "crema"
  std::vector<std::string> resource_attributes;  ///< "team=blue"
};

struct postgresql_settings {
  std::string url;  ///< empty: nothing is copied
  std::string password;
  std::size_t remembered_max = 500'000;  ///< rows of each view
};

}  // namespace crema::outbound
