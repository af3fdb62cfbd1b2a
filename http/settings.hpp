// HTTP server settings and their defaults. Every limit has a unit in its name. config/settings.cpp declares the settings and their bounds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <crema/result.hpp>
#include "http/identity/settings.hpp"
#include "http/page_file.hpp"

namespace crema {
struct health_report;
}

namespace crema::tls {
class certificate_expiries;
}

namespace crema::http {

class anonymous_access;
class api_extension;
class session_store;

/// What all clients without a staff role may use together.
struct budget_settings {
  bool enabled = true;
  std::size_t memory_bytes = std::size_t{56} << 20U;
  std::uint32_t writes_per_minute = 600;  ///< of strangers
};

struct server_settings {
  std::string listen = "127.0.0.1:8080";     ///< a numeric address or localhost; port 0: any free one, which server::port() tells
  unsigned threads = 0;                      ///< io threads; 0: one a core
  unsigned remote_query_threads = 16;        ///< that wait for other nodes
  std::vector<std::string> trusted_proxies;  ///< "10.0.0.0/8", "::1": whose X-Forwarded-* and Forwarded are trusted

  std::string certificate_file, key_file;  ///< PEM
  std::string ocsp_file;                   ///< OCSP response to staple, in DER; empty: no stapling
  std::string client_authority_file;       ///< PEM; clients need a certificate of this CA. Empty: not required
  std::uint32_t hsts_s = 31536000;         ///< HSTS max-age; 0: no header

  identity::token_settings tokens;
  identity::sign_in_settings sign_in;
  std::filesystem::path machines_file;     ///< clients with an API key or certificate; empty: none
  std::string permissions_file;            ///< replaces the declared grants; empty: they apply
  std::vector<std::string> staff_roles;    ///< in addition to the declared ones
  std::filesystem::path audit_file;        ///< empty: no audit log
  bool insecure = false;                   ///< deliberately allows everything without authentication
  std::vector<std::string> allowed_hosts;  ///< names besides localhost that a node without authentication answers to

  std::size_t connections_max = 10000;    ///< beyond: 503 and closed
  std::size_t body_bytes_max = 65536;     ///< 413
  std::uint32_t header_bytes_max = 8192;  ///< request line and headers, 431
  std::size_t uri_bytes_max = 8000;       ///< 414
  std::size_t json_depth_max = 32;        ///< 400
  std::size_t in_flight_max = 20000;      ///< requests waiting for an answer, all connections; beyond: 503
  std::size_t event_streams_max = 1000;   ///< beyond: 503
  std::uint32_t page_size_default = 20;
  std::uint32_t page_size_max = 1000;
  std::uint32_t plain_array_max = 1000;
  std::uint64_t deep_offset = 10000;  ///< pages that start beyond it, and those that no index serves, leave the io threads

  std::size_t webhook_body_bytes_max = 262144;  ///< in place of body_bytes_max
  std::uint32_t prefer_wait_max_s = 30;

  bool require_idempotency_key = false;  ///< a change without one: 400

  std::size_t compress_bytes_min = 1024;  ///< a shorter answer is never compressed; 0: none is

  std::vector<std::string> cors_origins;  ///< "https://app.example"; "*": any; none: off
  bool cors_credentials = false;          ///< not together with "*"
  std::uint32_t cors_max_age_s = 600;

  std::string time_zone = "UTC";  ///< by which the pages tell days and months
  std::uint32_t sum_rows_max = 100000;
  std::span<const page_file> pages;  ///< what browsers are shown; none: the build left them out

  std::uint32_t request_read_timeout_ms = 10000;  ///< first byte to last byte of one request: 408
  /// Longer than load balancers' idle timeouts, so that they close first and never send a request on a closed connection.
  std::uint32_t keep_alive_idle_ms = 620000;
  std::uint32_t write_timeout_ms = 30000;      ///< one answer, or one piece of a stream
  std::uint32_t request_time_limit_ms = 5000;  ///< deadline of an ask; a second later the server gives up waiting
  std::uint32_t drain_delay_ms = 1000;         ///< how long the server announces its end before it drains
  std::uint32_t drain_limit_ms = 30000;
  std::uint32_t drain_idle_ms = 1000;  ///< how long an idle connection may still send a request while draining
  std::uint32_t event_heartbeat_ms = 15000;

  std::uint32_t trace_sample_percent = 100;  ///< of requests that bring no trace of their own …
  std::uint32_t trace_samples_per_s = 1000;  ///< … and so many of them at the most; 0: no limit

  budget_settings budget;

  std::string management_token;                         ///< empty: management endpoints are for clients of this machine only
  bool faults_enabled = false;                          ///< whether /isHealthy and /makeZombie exist
  std::string explained;                                ///< all settings with values and origins, as JSON without any secret
  std::shared_ptr<tls::certificate_expiries> expiries;  ///< of the process; may be null
  std::string node, start_command;                      ///< cluster.node and cluster.startCommand
  /// Adds to the health of a system what only the process knows. May be empty.
  std::function<void(const std::string& prefix, health_report& to)> add_health;
  /// Empty: the data are not on a disk.
  std::function<void(const std::string& prefix, const std::string& directory, std::function<void(std::optional<rejection>)> done)>
      take_backup;

  // From the program's modules.
  std::string module_names;  ///< separated by spaces; the web UI shows the pages of these only
  std::vector<std::shared_ptr<const api_extension>> extensions;
  std::shared_ptr<const anonymous_access> anonymous;  ///< null: no request is anonymous
  std::shared_ptr<const session_store> sessions;      ///< if set, authentication is on
};

}  // namespace crema::http
