// Hosts a fake provider account from the payments test kit in the sandbox. A simulation draws the outcomes of payments at random; here, the
// payment page and the injected faults decide them.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "modules/payments/testing/providers/provider_account.hpp"
#include "tools/sandbox/delivery_queue.hpp"
#include "tools/sandbox/fault_set.hpp"

namespace crema::sim {

class hosted_account final : account_environment {
 public:
  /// `provider` is "stripe" or "toss".
  hosted_account(std::string provider, scheduler& clock, fault_set& faults, delivery_queue& deliveries);

  bool is_stripe() const { return name == "stripe"; }
  /// Call it when the faults have changed.
  void apply_faults();
  /// Applies an outcome of the payment page to an open payment. Returns the URL of the redirect, or "". Throws std::invalid_argument.
  std::string submit(ledger_payment& p, const std::string& outcome);
  void fail_refund(ledger_payment& p, ledger_refund& r) const;

  const std::string name;
  std::unique_ptr<provider_account> account;
  std::vector<std::string> webhook_urls;  ///< each attempt goes to one of them, as through a load balancer
  std::set<std::string> event_types;      ///< empty: all are sent

 private:
  timestamp now() const override { return clock_.now(); }
  void after(std::chrono::milliseconds delay, std::function<void()> action) override { clock_.add_timer(delay.count(), std::move(action)); }
  void send_webhook(const std::string& event_type, std::string body) override;
  void convert(ledger_movement& m) const override;
  card_answer ask_card_company(ledger_payment& p) override;
  bool allows_refund(ledger_payment&) override { return is_stripe() || !faults_.fires("failRefunds"); }
  void process_refund(ledger_payment& p, ledger_refund& r) override;
  void on_opened(ledger_payment& p) override;

  void finish_late(ledger_payment& p, payment_state result);

  scheduler& clock_;
  fault_set& faults_;
  delivery_queue& deliveries_;
  // The customer's choice on the page, for each payment that needs the shop's confirmation.
  std::unordered_map<std::string, std::string> outcomes_;
  // Picks a webhook URL; separate from the faults' generator, because a replay of the state file sends nothing.
  testing::rng balancer_{1};
};

}  // namespace crema::sim
