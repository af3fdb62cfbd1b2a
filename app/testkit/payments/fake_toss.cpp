// The part of Toss Payments' API that its payment window, cancels and settlements need, as its documentation describes it.
#include <algorithm>
#include <utility>
#include <vector>

#include <crema/external/signature.hpp>
#include "app/testkit/payments/fake_provider.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;
using nlohmann::json;

class fake_toss final : public fake_provider {
 public:
  fake_toss(testing::service_environment& world, merchant_records merchant) : fake_provider(world, std::move(merchant)) {
    secrets = {{"secretKey", "test_sk_simulation"}};
    keys = idempotency_keys{15 * 24h, "Idempotency-Key", error(409, "IDEMPOTENT_REQUEST_PROCESSING"),
                            error(500, "FAILED_INTERNAL_SYSTEM_PROCESSING")};
  }

  http_response handle(const http_request& r) override {
    if (r.header("Authorization") != "Basic " + base64(secrets.at("secretKey") + ":")) return error(401, "UNAUTHORIZED_KEY");
    const auto path = r.target.substr(0, r.target.find('?'));
    constexpr std::string_view one_payment = "/v1/payments/";
    if (path == "/v1/payments") return create(json::parse(r.body));
    if (path == "/v1/payments/confirm") return confirm(json::parse(r.body));
    if (path == "/v1/transactions") return list_transactions(r);
    if (path == "/v1/settlements") return list_settlements(r);
    if (!path.starts_with(one_payment)) throw std::invalid_argument("the fake has no such endpoint");
    const auto rest = path.substr(one_payment.size());
    auto* const p = find(rest.substr(0, rest.find('/')));
    if (p == nullptr) return error(404, "NOT_FOUND_PAYMENT");
    if (r.method == "GET" && hides_unapproved_ && p->state != payment_state::paid) return error(404, "NOT_FOUND_PAYMENT");
    if (r.method == "POST") return cancel(*p, json::parse(r.body));
    begin_reading_refunds(*p);
    return json_response(200, payment_object(*p));
  }

 private:
  static http_response error(unsigned status, const std::string& code) {
    return json_response(status, {{"code", code}, {"message", "The simulation says " + code + "."}});
  }

  http_response create(const json& body) {
    const std::string order = body.at("orderId");
    if (std::ranges::any_of(ledger_.payments, [&](const auto& p) { return p.reference == order && p.state == payment_state::paid; }))
      return error(400, "DUPLICATED_ORDER_ID");
    const auto key = "pay_" + std::to_string(ledger_.payments.size() + 1);
    auto& p = open({key, key, order, "KRW", body.at("amount"), body.at("successUrl"), body.at("failUrl")});
    expire_after(p, 30min);
    return json_response(200, payment_object(p));
  }

  // Unless its state changes before.
  void expire_after(ledger_payment& p, std::chrono::milliseconds delay) {
    world_.after(delay, [this, &p, was = p.state] {
      if (p.state == was) change(p, payment_state::expired);
    });
  }
  void change(ledger_payment& p, payment_state to) {
    p.state = to;
    publish(p);
  }

  void submit(ledger_payment& p) override {
    if (world_.one_in(8)) {
      world_.count("declined");
      change(p, payment_state::declined);
      return send_back(p.cancel_url + "&code=REJECT_CARD_COMPANY&message=Declined&orderId=" + p.reference);
    }
    p.state = payment_state::confirming;  // no webhook reports this
    expire_after(p, 10min);
    send_back(p.success_url + "&paymentKey=" + p.id + "&orderId=" + p.reference + "&amount=" + std::to_string(p.amount));
  }

  http_response confirm(const json& body) {
    auto* const p = find(body.at("paymentKey").get<std::string>());
    if (p == nullptr) return error(404, "NOT_FOUND_PAYMENT");
    if (body.at("orderId") != p->reference || body.at("amount") != p->amount) return error(403, "FORBIDDEN_REQUEST");
    if (p->state == payment_state::paid) return error(400, "ALREADY_PROCESSED_PAYMENT");
    if (p->state != payment_state::confirming) return error(404, "NOT_FOUND_PAYMENT_SESSION");
    switch (world_.below(10)) {
      case 0:
        world_.count("declined later");
        change(*p, payment_state::declined);
        return error(403, "REJECT_CARD_PAYMENT");
      case 1:  // the card company answers late
        world_.after(some_time(5min), [this, p] {
          if (p->state != payment_state::confirming) return;
          world_.count("paid later");
          approve(*p);
        });
        return error(400, "PROVIDER_ERROR");
      default: approve(*p); return json_response(200, payment_object(*p));
    }
  }
  void approve(ledger_payment& p) {
    take_money(p);
    publish(p);
  }

  http_response cancel(ledger_payment& p, const json& body) {
    if (p.state != payment_state::paid) return error(403, "NOT_CANCELABLE_PAYMENT");
    note_refund_request(p);
    if (p.refundable() == 0) return error(400, "ALREADY_CANCELED_PAYMENT");
    const auto amount = body.value("cancelAmount", p.refundable());
    if (amount > p.refundable()) return error(403, "NOT_CANCELABLE_AMOUNT");
    refund(p, amount, body.at("cancelReason"));
    return json_response(200, payment_object(p));
  }

