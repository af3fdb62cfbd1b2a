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
  unsigned version = 11;  ///< 10 or 11
  std::string target;     ///< as sent, until check_header() (connection/parser.hpp) has brought it into origin form
  std::string body;

  // The headers that Crema uses. Empty: not sent (an empty Idempotency-Key is told apart by has_idempotency_key).
  std::string host, accept, content_type, content_encoding, expect, authorization;
  std::string if_match, if_none_match, idempotency_key, traceparent, tracestate, last_event_id, user_agent;
  std::string x_forwarded_for, x_forwarded_proto, x_forwarded_host, x_forwarded_port, x_forwarded_prefix, x_real_ip, via;
  std::string forwarded, transfer_encoding, accept_encoding, origin, access_control_request_method, sec_fetch_site, crema_read;
  std::string cookie, crema_page, prefer;
  std::vector<http_header> all_headers;  ///< of a request for a webhook; else only the other Crema-* headers, which modules read
  unsigned host_count = 0;
  bool has_idempotency_key = false;
  bool idempotency_key_repeats = false;  ///< there are several; which one is meant cannot be told
  bool has_transfer_encoding = false;

  // Set by the session.
  std::string remote_address;    ///< of the peer, numeric
  std::string certificate_name;  ///< from the verified client certificate; empty: none
  std::string local_authority;   ///< "127.0.0.1:8080": stands in where no usable Host was sent
  bool trusted_peer = false;     ///< X-Forwarded-* and Forwarded are trusted
  bool over_tls = false;         ///< or is sent there
  bool client_has_gone = false;  ///< the peer had disconnected when an operation_plan ended
  bool is_staff = false;
  bool has_budget = false;  ///< it is not, and budgets are enabled
  bool is_on_site = false;  ///< a stranger at an address that staff use
  trace_context trace;
  timestamp now;
  time_format times = time_format::rfc3339;                      ///< of `now` in an error
  std::int64_t ticks_ms = 0;                                     ///< monotonic, for time-based limits
  client_id network;                                             ///< only if it is anonymous: by its address
  std::shared_ptr<const identity::principal> session_principal;  ///< of a stored session; null: none, or invalid
  /// The row that a GET names, or that there is none, where the session has fetched it from another node.
  std::optional<std::optional<stored_row>> fetched;
  shard_mask missing_shards;  ///< are unavailable: their rows are left out, or read from a copy (site::fallback_for)
  shard_mask pending_shards;  ///< their rows may lack a committed step (query_port::await_committed_steps)

  // For a request that another node forwarded. A session does not change these two.
  bool from_node = false;  ///< that node has admitted the sender
  std::string base;        ///< the base URL of links

  std::string_view path() const noexcept { return std::string_view(target).substr(0, target.find('?')); }
  /// Resets it for the connection's next request. Keeps the fields that the session set.
  void clear();
};

inline void append_header(std::string& lines, std::string_view name, std::string_view text) {
  lines.append(name).append(": ").append(text).append("\r\n");
}

struct response {
  unsigned status = 200;
  std::string_view content_type = {};  ///< a constant
  std::string body = {};
  std::string headers = {};                          ///< more header lines, each with its CRLF
  bool close = false;                                ///< the connection cannot go on after this
  std::optional<std::uint64_t> version = {};         ///< of the aggregate that the body shows
  std::string tag = {};                              ///< its entity tag, without quotes: see representation.hpp
  bool has_immutable_content = false;                ///< the content at this path is immutable
  std::string_view constant = {};                    ///< in place of `body`: bytes that are there as long as the program runs
  std::string_view encoding = {};                    ///< what the body is encoded in, as Content-Encoding names it; empty: nothing
  std::optional<std::string> signed_in_or_out = {};  ///< the principal, for the audit log
  version_scope scope = {};                          ///< of `version`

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

/// GET and HEAD.
constexpr bool is_reading(method m) noexcept { return m == method::get || m == method::head; }

/// Every status that this server answers; the last row is for any other.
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
/// Takes the part before `separator` off `rest`, trimmed. A separator between quotes is text (RFC 9110, 5.6.4).
std::string_view take(std::string_view& rest, char separator) noexcept;
std::string_view unquoted(std::string_view text) noexcept;

/// The value of the first preference of this name in a Prefer header.
std::optional<std::string_view> preference_in(std::string_view prefer, std::string_view name) noexcept;
/// The seconds of the preference `wait` in a Prefer header (RFC 7240). Nothing: there is none, or it is no number.
std::optional<std::uint64_t> preferred_wait_s(std::string_view prefer) noexcept;
/// Whether a Prefer header has the preference `partial`.
bool prefers_partial(std::string_view prefer) noexcept;
/// Whether its path may be that of a webhook, below any prefix.
inline bool names_webhook(std::string_view target) noexcept {
  return target.substr(0, target.find('?')).find("/webhooks/") != std::string_view::npos;
}

/// A request target, taken apart and decoded.
struct uri {
  std::vector<std::string> segments;                            ///< decoded; "/" has none, a trailing slash adds none
  std::vector<std::pair<std::string, std::string>> parameters;  ///< decoded, in order
  std::string query;                                            ///< as sent, without '?'

  const std::string* parameter(std::string_view name) const noexcept;
};

/// Origin form ("/orders?page=1"). Nothing where it is not a valid one (a bad escape, a stray character).
std::optional<uri> parse_target(std::string_view target);

/// A positive integer of at most 63 bits, without sign or leading zero.
std::optional<std::uint64_t> parse_id(std::string_view text) noexcept;
/// A number of at most 63 bits.
std::optional<std::uint64_t> parse_number(std::string_view text) noexcept;

/// Redacts a target for logs and spans: removes search values, which may be personal, and the parameters of sign-ins and of returns from a
/// service. `room` holds the result if it differs.
std::string_view without_searched_values(std::string_view target, std::string& room);

}  // namespace crema::http
