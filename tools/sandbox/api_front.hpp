// Applies authentication, injected faults and the idempotency rules to every request to one provider's API, before executing the request.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <unordered_map>

#include "modules/payments/testing/providers/provider_api.hpp"
#include "tools/sandbox/fault_set.hpp"
#include "tools/sandbox/scheduler.hpp"

namespace crema::sim {

class api_front {
 public:
  using callback = std::function<void(http_response)>;

  api_front(provider_api& api, scheduler& clock, fault_set& faults) : api_(api), clock_(clock), faults_(faults) {}

  /// Calls `done` once, now or after the fault delayMs.
  void handle(const http_request& r, const callback& done);
  /// How many requests were executed again because their idempotency key had expired.
  int forgotten_keys() const { return forgotten_keys_; }

 private:
  struct stored_response {
    timestamp at;
    std::size_t fingerprint = 0;
    std::optional<http_response> response = {};  ///< nullopt while the first request with this key is still running
  };

  void handle_with_key(const http_request& r, const std::string& key, const callback& done);
  std::optional<http_response> replay(const stored_response& stored, std::size_t fingerprint);
  void after_delay(const scheduler::action& action);
  http_response execute_with_faults(const http_request& r, const std::string& key);
  http_response execute(const http_request& r, const std::string& key = "");

  provider_api& api_;
  scheduler& clock_;
  fault_set& faults_;
  const provider_api::idempotency_rules rules_ = api_.idempotency();
  std::unordered_map<std::string, stored_response> keys_;
  int forgotten_keys_ = 0;
};

}  // namespace crema::sim
