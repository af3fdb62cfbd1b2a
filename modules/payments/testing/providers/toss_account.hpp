// The part of Toss Payments' API that its payment window, cancels and settlements need, as its documentation describes it.
#pragma once

#include "modules/payments/testing/providers/provider_account.hpp"

namespace crema::sim {

class toss_account final : public provider_account {
 public:
  using provider_account::provider_account;

  idempotency_rules idempotency() const override {
    return {.length_max = 300, .lifetime = std::chrono::days(15), .is_per_path = true, .stores_invalid_requests = true};
  }
  bool is_authorized(const http_request& r) const override;
  http_response error_for(failure f) const override;
  /// Only a confirmation may still complete after a 500, because only a confirmation has a status at Toss that means "not decided yet".
  bool may_complete_late(const http_request& r) const override { return r.target == "/v1/payments/confirm"; }
  http_response execute(const http_request& r) override;

  std::string submit_page(ledger_payment& p, page_action action) override;
  void finish(ledger_payment& p, payment_state result) override;
  ledger_refund& refund(ledger_payment& p, ledger_refund r) override;
  void set_refund_state(ledger_payment& p, ledger_refund& r, ledger_refund_state to) override;
  http_request webhook_request(std::string body) const override;

 private:
  /// An approval, or a cancel.
  struct transaction {
    const ledger_payment* payment;
    const ledger_refund* cancel;
    std::string key;
  };

  void charge(ledger_payment& p) override;
  void assign_ids(ledger_payment& p, std::size_t serial) const override { p.id = p.payment_id = make_id("pay_", serial); }
  std::string payout_id() const override;

  bool is_paid(const std::string& order_id) const;
  http_response create(const http_request& r);
  http_response confirm(const json& body);
  http_response cancel(ledger_payment* p, const json& body);
  http_response look_up(ledger_payment* p);
  http_response list_transactions(const http_request& r) const;
  http_response list_settlements(const http_request& r) const;
  void add_transaction(transaction t);
  void publish(const ledger_payment& p);

  std::vector<transaction> transactions_;                   // oldest first
  std::unordered_map<std::string, std::size_t> positions_;  // by the transaction's key
};

}  // namespace crema::sim
