// The decisions that a fake provider's account delegates, such as the time and whether a card is declined. A simulation makes them at
// random, and the sandbox follows its user's instructions.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "modules/payments/testing/providers/provider_ledger.hpp"

namespace crema::sim {

class account_environment {
 public:
  /// The card company's response. After `unreachable` or `late`, the environment must finish the payment later. Until then, an
  /// `unreachable` payment can expire, and a `late` payment cannot.
  enum class card_answer : std::uint8_t { approved, declined, unreachable, late };

  virtual ~account_environment() = default;

  virtual timestamp now() const = 0;
  virtual void after(std::chrono::milliseconds delay, std::function<void()> action) = 0;
  virtual void send_webhook(const std::string& event_type, std::string body) = 0;

  /// Converts a movement's amount and fee into the currency of the balance.
  virtual void convert(ledger_movement& /*movement*/) const {}
  /// Called when the merchant confirms a payment. Returns the card company's response.
  virtual card_answer ask_card_company(ledger_payment& /*payment*/) { return card_answer::approved; }
  /// Called for each request of a refund, before its amount is checked.
  virtual bool allows_refund(ledger_payment& p) = 0;
  /// Sets the first state of a new refund, by provider_account::set_refund_state().
  virtual void process_refund(ledger_payment& p, ledger_refund& r) = 0;
  /// Whether the parts of a payout can be listed yet.
  virtual bool is_payout_itemized() { return true; }

  virtual void on_opened(ledger_payment& p) = 0;
  virtual void on_paid(ledger_payment& /*payment*/) {}
  virtual void on_moved(const ledger_movement& /*movement*/) {}
  virtual void before_refunds_are_read(ledger_payment& /*payment*/) {}
};

}  // namespace crema::sim
