// The HTTP API of a fake provider. Its caller checks the key, applies the idempotency rules, and adds faults.
#pragma once

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include <crema/external/http_message.hpp>

namespace crema::sim {

class provider_api {
 public:
  /// Errors that all providers have, each in its own format.
  enum class failure : std::uint8_t { unauthorized, key_too_long, key_in_use, key_reused, rate_limited, unavailable, internal };

  struct idempotency_rules {
    std::string header = "Idempotency-Key";
    std::size_t length_max = 255;
    std::chrono::milliseconds lifetime{};
    /// True if each path has its own idempotency keys. False if reusing a key for any other request is rejected.
    bool is_per_path = false;
    bool stores_invalid_requests = false;
    bool rejects_repeats = false;  ///< whether a repeated idempotency key is rejected, instead of getting the first response again
  };

  /// A request that is rejected before its work begins.
  struct invalid_request : std::invalid_argument {
    explicit invalid_request(const http_response& r, bool malformed = true)
        : invalid_argument(r.body), response(r), is_malformed(malformed) {}
    http_response response;
    bool is_malformed;  ///< false if a correct client could also send this request
  };

  virtual ~provider_api() = default;

  virtual idempotency_rules idempotency() const = 0;
  virtual bool is_authorized(const http_request& r) const = 0;
  virtual http_response error_for(failure f) const = 0;
  /// Whether a request that got a 500 may still be executed after that response.
  virtual bool may_complete_late(const http_request& r) const = 0;
  /// Executes the request, and returns its response. Throws invalid_request if the request is rejected before its work begins.
  virtual http_response execute(const http_request& r) = 0;
};

http_response response_with_json(unsigned status, const nlohmann::json& body);
/// Compares a request with a pattern such as "GET /v1/refunds/*". Returns the segment at the star, or "" if the pattern has no star.
std::optional<std::string> match_route(const http_request& r, std::string_view pattern);
bool is_web_address(std::string_view text);
/// Whether the UTF-8 text has 1 to `characters_max` characters.
bool has_length_up_to(std::string_view text, std::ptrdiff_t characters_max);

}  // namespace crema::sim
