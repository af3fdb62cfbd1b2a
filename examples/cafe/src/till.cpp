#include "till.hpp"

#include <algorithm>
#include <chrono>

#include "wording.hpp"

namespace cafe {

namespace {

calendar_date day_after(calendar_date d) {
  using namespace std::chrono;
  if (d.yyyymmdd == 0) return d;
  const auto next = sys_days(year(d.yyyymmdd / 10'000) / (d.yyyymmdd / 100 % 100) / (d.yyyymmdd % 100)) + days(1);
  return day_of({milliseconds(next.time_since_epoch()).count()});
}

day_totals empty_day(calendar_date day, const std::string& currency, const shop_facts& setup) {
  const money zero{0, currency};
  const auto cash = setup.currency == currency ? setup.cash_float.value_or(zero) : zero;
  return {day, std::to_string(day.yyyymmdd / 100), cash, cash, zero, zero, zero};
}

// Today, unless it is closed.
day_totals next_open_day(calendar_date last_closed, const std::string& currency, const shop_facts& setup, const given& g) {
  return empty_day(std::max(business_day(setup, g), day_after(last_closed)), currency, setup);
}

void add_open_order(open_orders& s, std::vector<open_order>& list, const open_order& o) {
  if (list.size() == open_orders_max) {
    list.erase(list.begin());
    ++s.unlisted;
  }
  list.push_back(o);
}

void add_receipt(day_totals& s, const receipt& r) {
  auto of_method = std::ranges::lower_bound(s.by_method, r.method, {}, &method_total::method);
  if (of_method == s.by_method.end() || of_method->method != r.method)
    of_method = s.by_method.insert(of_method, {r.method, zero_like(r.amt), zero_like(r.amt)});
  const auto add_to = [&](auto& total) {
    if (r.kind == receipt_kind::sale)
      total.sales += r.amt;
    else
      total.refunds -= r.amt;
    total.tax += r.tax;
  };
  add_to(s);
  add_to(*of_method);
  add_taxes(s.taxes, r.lines);
  if (r.method == payment_method::cash) s.cash_expected += r.amt;
  if (s.first_receipt == 0) s.first_receipt = r.number;
  s.last_receipt = r.number;
}

// An order that is canceled at once has not learned its number yet.
std::int64_t known_pickup_number(const till& s, const issue_receipt& c) {
  const auto listed = std::ranges::find(s.unmade, c.order_id, &open_order::order_id);
  return (listed != s.unmade.end() ? listed->pickup_number : c.pickup_number).value_or(0);
}

}  // namespace

result<outcome> decide(const till& s, const prepare_till& c, const given& g) {
  return s.first_receipt == 0 ? record_event<day_opened>(next_open_day(s.last_closed, c.currency, c, g)) : nothing();
}

result<outcome> decide(const till& s, const issue_receipt& c, const given& g) {
  const auto& setup = shop_of(g);
  const auto total = total_of(c.lines);
  // The shop's first orders can race with a change of its currency. Then each currency gets its own business day.
  const bool is_other_currency = total.currency != s.sales.currency;
  const auto earliest = is_other_currency && s.first_receipt != 0 ? day_after(s.day) : s.day;
  const auto today = empty_day(std::max(business_day(setup, g), earliest), total.currency, setup);
  const bool is_new_day = today.day != s.day || is_other_currency;
  auto o = is_new_day && s.first_receipt != 0 ? record_event<day_closed>(s, closing{g.now}) : nothing();
  if (is_new_day) o = std::move(o).also<day_opened>(today);

  const bool is_sale = c.order_count > 0;
  receipt r{.number = s.receipts_issued + 1,
            .kind = is_sale ? receipt_kind::sale : receipt_kind::refund,
            .order_id = c.order_id,
            .day = today.day,
            .yyyymm = today.yyyymm,
            .pickup_number = is_sale ? (is_new_day ? 0 : s.pickups_today) + 1 : known_pickup_number(s, c),
            .issued_at = g.now,
            .local_time = time_in_shop(g),
            .sold_by = {setup.name, setup.address.value_or(""), setup.tax_id.value_or("")},
            .method = *c.method,
            .amt = total,
            .tax = total_of(c.lines, &line::tax),
            .cash_received = is_sale ? c.cash_received : std::nullopt,
            .reason = c.reason,
            .lines = c.lines};
  add_taxes(r.taxes, r.lines);
  return std::move(o).also<receipt_issued>(c, issued_receipt{std::move(r)});
}

result<outcome> decide(const till&, const list_unpaid_order& c, const given& g) {
  return (g.exists ? nothing() : record_event<day_opened>(next_open_day({}, c.amt.currency, shop_of(g), g))).also<unpaid_order_listed>(c);
}

result<outcome> decide(const till&, const unlist_open_order& c, const given&) { return record_event<open_order_unlisted>(c); }

result<outcome> decide(const till& s, const close_day& c, const given& g) {
  if (!g.exists) return rejection::no_such("till");
  const auto& setup = shop_of(g);
  const wording say{c.language};
  const auto& currency = s.sales.currency;
  if (c.cash_counted.currency != currency) return wrong_currency("cashCounted", currency);
  if (c.day < s.day) return say.conflict("day", "This day is closed already.", "이미 마감한 영업일입니다.");
  if (c.day > business_day(setup, g)) return say.conflict("day", "This day has not begun yet.", "아직 시작하지 않은 영업일입니다.");
  if (c.day > s.day && s.first_receipt != 0)
    return say.conflict("day", "An earlier day is still open. Close it first.",
                        "마감하지 않은 이전 영업일이 있습니다. 먼저 마감해 주세요.");
  const auto totals = c.day == s.day ? day_totals(s) : empty_day(c.day, currency, setup);
  return record_event<day_closed>(s, totals, closing{g.now, c.cash_counted, c.cash_counted - totals.cash_expected, c.note})
      .also<day_opened>(next_open_day(c.day, currency, setup, g));
}

void evolve(till& s, const receipt_issued& e) {
  const auto& r = e.issued;
  add_receipt(s, r);
  s.receipts_issued = r.number;
  if (r.kind == receipt_kind::refund) return;
  s.pickups_today = r.pickup_number;
  add_open_order(s, s.unmade, {open_order::of(order_id{r.order_id}, summary_of(r.lines), pickup{r.pickup_number, r.day})});
}

void evolve(till& s, const unpaid_order_listed& e) { add_open_order(s, s.unpaid, {open_order::of(e)}); }

void evolve(till& s, const open_order_unlisted& e) {
  const auto is_it = [&](const open_order& o) { return o.order_id == e.order_id; };
  if (std::erase_if(s.unpaid, is_it) + std::erase_if(s.unmade, is_it) == 0) --s.unlisted;
}

void evolve(till& s, const day_closed& e) { s = compose<till>(e, till_counters{s.receipts_issued, 0, e.day}); }

}  // namespace cafe
