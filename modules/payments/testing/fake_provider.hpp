// Runs a fake provider account (providers/) in a simulation, with random actions of customers on the payment pages and of the merchant in
// the dashboard. The system reaches the fakes only through HTTP messages, so its real requests, response readers and signature checks are
// tested.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include <crema/testing/fake_service.hpp>
#include "modules/payments/testing/ledger_audit.hpp"
#include "modules/payments/testing/providers/provider_account.hpp"

namespace crema::sim {

std::unique_ptr<testing::fake_service> make_fake_stripe(testing::service_environment& world, merchant_records merchant);
std::unique_ptr<testing::fake_service> make_fake_toss(testing::service_environment& world, merchant_records merchant);

class fake_provider : public testing::fake_service, protected account_environment {
 public:
  http_response handle(const http_request& r) final;
  /// Begins a simulated day without faults. From the first fault-free day on, only the system moves money, and no refund fails. On the
  /// second fault-free day, the manager resolves all open items (differences from the provider's records).
  void begin_quiet_day() final;
  void end_quiet_day(const testing::system_data& now) const final;
  void check(const testing::system_data& end) const final;

 protected:
  using refund_state = ledger_refund_state;
  using movement_type = ledger_movement::type;
  using page_action = provider_account::page_action;

  fake_provider(testing::service_environment& world, merchant_records merchant);

  /// Connects the fake to its account. The constructor of a subclass must call it.
  void attach(provider_account& account);
  /// With some probability, makes the manager resolve an open item of this payment after a random delay.
  void alert_manager(const ledger_payment& p);
  bool is_quiet() const { return quiet_days_begun_ > 0; }
  /// The customer's browser follows the provider's redirect, unless the tab is closed.
  void send_back(const std::string& url);
  /// Returns a random delay. It is usually below a second, so that the action coincides with injected faults, and sometimes up to
  /// `longest`.
  std::chrono::milliseconds some_time(std::chrono::milliseconds longest);

  /// The customer submits the page of an open payment.
  virtual void submit(ledger_payment& p) = 0;
  virtual void on_charged(ledger_payment& /*payment*/) {}
  virtual void on_paid_out(const ledger_movement& /*payout*/) {}

  testing::service_environment& world_;
  bool refunds_fail_late_ = false;

 private:
  timestamp now() const final { return world_.now(); }
  void after(std::chrono::milliseconds delay, std::function<void()> action) final { world_.after(delay, std::move(action)); }
  void send_webhook(const std::string& event_type, std::string body) final;
  bool allows_refund(ledger_payment& p) final;
  /// Most refunds succeed at once. Some are pending first, and some fail. With `refunds_fail_late_`, a refund can fail after it has
  /// succeeded.
  void process_refund(ledger_payment& p, ledger_refund& r) final;
  /// The simulated customer arrives once the system shows the payment's page.
  void on_opened(ledger_payment& p) final { await_page(p, 0); }
  void on_paid(ledger_payment& p) final;
  /// Schedules a payout of the balance, unless one is already scheduled.
  void on_moved(const ledger_movement& m) final;
  void before_refunds_are_read(ledger_payment& p) final;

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
  provider_account* account_ = nullptr;
  int quiet_days_begun_ = 0;
  bool is_payout_planned_ = false;
};

}  // namespace crema::sim
