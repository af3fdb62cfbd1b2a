#include "modules/payments/testing/fake_provider.hpp"

#include <algorithm>
#include <utility>

#include <crema/external/url.hpp>
#include "core/encoding/json.hpp"
#include "modules/payments/reconciliation.hpp"

namespace crema::sim {

using namespace std::chrono_literals;
using nlohmann::json;
using std::chrono::milliseconds;
using testing::expect;

namespace {

// A reference begins with the id of its checkout.
std::string checkout_path(const std::string& reference) { return "/checkouts/" + reference.substr(0, reference.find('-')); }

timestamp expiry_of_checkout(const json& checkout) {
  timestamp at;
  expect(parse_iso_text(checkout.at("expiresAt").get<std::string>(), at), "a checkout's expiresAt is not a date and time");
  return at;
}

}  // namespace

fake_provider::fake_provider(testing::service_environment& world, merchant_records merchant)
    : world_(world),
      merchant_(std::move(merchant)),
      manager_(world, [this](const std::string& id, std::int64_t amount) { on_cash_paid(id, amount); }) {
  // The simulation needs two days without faults. On day 1, a reconciliation finds the changes that no webhook reported, and the manager
  // then resolves the differences. The reconciliation of day 2 should therefore find nothing.
  quiet_days = 2;
}

void fake_provider::attach(provider_account& account) {
  account_ = &account;
  const auto rules = account.idempotency();
  keys = idempotency_keys{rules.lifetime, rules.header, account.error_for(provider_api::failure::key_in_use),
                          account.error_for(provider_api::failure::internal), account.error_for(provider_api::failure::key_reused)};
}

http_response fake_provider::handle(const http_request& r) {
  if (!account_->is_authorized(r)) return account_->error_for(provider_api::failure::unauthorized);
  try {
    return account_->execute(r);
  } catch (const provider_api::invalid_request& e) {
    if (e.is_malformed) throw;
    world_.count("request rejected");
    return e.response;
  }
}

void fake_provider::send_webhook(const std::string& /*event_type*/, std::string body) {
  world_.send_webhook([this, event = std::move(body)] { return account_->webhook_request(event); });
}

void fake_provider::await_page(ledger_payment& p, int tries) {
  constexpr int tries_max = 9;  // for about ten minutes
  if (tries == tries_max || p.state != payment_state::open) return;
  world_.after(milliseconds(std::int64_t{8} << (2 * tries)), [this, &p, tries] {
    world_.visit({"GET", checkout_path(p.reference)}, [this, &p, tries](const std::optional<http_response>& r) {
      const auto checkout = r && r->status == 200 ? json::parse(r->body) : json::object();
      if (checkout.value("pageUrl", "") == p.page_url)
        arrive_at_page(p, expiry_of_checkout(checkout));
      else
        await_page(p, tries + 1);
    });
  });
}

void fake_provider::arrive_at_page(ledger_payment& p, timestamp merchant_expiry) {
  auto delay = milliseconds(world_.below(100));
  switch (world_.below(10)) {
    case 0: return world_.count("customer walked away");
    case 1: world_.count("customer went back"); return send_back(p.cancel_url);
    case 2: delay += std::max(0ms, milliseconds(merchant_expiry.ms - world_.now().ms) - 50ms); break;
    case 3: delay = some_time(40min); break;
    default: break;
  }
  world_.after(delay, [this, &p] {
    if (p.state == payment_state::open) submit(p);
  });
}

void fake_provider::send_back(const std::string& url) {
  const auto target = parse_url(url).value().rest;
  if (world_.one_in(4)) return world_.count("customer closed the tab");
  for (int visits = world_.one_in(5) ? 2 : 1; visits > 0; --visits)
    world_.after(milliseconds(world_.below(20)), [this, target] { world_.visit({"GET", target}, [](const auto&) {}); });
}

void fake_provider::on_paid(ledger_payment& p) {
  world_.count("paid");
  on_charged(p);
  if (world_.one_in(4)) world_.after(some_time(48h), [this, &p] { manager_.refund(checkout_path(p.reference), some_part_of(p.amount)); });
  if (world_.one_in(6)) world_.after(some_time(48h), [this, &p] { refund_in_dashboard(p, some_part_of(p.amount)); });
  if (world_.one_in(16)) sell_elsewhere(p);
}

// Simulates a sale by another business that uses the same provider account. The system has no order for this payment.
void fake_provider::sell_elsewhere(const ledger_payment& like) {
  world_.count("sold elsewhere");
  on_charged(account_->add_paid({like.id + "x", like.payment_id + "x", "invoice", like.currency, like.amount}));
}

void fake_provider::refund_in_dashboard(ledger_payment& p, std::int64_t amount) {
  if (is_quiet() || p.refundable() < amount || p.charged_back() > 0) return;
  world_.count("refunded in the dashboard");
  account_->refund(p, {.amount = amount});
  alert_manager(p);
}

// Called before the system reads a payment's refunds. Sometimes it first makes a refund in the provider's dashboard, as a merchant might
// while the system cannot reach the provider.
void fake_provider::before_refunds_are_read(ledger_payment& p) {
  if (p.state != payment_state::paid) return;
  if (p.refunds.empty() && world_.one_in(8)) refund_in_dashboard(p, some_part_of(p.amount));
  if (std::ranges::none_of(p.refunds, [](const auto& r) { return r.note.empty() && r.returned() > 0; })) p.was_read_untouched = true;
}

bool fake_provider::allows_refund(ledger_payment& p) {
  if (!p.was_read_untouched && !manager_.has_allowed_refund(p.payment_id)) p.was_refunded_blindly = true;
  return true;
}

void fake_provider::on_cash_paid(const std::string& payment_id, std::int64_t amount) {
  if (!world_.one_in(3)) refund_in_dashboard(*account_->find(payment_id), amount);
}

void fake_provider::process_refund(ledger_payment& p, ledger_refund& r) {
  const bool fails = !is_quiet() && world_.one_in(4), is_pending = world_.one_in(6) || (fails && !refunds_fail_late_);
  world_.count(is_pending ? "refund pending" : "refunded at once");
  settle_refund(p, r, is_pending ? refund_state::pending : refund_state::succeeded);
  if (is_pending || fails)
    world_.after(some_time(is_pending ? 72h : 29 * 24h),
                 [this, &p, &r, fails] { settle_refund(p, r, fails ? refund_state::failed : refund_state::succeeded); });
}

void fake_provider::settle_refund(ledger_payment& p, ledger_refund& r, refund_state to) {
  account_->set_refund_state(p, r, to);
  if (to != refund_state::failed) return;
  world_.count("refund failed later");
  alert_manager(p);
}

void fake_provider::alert_manager(const ledger_payment& p) {
  if (!world_.one_in(3)) world_.after(some_time(48h), [this, &p] { manager_.resolve_one_item(p.payment_id); });
}

void fake_provider::on_moved(const ledger_movement& m) {
  const bool needs_payout = m.payout_id.empty() && !is_quiet();
  if (needs_payout && !std::exchange(is_payout_planned_, true)) world_.after(milliseconds(world_.below(7'200'000)), [this] { pay_out(); });
}

void fake_provider::pay_out() {
  is_payout_planned_ = false;
  const auto missing = world_.one_in(8) ? some_part_of(100) : 0;  // sometimes the provider pays out a wrong amount
  const auto* const payout = account_->is_payout_id_used() ? nullptr : account_->pay_out(missing);
  if (payout == nullptr) return;
  world_.count("paid out");
  on_paid_out(*payout);
}

void fake_provider::begin_quiet_day() {
  if (++quiet_days_begun_ == quiet_days) manager_.resolve_all_items();
}

void fake_provider::end_quiet_day(const testing::system_data& now) const {
  if (quiet_days_begun_ < quiet_days) audit_ledger(account_->ledger(), manager_, merchant_, now);
}

void fake_provider::check(const testing::system_data& end) const {
  audit_ledger(account_->ledger(), manager_, merchant_, end);
  if (quiet_days_begun_ == quiet_days) expect_no_open_items(end);
  const auto runs = end.rows<payments::reconciliation>();
  expect(!runs.empty() && runs.begin()->second.status == payments::reconciliation_status::completed &&
             world_.now().ms - runs.begin()->second.began_at.ms < milliseconds(48h).count(),
         "the last night had no complete reconciliation");
}

std::int64_t fake_provider::some_part_of(std::int64_t amount) {
  return world_.one_in(3) ? amount : 1 + static_cast<std::int64_t>(world_.below(static_cast<std::uint64_t>(amount)));
}

milliseconds fake_provider::some_time(milliseconds longest) {
  return milliseconds(world_.below(world_.one_in(3) ? static_cast<std::uint64_t>(longest.count()) : 1000));
}

}  // namespace crema::sim

crema::testing::fake_services crema::payments::fake_providers(amounts_by_order standing, amounts_by_order till) {
  const sim::merchant_records merchant{std::move(standing), std::move(till)};
  return {.fakes = {{"stripe", [merchant](testing::service_environment& world) { return sim::make_fake_stripe(world, merchant); }},
                    {"toss", [merchant](testing::service_environment& world) { return sim::make_fake_toss(world, merchant); }}},
          // The settings include a checkout lifetime of one second, so that checkouts expire while faults are being injected.
          .settings = {{"payment.provider", {std::string("stripe"), std::string("toss")}},
                       {"payment.expiryMs", {std::int64_t{1000}, std::int64_t{900'000}}},
                       {"payment.pollMs", {std::int64_t{60'000}, std::int64_t{300'000}}}},
          .currency = "KRW",
          .contexts = {"checkout", "reconciliation", "accountMovement", "paymentAccount"}};
}
