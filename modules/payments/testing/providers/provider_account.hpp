// A merchant's account at a fake payment provider: its ledger, and what people can do there without the API. Start here.
// Deterministic and single-threaded. Simulations (../payments) and the sandbox (tools/sandbox) both run it.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "modules/payments/testing/providers/account_environment.hpp"
#include "modules/payments/testing/providers/account_options.hpp"
#include "modules/payments/testing/providers/provider_api.hpp"

namespace crema::sim {

class provider_account : public provider_api {
 public:
  enum class page_action : std::uint8_t { pay, pay_late, decline, go_back };

  explicit provider_account(account_environment& environment) : environment_(environment) {}

  const provider_ledger& ledger() const { return ledger_; }
  /// By its id or its payment_id. Null: there is none.
  ledger_payment* find(const std::string& id) const;
  /// Oldest first.
  std::vector<ledger_payment*> find_by_reference(const std::string& reference) const;
  /// Both are null if there is none.
  std::pair<ledger_payment*, ledger_refund*> find_refund(const std::string& id) const;

  /// The customer acts on the page of an open payment. Returns the URL of the redirect, or "" to stay on the page.
  virtual std::string submit_page(ledger_payment& p, page_action action) = 0;
  /// Ends a payment as paid, declined or expired.
  virtual void finish(ledger_payment& p, payment_state result) = 0;
  /// Adds a paid payment, without a webhook.
  ledger_payment& add_paid(ledger_payment p);
  void remove(ledger_payment& p);
  /// The caller has checked the amount.
  virtual ledger_refund& refund(ledger_payment& p, ledger_refund r);
  virtual void set_refund_state(ledger_payment& p, ledger_refund& r, ledger_refund_state to) = 0;

  /// Changes the balance.
  ledger_movement& move(ledger_movement m);
  /// Pays out the balance less `missing`. Null: nothing is left to pay.
  const ledger_movement* pay_out(std::int64_t missing);
  /// Whether a payout made now would share its id with an earlier one.
  bool is_payout_id_used() const { return payouts_.contains(payout_id()); }

  /// One attempt to deliver a webhook, signed with the present time.
  virtual http_request webhook_request(std::string body) const = 0;

  account_options options;

 protected:
  using json = nlohmann::json;
  using movement_type = ledger_movement::type;
  /// Positions in the ledger's movements. The parts end before the payout's own movement.
  struct payout_range {
    std::size_t first_part, own;
  };

  static constexpr std::int64_t fee_percent = 3;
  static constexpr char refusal_message[] = "The sandbox was told to refuse this payment.";

  std::string make_id(const std::string& prefix, std::size_t serial) const { return prefix + std::to_string(serial) + options.id_suffix; }
  /// Its page is on the host that `r` was sent to.
  ledger_payment& open(ledger_payment p, const http_request& r, std::chrono::milliseconds lifetime);
  /// Unless its state changes before.
  void expire_after(ledger_payment& p, std::chrono::milliseconds delay);
  /// Sets the state, and takes the money if it is `paid`.
  void set_state(ledger_payment& p, payment_state to);
  /// `m` is in the payment's currency.
  ledger_movement& move_money_of(ledger_payment& p, ledger_movement m);

  virtual void charge(ledger_payment& p);
  virtual void assign_ids(ledger_payment& p, std::size_t serial) const = 0;
  /// Of a payout that is made now.
  virtual std::string payout_id() const = 0;

  account_environment& environment_;
  provider_ledger ledger_;
  std::multimap<std::string, payout_range> payouts_;

 private:
  ledger_payment& add(ledger_payment p);

  std::unordered_map<std::string, ledger_payment*> by_id_;
  std::unordered_map<std::string, std::vector<ledger_payment*>> by_reference_;
  std::unordered_map<std::string, std::pair<ledger_payment*, ledger_refund*>> refunds_;
  std::size_t first_unpaid_ = 0;  // of the movements
};

}  // namespace crema::sim
