// W3C trace context (https://www.w3.org/TR/trace-context/): which trace a step belongs to, to and from headers. Also the HTTP attributes of
// spans. Pure functions and plain data: any thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

/// W3C trace context of the present step.
struct trace_context {
  std::array<std::uint8_t, 16> trace_id{};
  std::array<std::uint8_t, 8> span_id{};
  bool sampled = true;
  std::shared_ptr<const std::string> state;  ///< tracestate, propagated for other tracers; may be null
};

/// "00-<32 hex>-<16 hex>-01".
std::string to_traceparent(const trace_context&);
/// The same without an allocation.
class traceparent_text {
 public:
  static constexpr std::size_t length = 55;
  explicit traceparent_text(const trace_context& t) noexcept;
  std::string_view whole() const noexcept { return {text_.data(), length}; }
  std::string_view trace_id() const noexcept { return {text_.data() + 3, 32}; }

 private:
  std::array<char, length> text_;
};
/// Reads a traceparent header. Nothing where it is not a valid one.
std::optional<trace_context> parse_traceparent(std::string_view header);
/// Parses a tracestate header. Null if it is empty, invalid or longer than 512 bytes, and so need not be propagated.
std::shared_ptr<const std::string> parse_tracestate(std::string_view header);
std::string trace_id_text(const trace_context&);
std::string span_id_text(const std::array<std::uint8_t, 8>& id);

/// The HTTP attributes of a server or client span.
struct http_exchange {
  std::string method;      ///< "POST"
  unsigned status = 0;     ///< of the answer; 0: there was none
  unsigned version = 11;   ///< 10 or 11
  std::string_view error;  ///< in a word, why there was no answer: "timeout"; a constant

  // Server spans.
  std::string scheme, host, path, query, client, user_agent;
  std::uint16_t port = 0;
  std::string_view route;  ///< the template; empty where none matched. Lives as long as the server

  // Client spans.
  std::string url;
};

}  // namespace crema
