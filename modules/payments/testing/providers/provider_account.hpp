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
  /// Returns the payment with this id or payment_id, or null if there is none.
  ledger_payment* find(const std::string& id) const;
  /// Returns the payments with this reference, oldest first.
  std::vector<ledger_payment*> find_by_reference(const std::string& reference) const;
  /// Returns the refund with this id, and its payment. Both pointers are null if there is no such refund.
  std::pair<ledger_payment*, ledger_refund*> find_refund(const std::string& id) const;

  /// The customer acts on the page of an open payment. Returns the URL of the redirect, or "" to stay on the page.
  virtual std::string submit_page(ledger_payment& p, page_action action) = 0;
  /// Ends a payment as paid, declined or expired.
  virtual void finish(ledger_payment& p, payment_state result) = 0;
  /// Adds a paid payment, without a webhook.
  ledger_payment& add_paid(ledger_payment p);
  void remove(ledger_payment& p);
  /// Adds a refund to the payment. The caller must have checked that the amount is refundable.
  virtual ledger_refund& refund(ledger_payment& p, ledger_refund r);
  virtual void set_refund_state(ledger_payment& p, ledger_refund& r, ledger_refund_state to) = 0;

  /// Changes the balance.
  ledger_movement& move(ledger_movement m);
  /// Pays out the balance less `missing`, which simulates a mistake of the provider. Returns null if nothing is left to pay.
  const ledger_movement* pay_out(std::int64_t missing);
  /// Whether a payout made now would share its id with an earlier one.
  bool is_payout_id_used() const { return payouts_.contains(payout_id()); }

  /// One attempt to deliver a webhook, signed with the present time.
  virtual http_request webhook_request(std::string body) const = 0;

  account_options options;

 protected:
  using json = nlohmann::json;
  using movement_type = ledger_movement::type;
  /// Locates a payout in the ledger's list of movements. `own` is the position of the payout's own movement. The movements that the payout
  /// pays out, such as payments, begin at `first_part` and end just before `own`.
  struct payout_range {
    std::size_t first_part, own;
  };

  static constexpr std::int64_t fee_percent = 3;
  static constexpr char rejection_message[] = "The sandbox was told to reject this payment.";

  std::string make_id(const std::string& prefix, std::size_t serial) const { return prefix + std::to_string(serial) + options.id_suffix; }
  /// Adds an open payment that expires after `lifetime`. The URL of its page has the host that the request `r` was sent to.
  ledger_payment& open(ledger_payment p, const http_request& r, std::chrono::milliseconds lifetime);
  /// Expires the payment after `delay`, unless its state has changed by then.
  void expire_after(ledger_payment& p, std::chrono::milliseconds delay);
  /// Sets the state, and takes the money if it is `paid`.
  void set_state(ledger_payment& p, payment_state to);
  /// Changes the balance for a payment. `m` is in the payment's currency, and is converted to the currency of the balance.
  ledger_movement& move_money_of(ledger_payment& p, ledger_movement m);

  virtual void charge(ledger_payment& p);
  virtual void assign_ids(ledger_payment& p, std::size_t serial) const = 0;
  /// Returns the id that a payout would get if it were made now.
  virtual std::string payout_id() const = 0;

  account_environment& environment_;
  provider_ledger ledger_;
  std::multimap<std::string, payout_range> payouts_;

 private:
  ledger_payment& add(ledger_payment p);

  std::unordered_map<std::string, ledger_payment*> by_id_;
  std::unordered_map<std::string, std::vector<ledger_payment*>> by_reference_;
  std::unordered_map<std::string, std::pair<ledger_payment*, ledger_refund*>> refunds_;
  std::size_t first_unpaid_ = 0;  // the index of the first movement that has not been paid out
};

}  // namespace crema::sim