  void on_refund_changed(ledger_payment& p, const ledger_refund& r) override {
    if (r.state == refund_state::succeeded) move({movement_type::refund, -r.amount, -r.amount * 3 / 100, &p, &r});
    publish(p);
  }
  void on_paid(ledger_payment& p) override { move({movement_type::payment, p.amount, p.amount * 3 / 100, &p}); }

  // The date in Korea.
  std::string payout_id() const override {
    return std::to_string(day_of({world_.now().ms + std::chrono::milliseconds(9h).count()}).yyyymmdd).insert(6, "-").insert(4, "-");
  }

  // A payout is only the sum of its settlements, so the last of them has its mistake.
  http_response list_settlements(const http_request& r) const {
    if (r.query("dateType") != "paidOutDate") throw std::invalid_argument("the fake lists settlements only by paidOutDate");
    std::vector<json> all;
    std::int64_t balance = 0;
    for (const auto& m : ledger_.movements) {
      if (m.payout_id < r.query("startDate").value() || m.payout_id > r.query("endDate").value()) continue;
      balance += m.amount - m.fee;
      if (m.is == movement_type::payout)
        all.back()["payOutAmount"] = all.back()["payOutAmount"].get<std::int64_t>() - std::exchange(balance, 0);
      else
        all.push_back({{"paymentKey", m.payment->id},
                       {"amount", m.amount},
                       {"fee", m.fee},
                       {"payOutAmount", m.amount - m.fee},
                       {"paidOutDate", m.payout_id}});
    }
    const std::ptrdiff_t size = std::stol(r.query("size").value_or("100")), page = std::stol(r.query("page").value_or("1"));
    return json_response(
        200, std::vector(all.begin() + std::min((page - 1) * size, std::ssize(all)), all.begin() + std::min(page * size, std::ssize(all))));
  }

  // Oldest first. The dates are in Korean time.
  http_response list_transactions(const http_request& r) const {
    const auto bound = [&](std::string_view name) { return parse_time(r.query(name).value()).ms - std::chrono::milliseconds(9h).count(); };
    std::vector<std::pair<std::int64_t, json>> all;
    const auto add = [&](const ledger_payment& p, timestamp at, const std::string& key, const std::string& status, std::int64_t amount) {
      if (at.ms < bound("startDate") || at.ms / 1000 * 1000 > bound("endDate")) return;
      all.emplace_back(at.ms, json{{"transactionKey", key},
                                   {"paymentKey", p.id},
                                   {"orderId", p.reference},
                                   {"status", status},
                                   {"amount", amount},
                                   {"currency", p.currency}});
    };
    for (const auto& p : ledger_.payments) {
      if (p.state == payment_state::paid) add(p, p.paid_at, "tx_" + p.id, "DONE", p.amount);
      for (const auto& c : p.refunds) add(p, c.created, c.id, c.amount == p.amount ? "CANCELED" : "PARTIAL_CANCELED", c.amount);
    }
    std::ranges::stable_sort(all, {}, [](const auto& one) { return one.first; });
    const auto after = r.query("startingAfter");
    auto page = json::array();
    bool has_begun = !after;
    for (const auto& [at_ms, one] : all) {
      if (has_begun && page.size() < std::stoul(r.query("limit").value_or("100"))) page.push_back(one);
      has_begun = has_begun || one["transactionKey"] == *after;
    }
    return json_response(200, page);
  }

  static std::string status_of(const ledger_payment& p) {
    switch (p.state) {
      case payment_state::open: return "READY";
      case payment_state::confirming: return "IN_PROGRESS";
      case payment_state::declined: return "ABORTED";
      case payment_state::expired: return "EXPIRED";
      case payment_state::paid: break;
    }
    return p.refundable() == p.amount ? "DONE" : p.refundable() == 0 ? "CANCELED" : "PARTIAL_CANCELED";
  }
  static json payment_object(const ledger_payment& p) {
    json cancels;  // null if there is none
    for (const auto& c : p.refunds)
      cancels.push_back({{"transactionKey", c.id},
                         {"cancelAmount", c.amount},
                         {"cancelReason", c.note.empty() ? "In the dashboard" : c.note},
                         {"cancelStatus", c.state == refund_state::succeeded ? "DONE"
                                          : c.state == refund_state::pending ? "IN_PROGRESS"
                                                                             : "ABORTED"}});
    return {{"paymentKey", p.id},     {"orderId", p.reference},          {"status", status_of(p)},          {"totalAmount", p.amount},
            {"currency", p.currency}, {"balanceAmount", p.refundable()}, {"checkout", {{"url", p.page()}}}, {"cancels", cancels}};
  }

  void publish(const ledger_payment& p) {
    const json event{{"eventType", "PAYMENT_STATUS_CHANGED"}, {"data", payment_object(p)}};
    world_.send_webhook([body = event.dump()]() -> http_request {
      return {"POST", "/webhooks/toss", {{"Content-Type", "application/json"}}, body};
    });
  }

  const bool hides_unapproved_ = world_.one_in(2);  // the lookup is documented only for approved payments
};

}  // namespace

std::unique_ptr<testing::fake_service> make_fake_toss(testing::service_environment& world, merchant_records merchant) {
  return std::make_unique<fake_toss>(world, std::move(merchant));
}

}  // namespace crema::sim
