#include "tools/sandbox/hosted_account.hpp"

#include <cmath>

#include "modules/payments/testing/providers/stripe_account.hpp"
#include "modules/payments/testing/providers/toss_account.hpp"

namespace crema::sim {

hosted_account::hosted_account(std::string provider, scheduler& clock, fault_set& faults, delivery_queue& deliveries)
    : name(std::move(provider)), clock_(clock), faults_(faults), deliveries_(deliveries) {
  account_environment& environment = *this;
  if (is_stripe()) {
    account = std::make_unique<stripe_account>(environment);
    account->options.key = "sk_test_sandbox";
    account->options.live_key = "sk_live_sandbox";
    account->options.webhook_secret = "whsec_sandbox";
  } else {
    account = std::make_unique<toss_account>(environment);
    account->options.key = "test_sk_sandbox";
  }
}

void hosted_account::apply_faults() {
  auto& options = account->options;
  options.rejection_code = faults_["rejectSessions"];
  options.has_managed_payments = faults_["oldAccount"] == false;
  options.sends_thin_events = faults_["thinEvents"];
  options.hides_unapproved = faults_["hideUnapproved"];
  options.confirm_time = std::chrono::milliseconds(faults_["confirmTimeMs"].get<std::int64_t>());
}

std::string hosted_account::submit(ledger_payment& p, const std::string& outcome) {
  using action = provider_account::page_action;
  static const std::map<std::string, action> actions{{"pay", action::pay},
                                                     {"decline", action::decline},
                                                     {"late", action::pay_late},
                                                     {"late-decline", action::pay_late},
                                                     {"back", action::go_back}};
  if (!actions.contains(outcome)) throw std::invalid_argument("outcome must be pay, decline, late, late-decline or back");
  auto url = account->submit_page(p, actions.at(outcome));
  if (p.state == payment_state::authorized) outcomes_[p.id] = outcome;
  if (p.state == payment_state::processing) finish_late(p, outcome == "late" ? payment_state::paid : payment_state::declined);
  return url;
}

account_environment::card_answer hosted_account::ask_card_company(ledger_payment& p) {
  const auto& outcome = outcomes_.at(p.id);
  if (outcome != "late") return outcome == "pay" ? card_answer::approved : card_answer::declined;
  finish_late(p, payment_state::paid);
  return card_answer::late;
}

void hosted_account::finish_late(ledger_payment& p, payment_state result) {
  clock_.add_task(faults_["lateMs"], [this, &p, result] {
    if (p.state == payment_state::processing) account->finish(p, result);
  });
}

void hosted_account::on_opened(ledger_payment& p) {
  if (faults_["autoPay"] == false) return;
  clock_.add_task(faults_["lateMs"], [this, &p] {
    if (p.state != payment_state::open) return;
    const auto url = submit(p, "pay");
    // Only the browser's return makes the shop confirm.
    if (p.state == payment_state::authorized) deliveries_.add(0, {[url] { return http_request{"GET", url}; }});
  });
}

void hosted_account::process_refund(ledger_payment& p, ledger_refund& r) {
  account->set_refund_state(p, r, ledger_refund_state::succeeded);
  if (is_stripe() && !r.note.empty() && faults_.fires("failRefunds"))
    clock_.add_task(faults_["lateMs"], [this, &p, &r] { fail_refund(p, r); });
}

void hosted_account::fail_refund(ledger_payment& p, ledger_refund& r) const {
  if (!p.is_removed && r.state != ledger_refund_state::failed) account->set_refund_state(p, r, ledger_refund_state::failed);
}

void hosted_account::convert(ledger_movement& m) const {
  const double rate = faults_["exchangeRate"];
  if (!is_stripe() || rate <= 0) return;
  m.amount = std::llround(static_cast<double>(m.amount) * rate);
  m.currency = "usd";
  m.exchange_rate = rate;
}

void hosted_account::send_webhook(const std::string& event_type, std::string body) {
  if (webhook_urls.empty() || (!event_types.empty() && !event_types.contains(event_type)) || faults_.fires("dropWebhooks")) return;
  const auto make = [this, event = std::move(body)] {
    auto request = account->webhook_request(event);
    request.target = webhook_urls.empty() ? "" : webhook_urls[balancer_.below(webhook_urls.size())];
    return request;
  };
  // Stripe retries for three days. Toss retries seven times, and accepts only 200.
  using delivery = delivery_queue::delivery;
  const auto webhook = is_stripe() ? delivery{.make = make, .retries_max = 3 * 86'400 / 4, .pause_ms_max = 4000}
                                   : delivery{.make = make, .success_status_max = 200, .retries_max = 7, .pause_ms_max = 16'000};
  for (int copies = faults_.fires("duplicateWebhooks") ? 2 : 1; copies > 0; --copies)
    deliveries_.add(faults_.random.between(0, faults_["shuffleWebhooksMs"]), webhook);
}

}  // namespace crema::sim
