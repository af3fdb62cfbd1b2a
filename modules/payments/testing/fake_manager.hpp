// Simulates the manager of a system with payments. It uses only the HTTP API, and chooses at random among the resolutions that an open item
// offers.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>

#include <crema/testing/service_environment.hpp>

namespace crema::sim {

class fake_manager {
 public:
  using cash_handler = std::function<void(const std::string& payment_id, std::int64_t amount)>;

  /// `on_cash_paid` is called when the system has recorded a refund in cash.
  fake_manager(testing::service_environment& world, cash_handler on_cash_paid) : world_(world), on_cash_paid_(std::move(on_cash_paid)) {}

  // The next two methods send HTTP requests as the manager. A request may be rejected or lost, and is not retried.
  void refund(const std::string& checkout_path, std::int64_t amount);
  void resolve_one_item(const std::string& provider_id);

  /// Resolves items until none is open. One resolution may open another item.
  void resolve_all_items(int rounds_left = 20);

  /// Whether the manager has sent this resolution for the payment or movement, whatever the response was.
  bool has_chosen(const std::string& provider_id, const std::string& resolution) const {
    return chosen_.contains({provider_id, resolution});
  }
  bool has_allowed_refund(const std::string& payment_id) const {
    return has_chosen(payment_id, "Refund") || has_chosen(payment_id, "Offset");
  }

 private:
  void read_items(std::function<void(const nlohmann::json&)> then);
  void resolve(const nlohmann::json& item);
  void post(const std::string& path, const nlohmann::json& body, std::function<void()> on_success);

  testing::service_environment& world_;
  const cash_handler on_cash_paid_;
  std::set<std::pair<std::string, std::string>> chosen_;
};

}  // namespace crema::sim
