// What happens at random at Stripe in a simulation: late payments, disputes, other movements of the balance, and failed payouts.
#include <array>
#include <utility>

#include "modules/payments/testing/fake_provider.hpp"
#include "modules/payments/testing/providers/stripe_account.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;
using dispute_state = ledger_dispute_state;

class fake_stripe final : public fake_provider {
 public:
  fake_stripe(testing::service_environment& world, merchant_records merchant) : fake_provider(world, std::move(merchant)) {
    secrets["apiKey"] = stripe_.options.key = "sk_test_simulation";
    secrets["webhookSecret"] = stripe_.options.webhook_secret = "whsec_simulation";
    stripe_.options.page_size_max = 10;  // so that a run has several pages
    stripe_.options.choices_seed = world_.below(12);
    refunds_fail_late_ = true;
    attach(stripe_);
  }

 private:
  void submit(ledger_payment& p) override {
    const auto luck = world_.below(8);
    if (luck == 0) {
      world_.count("declined");  // the page stays open
      if (world_.one_in(2)) return;
    }
    const bool is_late = luck >= 6;
    if (is_late) world_.after(some_time(72h), [this, &p] { settle(p); });
    send_back(stripe_.submit_page(p, is_late ? page_action::pay_late : page_action::pay));
  }

  // Completes a payment whose method confirms later, such as a bank debit.
  void settle(ledger_payment& p) {
    const bool fails = world_.one_in(3);
    world_.count(fails ? "declined later" : "paid later");
    stripe_.finish(p, fails ? payment_state::declined : payment_state::paid);
  }

  void convert(ledger_movement& m) const override {
    if (!converts_) return;
    m.amount = converted(m.amount);
    m.fee = converted(m.fee);
    m.currency = m.currency == "usd" ? "eur" : "usd";
  }
  std::int64_t converted(std::int64_t amount) const {
    if (!rounds_ || amount == 0) return amount * 3;
    return amount / 14 + (amount > 0 ? 1 : -1);
  }

  bool is_payout_itemized() override { return is_quiet() || world_.one_in(2); }

  void on_charged(ledger_payment& p) override {
    constexpr std::array others{movement_type::fee, movement_type::adjustment, movement_type::unreadable};
    if (world_.one_in(6)) stripe_.move({others.at(world_.below(others.size())), -20});
    if (world_.one_in(4)) world_.after(some_time(20 * 24h), [this, &p] { open_dispute(p); });
  }

  void on_paid_out(const ledger_movement& payout) override {
    if (is_quiet()) return;
    if (world_.one_in(4)) {  // the account has a minimum balance
      stripe_.move({movement_type::reserve, -50});
      stripe_.move({movement_type::reserve, 50});
    }
    if (!world_.one_in(8)) return;
    world_.after(some_time(72h), [this, &payout] {
      if (is_quiet()) return;
      world_.count("payout failed");
      stripe_.move({.is = movement_type::payout_failure, .amount = -payout.amount, .failed_payout = &payout});
    });
  }

  // The disputed amount ignores earlier refunds, because the bank does not know about them.
  void open_dispute(ledger_payment& p) {
    const auto amount = world_.one_in(4) ? p.amount / 2 : p.amount;
    stripe_.open_dispute(p, amount, world_.one_in(4) ? dispute_state::inquiry : dispute_state::chargeback);
    on_dispute_changed(p);
  }
  void advance_dispute(ledger_payment& p, dispute_state to) {
    const bool is_partly_won = to == dispute_state::lost && !(converts_ && rounds_) && p.dispute->amount > 9 && world_.one_in(3);
    if (is_partly_won) world_.count("dispute partly won");
    stripe_.advance_dispute(p, to, is_partly_won ? p.dispute->amount / 3 : 0);
    on_dispute_changed(p);
  }
  void on_dispute_changed(ledger_payment& p) {
    const auto to = p.dispute->state;
    world_.count(std::string("dispute ") + stripe_objects::dispute_statuses.at(static_cast<std::size_t>(to)));
    alert_manager(p);
    if ((to != dispute_state::inquiry && to != dispute_state::chargeback) || world_.one_in(4)) return;
    const auto outcomes = to == dispute_state::inquiry ? std::array{dispute_state::closed, dispute_state::chargeback}
                                                       : std::array{dispute_state::won, dispute_state::lost};
    world_.after(some_time(20 * 24h), [this, &p, next = outcomes[world_.below(2)]] { advance_dispute(p, next); });
  }

  const bool converts_ = world_.one_in(2);  // the balance has another currency than the payments
  const bool rounds_ = world_.one_in(2);    // whether that currency has larger units, so that amounts are rounded
  stripe_account stripe_{*this};
};

}  // namespace

std::unique_ptr<testing::fake_service> make_fake_stripe(testing::service_environment& world, merchant_records merchant) {
  return std::make_unique<fake_stripe>(world, std::move(merchant));
}

}  // namespace crema::sim
