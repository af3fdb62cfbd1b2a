// An account of providers/ in a simulation, with the people who act there at random: customers at the payment pages, and the merchant
// in the dashboard. The fakes speak HTTP only, so the real requests, readers and signature checks run.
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
  /// From the first quiet day on, only the system moves money, and no refund fails. On the second, the manager resolves all open items.
  void begin_quiet_day() final;
  void end_quiet_day(const testing::system_data& now) const final;
  void check(const testing::system_data& end) const final;

 protected:
  using refund_state = ledger_refund_state;
  using movement_type = ledger_movement::type;
  using page_action = provider_account::page_action;

  fake_provider(testing::service_environment& world, merchant_records merchant);

  /// The constructor of a subclass calls it with its account.
  void attach(provider_account& account);
  /// The manager may see to an open item of this payment, sooner or later.
  void alert_manager(const ledger_payment& p);
  bool is_quiet() const { return quiet_days_begun_ > 0; }
  /// The customer's browser follows the provider's redirect, unless the tab is closed.
  void send_back(const std::string& url);
  /// Mostly within a second, so that it meets faults; sometimes up to `longest`.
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
  /// Most succeed at once. Some are pending first, and some fail, also after they have succeeded if `refunds_fail_late_`.
  void process_refund(ledger_payment& p, ledger_refund& r) final;
  /// Its customer comes once the system shows its page.
  void on_opened(ledger_payment& p) final { await_page(p, 0); }
  void on_paid(ledger_payment& p) final;
  /// A payout follows.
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
