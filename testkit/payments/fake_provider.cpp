#include "testkit/payments/fake_provider.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>

#include "core/json.hpp"
#include "modules/payments/checkout.hpp"
#include "modules/payments/reconciliation.hpp"
#include "modules/payments/unmatched_payment.hpp"

namespace crema::sim {

using namespace std::chrono_literals;
using nlohmann::json;
using std::chrono::milliseconds;
using testing::expect;

namespace {

// A reference begins with the number of its checkout.
std::string checkout_path(const std::string& reference) { return "/checkouts/" + reference.substr(0, reference.find('-')); }

}  // namespace

fake_factories fake_providers(const active_orders& standing) {
  return {{"stripe", [standing](testing::service_environment& world) { return make_fake_stripe(world, standing); }},
          {"toss", [standing](testing::service_environment& world) { return make_fake_toss(world, standing); }}};
}

// A checkout that lasts a second expires while faults fire.
std::map<std::string, std::vector<setting_value>> payment_settings() {
  return {{"payment.provider", {std::string("stripe"), std::string("toss")}},
          {"payment.expiryMs", {std::int64_t{1000}, std::int64_t{900'000}}},
          {"payment.pollMs", {std::int64_t{60'000}, std::int64_t{300'000}}}};
}

std::int64_t fake_provider::ledger_payment::refundable() const {
  auto left = state == payment_state::paid ? amount : 0;
  for (const auto& r : refunds) left -= r.state == refund_state::failed ? 0 : r.amount;
  return left;
}

fake_provider::fake_provider(testing::service_environment& world, active_orders standing) : world_(world), standing_(std::move(standing)) {
  quiet_days = 2;  // one reconciliation finds what webhooks did not bring, the manager acts on it, and the next finds nothing
}

fake_provider::ledger_payment& fake_provider::open(ledger_payment p) {
  p.created = world_.now();
  auto& added = ledger_.emplace_back(std::move(p));
  await_page(added, 0);
  return added;
}

fake_provider::ledger_payment* fake_provider::find(std::string_view id) {
  const auto found = std::ranges::find(ledger_, id, &ledger_payment::id);
  return found == ledger_.end() ? nullptr : &*found;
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
  const auto part = world_.one_in(3) ? p.amount : 1 + static_cast<std::int64_t>(world_.below(static_cast<std::uint64_t>(p.amount)));
  if (world_.one_in(8)) manage(p.reference, some_time(48h), "refund", {{"amount", part}});
  if (!world_.one_in(16)) return;
  world_.after(some_time(48h), [this, &p, part] {
    if (p.refundable() < part) return;
    world_.count("refunded in the dashboard");
    refund(p, part, {}, false);
  });
}

fake_provider::ledger_refund& fake_provider::refund(ledger_payment& p, std::int64_t amount, std::string note, bool may_fail_after_success) {
  auto& r = p.refunds.emplace_back(ledger_refund{"re_" + std::to_string(++refunds_), amount, std::move(note), world_.now()});
  const bool fails = !is_quiet_ && !r.note.empty() && world_.one_in(5), is_pending = world_.one_in(4) || (fails && !may_fail_after_success);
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
  if (world_.one_in(2)) manage(p.reference, some_time(48h), "retry-refund", json::object());
}

// The request may be rejected or lost, and is not retried.
void fake_provider::manage(const std::string& reference, milliseconds delay, const std::string& action, const json& body) {
  http_request request{"POST", checkout_path(reference) + "/" + action, {{"Content-Type", "application/json"}}, body.dump()};
  world_.after(delay, [this, request = std::move(request), action] {
    world_.visit(request, [this, action](const std::optional<http_response>& r) {
      if (r && r->status == 200) world_.count("manager's " + action);
    });
  });
}

void fake_provider::begin_quiet_day() {
  is_quiet_ = true;
  world_.visit({"GET", "/checkouts/search/findByRefundStatus?refundStatus=Failed&size=1000"},
               [this](const std::optional<http_response>& r) {
                 if (!r || r->status != 200) return;  // check() finds what is left
                 for (const auto list = json::parse(r->body); const auto& checkout : list.at("_embedded").at("checkouts"))
                   manage(checkout.at("reference"), 0ms, world_.one_in(4) ? "waive-refund" : "retry-refund", json::object());
               });
}

void fake_provider::check(const testing::system_data& end) const {
  auto unpaid = standing_(end);
  const auto checkouts = end.rows<payments::checkout>();
  std::set<std::uint64_t> paid;
  for (const auto& p : ledger_) {
    if (p.state != payment_state::paid) continue;
    const auto number = std::stoull(p.reference);
    const auto name = "order " + std::to_string(number);
    expect(checkouts.contains(number) && checkouts.at(number).reference == p.reference, "the payment " + p.id + " belongs to no checkout");
    expect(paid.insert(number).second, name + " was paid twice");
    const auto order = unpaid.extract(number);
    expect(!order || order.mapped() == p.amount, name + " was paid with " + std::to_string(p.amount) + ", which is not its price");
    check_payment(p, checkouts.at(number), !order.empty());
  }
  if (!unpaid.empty()) throw testing::failure("order " + std::to_string(unpaid.begin()->first) + " stands, and was not paid");
  for (const auto& [number, c] : checkouts)
    expect(!payments::is_waiting(c) && payments::is_paid(c) == paid.contains(number),
           "the ledger does not bear out " + testing::to_string(c));
  expect(end.rows<payments::unmatched_payment>().empty(), "a reconciliation has found a payment without a checkout");
  const auto runs = end.rows<payments::reconciliation>();
  expect(!runs.empty() && runs.begin()->second.status == payments::reconciliation_status::completed &&
             world_.now().ms - runs.begin()->second.began_at.ms < milliseconds(48h).count(),
         "the last night had no complete reconciliation");
}

void fake_provider::check_payment(const ledger_payment& p, const payments::checkout& known, bool stands) const {
  const auto kept = p.refundable();
  const auto require = [&](bool holds, const std::string& problem) {
    if (!holds)
      throw testing::failure("the payment " + p.id + ", of which " + std::to_string(kept) + " is kept, " + problem + ": " +
                             testing::to_string(known));
  };
  if (stands)
    require(std::ranges::count(known.refunds, payments::refund_cause::cancel, &payments::refund_entry::cause) == 0,
            "was refunded though its order stands");
  else
    require(kept == known.waived, "belongs to no order that stands");
  std::set<std::string> notes;
  for (const auto& r : p.refunds) require(r.note.empty() || notes.insert(r.note).second, "was refunded twice for one request");
  require(known.refunded == p.amount - kept && payments::outstanding(known) == 0, "has other refunds than its checkout");
  require(known.comparison == payments::comparison_status::equal, "was not found equal by the last reconciliation");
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
