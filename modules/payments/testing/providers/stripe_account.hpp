// The part of Stripe's API v1 that hosted Checkout, refunds, disputes and the balance need, as its documentation describes it.
#pragma once

#include "modules/payments/testing/providers/provider_account.hpp"
#include "modules/payments/testing/providers/stripe_form.hpp"

namespace crema::sim {

class stripe_account final : public provider_account {
 public:
  using provider_account::provider_account;

  idempotency_rules idempotency() const override { return {.lifetime = std::chrono::hours(24)}; }
  bool is_authorized(const http_request& r) const override;
  http_response error_for(failure f) const override;
  bool may_complete_late(const http_request&) const override { return true; }
  http_response execute(const http_request& r) override;

  std::string submit_page(ledger_payment& p, page_action action) override;
  void finish(ledger_payment& p, payment_state result) override;
  void set_refund_state(ledger_payment& p, ledger_refund& r, ledger_refund_state to) override;
  http_request webhook_request(std::string body) const override;

  /// Both functions return the dispute as an object of Stripe's API. For a dispute that the merchant has won only in part, the state is
  /// `lost`, and `returned` is the amount that the merchant gets back.
  json open_dispute(ledger_payment& p, std::int64_t amount, ledger_dispute_state first);
  json advance_dispute(ledger_payment& p, ledger_dispute_state to, std::int64_t returned = 0, bool is_new = false);

 private:
  void assign_ids(ledger_payment& p, std::size_t serial) const override;
  std::string payout_id() const override { return make_id("po_", ledger_.movements.size()); }

  ledger_payment& existing(const std::string& id) const;
  http_response create_session(const http_request& r);
  http_response expire_session(ledger_payment& p);
  http_response create_refund(const http_request& r);
  http_response get_refund(const std::string& id) const;
  http_response get_payout(const std::string& id);
  http_response list_sessions(const http_request& r) const;
  http_response list_refunds(const http_request& r);
  http_response list_disputes(const http_request& r) const;
  http_response list_balance(const http_request& r) const;
  void publish(const std::string& type, const ledger_payment& p, json object);

  stripe_objects objects_{ledger_, options};
  std::vector<const ledger_payment*> disputed_;  // oldest dispute first
  std::size_t events_ = 0;
};

}  // namespace crema::sim
