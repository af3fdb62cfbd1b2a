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

/// Limits on the resources that all clients without a staff role may use together.
struct quota_settings {
  bool enabled = true;
  std::size_t memory_bytes = std::size_t{56} << 20U;
  std::uint32_t writes_per_minute = 600;  ///< the limit for all anonymous clients together
};

struct server_settings {
  /// A numeric address or localhost, with a port. Port 0 selects a free port, which server::port() returns.
  std::string listen = "127.0.0.1:8080";
  unsigned threads = 0;                ///< the number of I/O threads; 0 means one per core
  unsigned remote_query_threads = 16;  ///< threads for queries that wait for other nodes
  /// Addresses or CIDR blocks, such as "10.0.0.0/8", whose X-Forwarded-* and Forwarded headers are trusted.
  std::vector<std::string> trusted_proxies;

  std::string certificate_file, key_file;  ///< the server's certificate and private key, in PEM
  std::string ocsp_file;                   ///< the OCSP response to staple, in DER; if empty, stapling is off
  std::string client_authority_file;       ///< if set, every client needs a certificate from the CA in this PEM file
  std::uint32_t hsts_s = 31536000;         ///< the max-age of HSTS; 0 omits the header

  identity::token_settings tokens;
  identity::sign_in_settings sign_in;
  std::filesystem::path machines_file;   ///< lists the clients that use an API key or a certificate; optional
  std::string permissions_file;          ///< if set, this file's grants replace the declared grants
  std::vector<std::string> staff_roles;  ///< staff roles in addition to those that the system declares
  std::filesystem::path audit_file;      ///< if empty, the audit log is off
  /// Where a long download is kept until its client has read it.
  std::filesystem::path spool_directory = "/tmp";
  /// If true, a node without authentication accepts requests from other machines and users, and through proxies.
  bool insecure = false;
  std::vector<std::string> allowed_hosts;  ///< host names besides localhost that a node without authentication accepts

  std::size_t connections_max = 10000;    ///< the maximum number of open connections; a further connection gets 503 and is closed
  std::size_t body_bytes_max = 65536;     ///< a request with a larger body gets 413
  std::uint32_t header_bytes_max = 8192;  ///< a larger request line and headers, taken together, get 431
  /// The headers Authorization and Cookie may have this much in addition, because a token with many groups is longer than that limit.
  static constexpr std::uint32_t credential_bytes_max = 16384;
  std::size_t uri_bytes_max = 8000;  ///< a request with a longer URI gets 414
  std::size_t json_depth_max = 32;   ///< a request whose JSON body is nested more deeply gets 400
  /// The maximum number of requests that wait for a result, on all connections; a further request gets 503.
  std::size_t in_flight_max = 20000;
  std::size_t event_streams_max = 1000;  ///< the maximum number of open event streams; a further stream gets 503
  std::uint32_t page_size_default = 20;
  std::uint32_t page_size_max = 1000;
  std::uint32_t plain_array_max = 1000;
  /// A query that starts beyond this row, or must scan more rows than this, runs in a pool instead of on an I/O thread.
  std::uint64_t deep_offset = 10000;

  std::size_t webhook_body_bytes_max = 262144;  ///< the body limit for webhook requests, used instead of body_bytes_max
  std::uint32_t prefer_wait_max_s = 30;

  bool require_idempotency_key = false;  ///< if true, a write without an Idempotency-Key gets 400

  std::size_t compress_bytes_min = 1024;  ///< a shorter response is not compressed; 0 turns compression off

  /// Origins such as "https://app.example", or "*" for any origin. If the list is empty, CORS is off.
  std::vector<std::string> cors_origins;
  bool cors_credentials = false;  ///< allows cookies in CORS requests; cannot be combined with the origin "*"
  std::uint32_t cors_max_age_s = 600;

  std::string time_zone = "UTC";  ///< the time zone in which days and months begin, unless the system's data set one
  std::uint32_t sum_rows_max = 100000;
  std::span<const page_file> pages;  ///< the files of the web UI; empty if the build has no web UI

  std::uint32_t request_read_timeout_ms = 10000;  ///< a request that takes longer from its first byte to its last gets 408
  /// How long an idle connection stays open. The default is longer than the idle timeouts of load balancers, so that a load balancer closes
  /// first, and never sends a request on a connection that this server has closed.
  std::uint32_t keep_alive_idle_ms = 620000;
  std::uint32_t write_timeout_ms = 30000;      ///< the time limit for writing one response, or one chunk of a stream
  std::uint32_t request_time_limit_ms = 5000;  ///< the deadline of a command; the server stops waiting one second later
  std::uint32_t drain_delay_ms = 1000;         ///< how long readiness is DOWN before the listener closes
  std::uint32_t drain_limit_ms = 30000;
  std::uint32_t drain_idle_ms = 1000;  ///< how long an idle connection may still send a request while draining
  std::uint32_t event_heartbeat_ms = 15000;

  /// The percentage of requests that are traced, among those that arrive without a trace context.
  std::uint32_t trace_sample_percent = 100;
  std::uint32_t trace_samples_per_s = 1000;  ///< the maximum number of requests per second that are sampled for tracing; 0 means no limit

  quota_settings quota;

  std::string management_token;                         ///< if empty, management is only for local programs of the node's user or root
  bool faults_enabled = false;                          ///< whether /actuator/faults, /isHealthy and /makeZombie exist
  std::string explained;                                ///< the body of /actuator/settings: all values and their origins, without secrets
  std::shared_ptr<tls::certificate_expiries> expiries;  ///< the expiry dates of the process's certificates; may be null
  std::string node, start_command;                      ///< cluster.node and cluster.startCommand
  /// Adds details that only the process knows to the health report of the system at `prefix`. May be unset.
  std::function<void(const std::string& prefix, health_report& to)> add_health;
  /// Writes a backup of the system at `prefix` to `directory`. Unset if the node keeps its data only in memory.
  std::function<void(const std::string& prefix, const std::string& directory, std::function<void(std::optional<rejection>)> done)>
      take_backup;

  // The following members are supplied by the optional modules that are linked into the program.
  std::string module_names;  ///< the modules' names, separated by spaces; the web UI shows only their pages
  std::vector<std::shared_ptr<const api_extension>> extensions;
  std::shared_ptr<const anonymous_access> anonymous;  ///< if null, no request is treated as anonymous
  /// The module that stores sign-in sessions, if any; setting it turns authentication on.
  std::shared_ptr<const session_store> sessions;
};

}  // namespace crema::http
