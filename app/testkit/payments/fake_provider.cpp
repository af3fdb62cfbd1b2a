#include "app/testkit/payments/fake_provider.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/encoding/json.hpp"
#include "modules/payments/reconciliation.hpp"

namespace crema::sim {

using namespace std::chrono_literals;
using nlohmann::json;
using std::chrono::milliseconds;
using testing::expect;

namespace {

// A reference begins with the number of its checkout.
std::string checkout_path(const std::string& reference) { return "/checkouts/" + reference.substr(0, reference.find('-')); }

}  // namespace

fake_factories fake_providers(const merchant_records& merchant) {
  return {{"stripe", [merchant](testing::service_environment& world) { return make_fake_stripe(world, merchant); }},
          {"toss", [merchant](testing::service_environment& world) { return make_fake_toss(world, merchant); }}};
}

// A checkout that lasts a second expires while faults fire.
std::map<std::string, std::vector<setting_value>> payment_settings() {
  return {{"payment.provider", {std::string("stripe"), std::string("toss")}},
          {"payment.expiryMs", {std::int64_t{1000}, std::int64_t{900'000}}},
          {"payment.pollMs", {std::int64_t{60'000}, std::int64_t{300'000}}}};
}

fake_provider::fake_provider(testing::service_environment& world, merchant_records merchant)
    : world_(world),
      merchant_(std::move(merchant)),
      manager_(world, [this](const std::string& id, std::int64_t amount) { on_cash_paid(id, amount); }) {
  quiet_days = 2;  // one reconciliation finds what webhooks did not bring, the manager acts on it, and the next finds nothing
}

ledger_payment& fake_provider::open(ledger_payment p) {
  p.created = world_.now();
  auto& added = ledger_.payments.emplace_back(std::move(p));
  await_page(added, 0);
  return added;
}

ledger_payment* fake_provider::find(std::string_view id) {
  const auto found = std::ranges::find(ledger_.payments, id, &ledger_payment::id);
  return found == ledger_.payments.end() ? nullptr : &*found;
}

void fake_provider::await_page(ledger_payment& p, int tries) {
  constexpr int tries_max = 9;  // for about ten minutes
  if (tries == tries_max || p.state != payment_state::open) return;
  world_.after(milliseconds(std::int64_t{8} << (2 * tries)), [this, &p, tries] {
    world_.visit({"GET", checkout_path(p.reference)}, [this, &p, tries](const std::optional<http_response>& r) {
      const auto checkout = r && r->status == 200 ? json::parse(r->body) : json::object();
      if (checkout.value("pageUrl", "") == p.page())
        arrive_at_page(p, parse_time(checkout.at("expiresAt")));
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
  const auto target = url.substr(url.find('/', url.find("//") + 2));
  if (world_.one_in(4)) return world_.count("customer closed the tab");
  for (int visits = world_.one_in(5) ? 2 : 1; visits > 0; --visits)
    world_.after(milliseconds(world_.below(20)), [this, target] { world_.visit({"GET", target}, [](const auto&) {}); });
}

void fake_provider::take_money(ledger_payment& p) {
  p.state = payment_state::paid;
  p.paid_at = world_.now();
  world_.count("paid");
  on_paid(p);
  if (world_.one_in(4)) world_.after(some_time(48h), [this, &p] { manager_.refund(checkout_path(p.reference), some_part_of(p.amount)); });
  if (world_.one_in(6)) world_.after(some_time(48h), [this, &p] { refund_in_dashboard(p, some_part_of(p.amount)); });
  if (world_.one_in(16)) sell_elsewhere(p);
}

// Another business uses the same account.
void fake_provider::sell_elsewhere(const ledger_payment& like) {
  world_.count("sold elsewhere");
  on_paid(ledger_.payments.emplace_back(ledger_payment{like.id + "x",
                                                       like.payment_id + "x",
                                                       "invoice",
                                                       like.currency,
                                                       like.amount,
                                                       {},
                                                       {},
                                                       world_.now(),
                                                       world_.now(),
                                                       payment_state::paid}));
}

void fake_provider::refund_in_dashboard(ledger_payment& p, std::int64_t amount) {
  if (is_quiet() || p.refundable() < amount || p.charged_back() > 0) return;
  world_.count("refunded in the dashboard");
  refund(p, amount, {});
  alert_manager(p);
}

// The merchant may have lost patience while the system could not reach the provider.
void fake_provider::begin_reading_refunds(ledger_payment& p) {
  if (p.state != payment_state::paid) return;
  if (p.refunds.empty() && world_.one_in(8)) refund_in_dashboard(p, some_part_of(p.amount));
  if (std::ranges::none_of(p.refunds, [](const auto& r) { return r.note.empty() && r.returned() > 0; })) p.was_read_untouched = true;
}

void fake_provider::note_refund_request(ledger_payment& p) const {
  if (!p.was_read_untouched && !manager_.has_allowed_refund(p.payment_id)) p.was_refunded_blindly = true;
}

void fake_provider::on_cash_paid(const std::string& payment_id, std::int64_t amount) {
  if (!world_.one_in(3)) refund_in_dashboard(*std::ranges::find(ledger_.payments, payment_id, &ledger_payment::payment_id), amount);
}

ledger_refund& fake_provider::refund(ledger_payment& p, std::int64_t amount, std::string note) {
  auto& r = p.refunds.emplace_back(ledger_refund{"re_" + std::to_string(++refunds_), amount, std::move(note), world_.now()});
  const bool fails = !is_quiet() && world_.one_in(4), is_pending = world_.one_in(6) || (fails && !refunds_fail_late_);
  world_.count(is_pending ? "refund pending" : "refunded at once");
  settle_refund(p, r, is_pending ? refund_state::pending : refund_state::succeeded);
  if (is_pending || fails)
    world_.after(some_time(is_pending ? 72h : 29 * 24h),
                 [this, &p, &r, fails] { settle_refund(p, r, fails ? refund_state::failed : refund_state::succeeded); });
  return r;
}

void fake_provider::settle_refund(ledger_payment& p, ledger_refund& r, refund_state to) {
  r.state = to;
  on_refund_changed(p, r);
  if (to != refund_state::failed) return;
  world_.count("refund failed later");
  alert_manager(p);
}

void fake_provider::alert_manager(const ledger_payment& p) {
  if (!world_.one_in(3)) world_.after(some_time(48h), [this, &p] { manager_.resolve_one_item(p.payment_id); });
}

void fake_provider::move(ledger_movement m) {
  m.id = "txn_" + std::to_string(ledger_.movements.size() + 1);
  m.created = world_.now();
  const bool needs_payout = m.payout_id.empty() && !is_quiet();
  ledger_.movements.push_back(std::move(m));
  if (needs_payout && !std::exchange(is_payout_planned_, true)) world_.after(milliseconds(world_.below(7'200'000)), [this] { pay_out(); });
}

void fake_provider::pay_out() {
  is_payout_planned_ = false;
  const auto id = payout_id();
  std::int64_t amount = world_.one_in(8) ? -some_part_of(100) : 0;  // the provider's mistake
  for (const auto& m : ledger_.movements) amount += m.payout_id.empty() ? m.amount - m.fee : 0;
  if (amount <= 0 || std::ranges::count(ledger_.movements, id, &ledger_movement::payout_id) > 0) return;
  for (auto& m : ledger_.movements)
    if (m.payout_id.empty()) m.payout_id = id;
  world_.count("paid out");
  move({.is = movement_type::payout, .amount = -amount, .payout_id = id});
  on_paid_out(ledger_.movements.back());
}

void fake_provider::begin_quiet_day() {
  if (++quiet_days_begun_ == quiet_days) manager_.resolve_all_items();
}

void fake_provider::end_quiet_day(const testing::system_data& now) const {
  if (quiet_days_begun_ < quiet_days) audit_ledger(ledger_, manager_, merchant_, now);
}

void fake_provider::check(const testing::system_data& end) const {
  audit_ledger(ledger_, manager_, merchant_, end);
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

http_response fake_provider::json_response(unsigned status, const json& body) {
  return {status, {{"Content-Type", "application/json"}}, body.dump()};
}

timestamp fake_provider::parse_time(const std::string& text) {
  timestamp at;
  if (parse_iso_text(text, at) || parse_iso_text(text + "Z", at)) return at;
  throw std::invalid_argument("'" + text + "' is not a date and time");
}

}  // namespace crema::sim
