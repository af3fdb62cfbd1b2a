// The base of the fake Stripe and the fake Toss, with the people who act there at random: customers at the payment pages, and the merchant
// in the dashboard. The fakes speak HTTP only, so the real requests, readers and signature checks run.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include <crema/testing/fake_service.hpp>
#include "app/testkit/payments/ledger_audit.hpp"
#include "app/testkit/sim/workload.hpp"

namespace crema::sim {

/// Of both providers.
fake_factories fake_providers(const merchant_records& merchant);
/// The values of the settings payment.* among which a seed chooses.
std::map<std::string, std::vector<setting_value>> payment_settings();

std::unique_ptr<testing::fake_service> make_fake_stripe(testing::service_environment& world, merchant_records merchant);
std::unique_ptr<testing::fake_service> make_fake_toss(testing::service_environment& world, merchant_records merchant);

class fake_provider : public testing::fake_service {
 public:
  /// From the first quiet day on, only the system moves money, and no refund fails. On the second, the manager resolves all open items.
  void begin_quiet_day() final;
  void end_quiet_day(const testing::system_data& now) const final;
  void check(const testing::system_data& end) const final;

 protected:
  using refund_state = ledger_refund_state;
  using movement_type = ledger_movement::type;

  fake_provider(testing::service_environment& world, merchant_records merchant);

  /// Adds it to the ledger. Its customer comes once the system shows its page.
  ledger_payment& open(ledger_payment p);
  /// Null: there is none.
  ledger_payment* find(std::string_view id);
  void take_money(ledger_payment& p);
  /// Most succeed at once. Some are pending first, and some fail, also after they have succeeded if `refunds_fail_late_`.
  ledger_refund& refund(ledger_payment& p, std::int64_t amount, std::string note);
  /// Call it before the system is told the payment's refunds.
  void begin_reading_refunds(ledger_payment& p);
  /// Call it for each request of a refund, even one that is refused.
  void note_refund_request(ledger_payment& p) const;
  /// Changes the balance. A payout follows.
  void move(ledger_movement m);
  /// The manager may see to an open item of this payment, sooner or later.
  void alert_manager(const ledger_payment& p);
  bool is_quiet() const { return quiet_days_begun_ > 0; }
  /// The customer's browser follows the provider's redirect, unless the tab is closed.
  void send_back(const std::string& url);
  /// Mostly within a second, so that it meets faults; sometimes up to `longest`.
  std::chrono::milliseconds some_time(std::chrono::milliseconds longest);

  static http_response json_response(unsigned status, const nlohmann::json& body);
  /// Reads "2021-02-25T04:00:00" as UTC; what follows is ignored. Throws std::invalid_argument.
  static timestamp parse_time(const std::string& text);

  /// The customer submits the page of an open payment.
  virtual void submit(ledger_payment& p) = 0;
  virtual void on_paid(ledger_payment& p) = 0;
  /// Of a payout that is made now. Each is used once.
  virtual std::string payout_id() const = 0;
  virtual void on_paid_out(const ledger_movement& /*payout*/) {}
  virtual void on_refund_changed(ledger_payment& p, const ledger_refund& r) = 0;

  testing::service_environment& world_;
  provider_ledger ledger_;
  bool refunds_fail_late_ = false;

 private:
  void await_page(ledger_payment& p, int tries);
  void arrive_at_page(ledger_payment& p, timestamp merchant_expiry);
  void settle_refund(ledger_payment& p, ledger_refund& r, refund_state to);
  void refund_in_dashboard(ledger_payment& p, std::int64_t amount);
  void on_cash_paid(const std::string& payment_id, std::int64_t amount);
  void sell_elsewhere(const ledger_payment& like);
  void pay_out();
  std::int64_t some_part_of(std::int64_t amount);

  const merchant_records merchant_;
  fake_manager manager_;
  std::uint64_t refunds_ = 0;
  int quiet_days_begun_ = 0;
  bool is_payout_planned_ = false;
};

}  // namespace crema::sim
