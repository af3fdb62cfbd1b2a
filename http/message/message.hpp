// Requests and responses as plain data without Beast, and parsers for header fields and targets. A session reuses one request object, so
// that its strings keep their capacity.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/external/http_message.hpp>
#include <crema/record.hpp>
#include "core/base/telemetry/trace_context.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/stored.hpp"
#include "http/message/client_id.hpp"
#include "http/message/version_scope.hpp"

namespace crema::identity {
struct principal;
}

namespace crema::http {

enum class method : std::uint8_t { get, head, post, put, patch, remove, options, other };
inline constexpr std::size_t method_count = 8;

constexpr std::string_view name_of(method m) noexcept {
  constexpr std::string_view names[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "OTHER"};
  return names[static_cast<std::size_t>(m)];
}

struct request {
  http::method verb = method::get;
  unsigned version = 11;  ///< 10 for HTTP/1.0, or 11 for HTTP/1.1
  std::string target;     ///< as sent, until check_header() (connection/parser.hpp) has brought it into origin form
  std::string body;

  // The headers that Crema uses. A header that was not sent is empty. has_idempotency_key distinguishes an empty Idempotency-Key from a
  // missing one.
  std::string host, accept, content_type, content_encoding, expect, authorization;
  std::string if_match, if_none_match, idempotency_key, traceparent, tracestate, last_event_id, user_agent;
  std::string x_forwarded_for, x_forwarded_proto, x_forwarded_host, x_forwarded_port, x_forwarded_prefix, x_real_ip, via;
  std::string forwarded, transfer_encoding, accept_encoding, origin, access_control_request_method, sec_fetch_site, crema_read;
  std::string cookie, crema_page, prefer;
  /// For a webhook, all headers. For other requests, only the Crema-* headers that have no member above; modules read these.
  std::vector<http_header> all_headers;
  unsigned host_count = 0;
  bool has_idempotency_key = false;
  bool idempotency_key_repeats = false;  ///< the request has several Idempotency-Key headers, which is an error
  bool has_transfer_encoding = false;

  // Set by the session.
  std::string remote_address;    ///< the peer's numeric IP address
  std::string certificate_name;  ///< the name in the verified client certificate; empty without a certificate
  /// This server's address, such as "127.0.0.1:8080". Links use it if the request has no usable Host.
  std::string local_authority;
  /// The peer is not a program of the node's user or of root. Only a node without authentication checks that.
  bool is_other_user = false;
  bool trusted_peer = false;     ///< the peer is a trusted proxy, so X-Forwarded-* and Forwarded apply
  bool over_tls = false;         ///< the port uses TLS; also true for a plain request that is redirected to https
  bool client_has_gone = false;  ///< the peer had disconnected when an operation_plan ended
  bool is_staff = false;
  bool has_quota = false;   ///< the client is not staff, and quotas are enabled
  bool is_on_site = false;  ///< the client is anonymous and shares its IP address with staff, as on a public Wi-Fi; it gets a larger quota
  trace_context trace;
  timestamp now;
  time_format times = time_format::rfc3339;  ///< the format of `now` in an error response
  std::int64_t ticks_ms = 0;                 ///< monotonic, for time-based limits
  client_id network;                         ///< the client's id by address; set only for a guest
  /// The principal of the client's sign-in session, if that session is stored in an aggregate and is valid. Otherwise null.
  std::shared_ptr<const identity::principal> session_principal;
  /// Set if the connection has already fetched the requested row from another node. The inner value is nullopt if that row does not exist.
  std::optional<std::optional<stored_row>> fetched;
  /// The shards that are unavailable for this read. Their rows are omitted, or read from a copy in another shard (site::fallback_for).
  shard_mask missing_shards;
  /// The shards that may not yet have applied their part of a committed transaction, so that their rows may be outdated.
  shard_mask pending_shards;
  /// The shards whose latest events the requested view may lack.
  shard_mask stale_shards;

  // These two members are set only for a request that another node has forwarded.
  bool from_node = false;  ///< another node has authenticated the client and forwarded the request
  std::string base;        ///< the base URL of links

  std::string_view path() const noexcept { return std::string_view(target).substr(0, target.find('?')); }
  /// Resets the request for the connection's next request. Keeps the fields that describe the connection, such as remote_address.
  void clear();
};

inline void append_header(std::string& lines, std::string_view name, std::string_view text) {
  lines.append(name).append(": ").append(text).append("\r\n");
}

struct response {
  unsigned status = 200;
  std::string_view content_type = {};  ///< must point to static storage
  std::string body = {};
  std::string headers = {};                          ///< additional header lines, each ending with CRLF
  bool close = false;                                ///< the connection must be closed after this response
  std::optional<std::uint64_t> version = {};         ///< the version of the aggregate that the body shows
  std::string tag = {};                              ///< the ETag, without quotes; see representation.hpp
  bool has_immutable_content = false;                ///< the content at this path is immutable
  std::string_view constant = {};                    ///< if not empty, these bytes in static storage are sent instead of `body`
  std::string_view encoding = {};                    ///< the value of Content-Encoding; empty if the body is not compressed
  std::optional<std::string> signed_in_or_out = {};  ///< the name of the user that signed in or out, for the audit log
  /// The timeline (the data's history since the last restore) and the version of the context's logic under which `version` is valid. Both
  /// go into the ETag.
  version_scope scope = {};

