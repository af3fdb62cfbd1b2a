// NHN Cloud's AlimTalk API v2.3. It accepts any app key, sender key and template. Its errors have the status 200.
#pragma once

#include "modules/payments/testing/providers/provider_api.hpp"

namespace crema::sim {

class kakao_api final : public provider_api {
 public:
  idempotency_rules idempotency() const override {
    return {.header = "X-NC-API-IDEMPOTENCY-KEY", .lifetime = std::chrono::minutes(10), .is_per_path = true, .rejects_repeats = true};
  }
  bool is_authorized(const http_request& r) const override { return r.header("X-Secret-Key") == "kakao_sandbox"; }
  http_response error_for(failure f) const override;
  bool may_complete_late(const http_request&) const override { return false; }
  http_response execute(const http_request& r) override;

  const nlohmann::json& messages() const { return messages_; }

 private:
  http_response send(const nlohmann::json& body);
  http_response search(const http_request& r) const;

  nlohmann::json messages_ = nlohmann::json::array();
};

}  // namespace crema::sim
