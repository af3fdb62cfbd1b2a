// A checkout of 4,500 won, and what its provider, its order and a manager tell it.
#pragma once

#include <algorithm>

#include "modules/payments/tests/harness.hpp"

namespace crema::payments::test {

using from = statement_source;
using is = session_state;

struct a_checkout : running<checkout> {
  explicit a_checkout(const std::string& provider_name = "stripe") : running(provider_name) {
    tell(compose<open_checkout>(price{won_4500}, description{"Tea"}));
  }
  provider_statement about(from source, is state, const std::string& session = "cs_1") const {
    return {source, s.provider, own_reference,           session, state == is::paid ? "pi_" + session : "",
            state,  won_4500,   "https://pay/" + session};
  }
  provider_statement about_refund(from source, refund_entry entry, refund_status status, const std::string& refund_id) const {
    entry.status = status;
    entry.provider_id = refund_id;
    return {.source = source, .provider = s.provider, .reference = own_reference, .payment_id = "pi_cs_1", .refunds = {entry}};
  }
  std::string hear(provider_statement told) {
    if (told.source == from::check && !told.responded_at) told.responded_at = now;
    return tell(compose<note_statement>(statement{told}));
  }
  std::string hear(from source, is state, const std::string& session = "cs_1") { return hear(about(source, state, session)); }
  std::string hear(from source, refund_status status, const std::string& refund_id = "re_1") {
    return hear(about_refund(source, s.refunds.back(), status, refund_id));
  }
  std::string hear_all_refunds(from source, std::vector<refund_entry> all) {
    return hear({.source = source,
                 .provider = s.provider,
                 .reference = own_reference,
                 .payment_id = s.payment_id,
                 .refunds = all,
                 .coverage = refund_coverage::all});
  }
  std::string refund(std::optional<std::int64_t> amount) { return tell(compose<refund_checkout>(refund_amount{amount})); }
  std::string hint(const std::string& named = own_reference, bool of_refund = false) {
    return tell(compose<follow_hint>(reference{named}, is_about_refund{of_refund}));
  }
  std::string order_returns(std::int64_t total) { return tell(compose<refund_checkout_up_to>(refund_due{total})); }
  /// The provider has no refund that the checkout does not know of.
  std::string answer_check() { return hear_all_refunds(from::check, {}); }
  std::string hear_dashboard(std::int64_t amount, const std::string& refund_id = "re_9") {
    return hear(about_refund(from::webhook, {.amount = amount}, refund_status::succeeded, refund_id));
  }
  /// Over the whole price, which each odd movement withdraws.
  std::string hear_dispute(dispute_status status, std::int64_t movements) {
    auto told = about(from::list, is::paid);
    told.disputes = {{"du_1", 4500, movements % 2 * 4500, status, movements}};
    return hear(told);
  }
  std::string resolve(item_kind kind, item_resolution chosen) {
    const auto item = std::ranges::find(s.open_items, kind, &open_item::kind);
    return tell(compose<resolve_item>(resolution_request{kind, item == s.open_items.end() ? money{} : item->amount, chosen}));
  }
  audit_checkout audit() const { return compose<audit_checkout>(period{now, now}); }

  std::string items() const {
    std::string all;
    for (const auto& item : s.open_items)
      all.append(all.empty() ? "" : ", ").append(literal_of(item.kind)).append(" ").append(std::to_string(item.amount.amount));
    return all;
  }
  /// The sum of all takings_adjusted.
  std::int64_t adjusted() const {
    std::int64_t sum = 0;
    for (const auto& e : events)
      if (const auto* a = e.as<takings_adjusted>()) sum += a->adjustment.amount;
    return sum;
  }
  bool is_green() const { return difference("provider-net") == 0 && difference("open-items") == 0; }
};

inline a_checkout open_one(const std::string& provider_name = "stripe") {
  a_checkout c(provider_name);
  c.hear(from::create, is::open);
  return c;
}

inline a_checkout paid_one() {
  auto c = open_one();
  c.hear(from::webhook, is::paid);
  return c;
}

}  // namespace crema::payments::test