  std::string_view content() const noexcept { return constant.empty() ? std::string_view(body) : constant; }
  void drop_content() noexcept {
    body.clear();
    constant = encoding = {};
  }

  response& header(std::string_view name, std::string_view text) {
    append_header(headers, name, text);
    return *this;
  }
};

namespace content {
inline constexpr std::string_view hal = "application/hal+json;charset=UTF-8";
inline constexpr std::string_view json = "application/json;charset=UTF-8";
inline constexpr std::string_view problem = "application/problem+json";
inline constexpr std::string_view schema = "application/schema+json";
inline constexpr std::string_view text = "text/plain;charset=UTF-8";
inline constexpr std::string_view metrics = "text/plain; version=0.0.4; charset=utf-8";
inline constexpr std::string_view csv = "text/csv;charset=UTF-8;header=present";
inline constexpr std::string_view ndjson = "application/x-ndjson";
inline constexpr std::string_view sse = "text/event-stream";
}  // namespace content

inline response json_response(unsigned status, std::string body) { return {status, content::json, std::move(body)}; }

inline response redirect(std::string_view to, std::string headers = {}) {
  append_header(headers, "Location", to);
  return {302, {}, {}, std::move(headers)};
}

/// Whether the method is GET or HEAD.
constexpr bool is_reading(method m) noexcept { return m == method::get || m == method::head; }

/// Every status that this server sends, with its reason phrase. The last row is the fallback for any other status.
inline constexpr std::pair<unsigned, std::string_view> statuses[] = {{200, "OK"},
                                                                     {201, "Created"},
                                                                     {204, "No Content"},
                                                                     {302, "Found"},
                                                                     {303, "See Other"},
                                                                     {304, "Not Modified"},
                                                                     {308, "Permanent Redirect"},
                                                                     {400, "Bad Request"},
                                                                     {401, "Unauthorized"},
                                                                     {403, "Forbidden"},
                                                                     {404, "Not Found"},
                                                                     {405, "Method Not Allowed"},
                                                                     {408, "Request Timeout"},
                                                                     {409, "Conflict"},
                                                                     {410, "Gone"},
                                                                     {412, "Precondition Failed"},
                                                                     {413, "Payload Too Large"},
                                                                     {414, "URI Too Long"},
                                                                     {415, "Unsupported Media Type"},
                                                                     {417, "Expectation Failed"},
                                                                     {422, "Unprocessable Entity"},
                                                                     {429, "Too Many Requests"},
                                                                     {431, "Request Header Fields Too Large"},
                                                                     {500, "Internal Server Error"},
                                                                     {501, "Not Implemented"},
                                                                     {503, "Service Unavailable"},
                                                                     {504, "Gateway Timeout"},
                                                                     {0, "Unknown"}};
constexpr std::size_t index_of_status(unsigned status) noexcept {
  std::size_t at = 0;
  while (statuses[at].first != status && statuses[at].first != 0) ++at;
  return at;
}
constexpr std::string_view reason_phrase(unsigned status) noexcept { return statuses[index_of_status(status)].second; }

/// ASCII case-insensitive equality, as header fields need it.
bool equal_ignoring_case(std::string_view a, std::string_view b) noexcept;
/// Removes the text up to the next `separator` from `rest`, and returns it trimmed. A separator inside a quoted string does not count (RFC
/// 9110, 5.6.4).
std::string_view take(std::string_view& rest, char separator) noexcept;
std::string_view unquoted(std::string_view text) noexcept;

/// The value of the first preference of this name in a Prefer header.
std::optional<std::string_view> preference_in(std::string_view prefer, std::string_view name) noexcept;
/// Returns the seconds of the preference `wait` in a Prefer header (RFC 7240), or nullopt if it is missing or is not a number.
std::optional<std::uint64_t> preferred_wait_s(std::string_view prefer) noexcept;
/// Whether a Prefer header has the preference `partial`.
bool prefers_partial(std::string_view prefer) noexcept;
/// Whether the target may be the path of a webhook, below any system's prefix.
inline bool names_webhook(std::string_view target) noexcept {
  return target.substr(0, target.find('?')).find("/webhooks/") != std::string_view::npos;
}

/// A request target, split into its parts and percent-decoded.
struct uri {
  std::vector<std::string> segments;                            ///< the path's segments; "/" has none, and a trailing slash adds none
  std::vector<std::pair<std::string, std::string>> parameters;  ///< decoded, in order
  std::string query;                                            ///< as sent, without '?'

  const std::string* parameter(std::string_view name) const noexcept;
};

/// Parses a target in origin form, such as "/orders?page=1". Returns nullopt if it has an invalid escape or an illegal character.
std::optional<uri> parse_target(std::string_view target);

/// Parses a positive integer of at most 63 bits, without a sign or a leading zero. Returns nullopt for any other text.
std::optional<std::uint64_t> parse_id(std::string_view text) noexcept;
/// Parses a non-negative integer of at most 63 bits. Returns nullopt for any other text.
std::optional<std::uint64_t> parse_number(std::string_view text) noexcept;

/// Redacts a path for logs and spans. It masks the key of a row, which may be personal data. If anything is masked, the result points into
/// `room`.
std::string_view redact_path(std::string_view path, std::string& room);
/// Like redact_path(), for a path with a query. It also masks the values of search parameters, which may be personal data, and the
/// parameters of sign-ins and of browsers that return from an external service. If anything is masked, the result points into `room`.
std::string_view redact_target(std::string_view target, std::string& room);

}  // namespace crema::http
