// W3C trace context (https://www.w3.org/TR/trace-context/), which says to which trace an operation belongs. This file converts it to and
// from HTTP headers, and defines the HTTP attributes of spans. It has only pure functions and plain data, which any thread may use.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

/// The trace and the span of the current operation.
struct trace_context {
  std::array<std::uint8_t, 16> trace_id{};
  std::array<std::uint8_t, 8> span_id{};
  bool sampled = true;
  std::shared_ptr<const std::string> state;  ///< tracestate, propagated for other tracers; may be null
};

/// Formats a traceparent header: "00-<32 hex>-<16 hex>-01".
std::string to_traceparent(const trace_context&);
/// Formats a traceparent header, as to_traceparent() does, but without allocating memory.
class traceparent_text {
 public:
  static constexpr std::size_t length = 55;
  explicit traceparent_text(const trace_context& t) noexcept;
  std::string_view whole() const noexcept { return {text_.data(), length}; }
  std::string_view trace_id() const noexcept { return {text_.data() + 3, 32}; }

 private:
  std::array<char, length> text_;
};
/// Parses a traceparent header. Returns nullopt if the header is invalid.
std::optional<trace_context> parse_traceparent(std::string_view header);
/// Parses a tracestate header. Returns null if the header is empty, invalid or longer than 512 bytes; such a header need not be propagated.
std::shared_ptr<const std::string> parse_tracestate(std::string_view header);
std::string trace_id_text(const trace_context&);
std::string span_id_text(const std::array<std::uint8_t, 8>& id);

/// The HTTP attributes of a server or client span.
struct http_exchange {
  std::string method;     ///< "POST"
  unsigned status = 0;    ///< the response's status, or 0 if there was no response
  unsigned version = 11;  ///< 10 for HTTP/1.0, 11 for HTTP/1.1
  /// Why there was no response, as one word such as "timeout". Must point to a constant.
  std::string_view error;

  // The following members are set only in server spans (incoming requests).
  std::string scheme, host, path, query, client, user_agent;
  std::uint16_t port = 0;
  /// The route's template, or empty if no route matched. The server owns the string.
  std::string_view route;

  // The following member is set only in client spans (outgoing requests).
  std::string url;
};

}  // namespace crema
