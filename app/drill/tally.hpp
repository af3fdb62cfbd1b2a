// The responses that customers received during one measurement.
#pragma once

#include <chrono>
#include <cstddef>
#include <nlohmann/json.hpp>

namespace crema::drill {

struct response {
  unsigned status = 0;  ///< 0 if there was no response
  bool sent = false;    ///< a node may have received the request
  nlohmann::json body;  ///< an empty object if the body is not JSON

  bool is_success() const { return status / 100 == 2; }
  bool is_fenced() const { return status == 409 && body.value("type", "").ends_with("fenced"); }
  /// Returns whether it is unknown if the request was executed (http.md#request-outcomes). Even a response with status 503 can have an
  /// unknown outcome.
  bool has_unknown_outcome() const { return status == 0 ? sent : body.value("outcome", "") == "unknown"; }
};

struct tally {
  std::size_t accepted = 0;
  std::size_t rejected = 0;  ///< requests that got 503 and were not executed
  std::size_t failed = 0;    ///< requests that got another error and were not executed
  std::size_t unknown = 0;
  std::chrono::duration<double> duration{};
  /// The sum of the latencies of accepted requests. Rejections are left out, because they are fast and would make the mean look better.
  std::chrono::duration<double> accepted_latency{};

  void add(const response& r, std::chrono::duration<double> latency) {
    if (r.is_success()) {
      ++accepted;
      accepted_latency += latency;
    } else if (r.has_unknown_outcome()) {
      ++unknown;
    } else {
      ++(r.status == 503 ? rejected : failed);
    }
  }

  std::size_t requests() const { return accepted + rejected + failed + unknown; }
  bool all_accepted() const { return accepted > 0 && accepted == requests(); }
  double accepted_percent() const { return accepted == 0 ? 0 : 100 * static_cast<double>(accepted) / static_cast<double>(requests()); }
  double accepted_per_second() const { return static_cast<double>(accepted) / duration.count(); }
};

}  // namespace crema::drill
