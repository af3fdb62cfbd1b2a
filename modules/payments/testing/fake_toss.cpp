// What happens at random at Toss Payments in a simulation: cards are declined, and card companies answer late.
#include <utility>

#include "modules/payments/testing/fake_provider.hpp"
#include "modules/payments/testing/providers/toss_account.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;

class fake_toss final : public fake_provider {
 public:
  fake_toss(testing::service_environment& world, merchant_records merchant) : fake_provider(world, std::move(merchant)) {
    secrets["secretKey"] = toss_.options.key = "test_sk_simulation";
    toss_.options.hides_unapproved = world_.one_in(2);
    attach(toss_);
  }

 private:
  void submit(ledger_payment& p) override {
    const bool is_declined = world_.one_in(8);
    if (is_declined) world_.count("declined");
    send_back(toss_.submit_page(p, is_declined ? page_action::decline : page_action::pay));
  }

  card_answer ask_card_company(ledger_payment& p) override {
    switch (world_.below(10)) {
      case 0: world_.count("declined later"); return card_answer::declined;
      case 1:
        world_.after(some_time(5min), [this, &p] {
          if (p.state != payment_state::authorized) return;
          world_.count("paid later");
          toss_.finish(p, payment_state::paid);
        });
        return card_answer::unreachable;
      default: return card_answer::approved;
    }
  }

  toss_account toss_{*this};
};

}  // namespace

std::unique_ptr<testing::fake_service> make_fake_toss(testing::service_environment& world, merchant_records merchant) {
  return std::make_unique<fake_toss>(world, std::move(merchant));
}

}  // namespace crema::sim
