// The base of the fake Stripe and the fake Toss: the ledger, the customers who come to the payment pages, the merchant, and the
// comparison of the ledger with the system. They speak HTTP only, so the real requests, readers and signature checks run.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include <crema/testing/fake_service.hpp>
#include "testkit/sim/workload.hpp"

namespace crema::payments {
struct checkout;
}

namespace crema::sim {

/// The price of each order still in effect, in minor units, by the number of its checkout.
using active_orders = std::function<std::map<std::uint64_t, std::int64_t>(const testing::system_data&)>;

/// Of both providers.
fake_factories fake_providers(const active_orders& standing);
/// The values of the settings payment.* among which a seed chooses.
std::map<std::string, std::vector<setting_value>> payment_settings();

std::unique_ptr<testing::fake_service> make_fake_stripe(testing::service_environment& world, active_orders standing);
std::unique_ptr<testing::fake_service> make_fake_toss(testing::service_environment& world, active_orders standing);

class fake_provider : public testing::fake_service {
 public:
  /// The manager retries or waives each refund that the system shows as failed. No refund fails any more.
  void begin_quiet_day() final;
  /// Each order still in effect is paid once. All other money has been returned, or a manager has waived its failed refund.
  void check(const testing::system_data& end) const final;

 protected:
  enum class refund_state : std::uint8_t { pending, succeeded, failed };
  struct ledger_refund {
    std::string id;
    std::int64_t amount = 0;
    std::string note;  ///< what the merchant sent with it; empty: it was made in the provider's dashboard
    timestamp created;
    refund_state state = refund_state::pending;
  };
  /// Confirming: the customer has done everything, and no money has moved yet.
  enum class payment_state : std::uint8_t { open, confirming, paid, declined, expired };
  /// One payment session and its outcome.
  struct ledger_payment {
    std::string id, reference, currency;
    std::int64_t amount = 0;
    std::string success_url, cancel_url;
    timestamp created = {}, paid_at = {};
    payment_state state = payment_state::open;
    std::deque<ledger_refund> refunds = {};

    std::string page() const { return "https://provider.example/pay/" + id; }
    /// Pending refunds count as made.
    std::int64_t refundable() const;
  };

  fake_provider(testing::service_environment& world, active_orders standing);

  /// Adds it to the ledger. Its customer comes once the system shows its page.
  ledger_payment& open(ledger_payment p);
  /// Null: there is none.
  ledger_payment* find(std::string_view id);
  void take_money(ledger_payment& p);
  /// Most succeed at once. Some are pending first, and some fail, also after they have succeeded if `may_fail_after_success`.
  ledger_refund& refund(ledger_payment& p, std::int64_t amount, std::string note, bool may_fail_after_success);
  /// The customer's browser follows the provider's redirect, unless the tab is closed.
  void send_back(const std::string& url);
  /// Mostly within a second, so that it meets faults; sometimes up to `longest`.
  std::chrono::milliseconds some_time(std::chrono::milliseconds longest);

  static http_response json_response(unsigned status, const nlohmann::json& body);
  /// Reads "2021-02-25T04:00:00" as UTC; what follows is ignored. Throws std::invalid_argument.
  static timestamp parse_time(const std::string& text);

  /// The customer submits the page of an open payment.
  virtual void submit(ledger_payment& p) = 0;
  virtual void on_refund_changed(ledger_payment& p, const ledger_refund& r) = 0;

  testing::service_environment& world_;
  std::deque<ledger_payment> ledger_;  // oldest first

 private:
  void await_page(ledger_payment& p, int tries);
  void arrive_at_page(ledger_payment& p, timestamp merchant_expiry);
  void settle_refund(ledger_payment& p, ledger_refund& r, refund_state to);
  void manage(const std::string& reference, std::chrono::milliseconds delay, const std::string& action, const nlohmann::json& body);
  void check_payment(const ledger_payment& p, const payments::checkout& known, bool stands) const;

  const active_orders standing_;
  std::uint64_t refunds_ = 0;
  bool is_quiet_ = false;
};

}  // namespace crema::sim
