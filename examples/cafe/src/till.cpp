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

day_totals empty_day(calendar_date day, const std::string& currency, const shop_setup& setup) {
  const money zero{0, currency};
  const auto cash = setup.currency == currency ? setup.cash_float.value_or(zero) : zero;
  return {day, std::to_string(day.yyyymmdd / 100), cash, cash, zero, zero, zero};
}

bool has_receipts(const day_totals& d) { return d.first_receipt != 0 || d.test_payments; }

// Advances to a later day. The very first day is confirmed, and so is a day that directly follows the open day. A longer jump may be a
// holiday or a wrong clock, so it stays unconfirmed, and the till goes back if the clock does.
void go_forward(day_opened& next, const till& s) {
  if (s.day == calendar_date{} || next.day == day_after(s.day)) next.confirmed_day = next.day;
  next.pickups_today = 0;
  if (next.days_left.size() == days_left_max) next.days_left.erase(next.days_left.begin());
  next.days_left.push_back({s.day, s.pickups_today, s.cash_expected - s.cash_float});
}

// Returns to an earlier day. The drawer was not emptied meanwhile, so the cash in it becomes the float.
void go_back(day_opened& next, const till& s) {
  next.confirmed_day = std::min(s.confirmed_day, next.day);
  if (s.cash_expected.currency == next.cash_float.currency) next.cash_float = s.cash_expected;
  for (; !next.days_left.empty() && next.days_left.back().day >= next.day; next.days_left.pop_back()) {
    const auto& left = next.days_left.back();
    next.pickups_today = std::max(next.pickups_today, left.pickups);
    if (left.cash_taken.currency == next.cash_float.currency) next.cash_float += left.cash_taken;
  }
  next.cash_expected = next.cash_float;
}

day_opened opening_of(calendar_date day, const std::string& currency, const till& s, const shop_setup& setup) {
  auto next = compose<day_opened>(s, empty_day(day, currency, setup));
  next.was_closed = s.was_closed && day == s.day;
  if (day > s.day) go_forward(next, s);
  if (day < s.day) go_back(next, s);
  return next;
}

// Ends the open report without a cash count, and opens `next`. An empty report records no closing, unless its day was wrong.
outcome turn_to(const day_opened& next, const till& s, const given& g, const std::string& why = {}) {
  closing end{.closed_at = g.now, .note = why};
  if (next.day < s.day) end.corrected_to = next.day;
  return (has_receipts(s) || end.corrected_to ? record_event<day_closed>(s, end) : nothing()).also(next);
}

// The till's state with which a count of the drawer on `day` is compared.
till opened_on(calendar_date day, const till& s, const shop_setup& setup) {
  return day > s.day && !has_receipts(s) ? compose<till>(s, opening_of(day, s.sales.currency, s, setup)) : s;
}

void add_open_order(open_orders& s, std::vector<open_order>& list, const open_order& o) {
  if (list.size() == open_orders_max) {
    list.erase(list.begin());
    ++s.unlisted;
  }
  list.push_back(o);
}

void add_receipt(day_totals& s, const receipt& r) {
  if (r.is_test()) {
    s.test_payments = s.test_payments.value_or(money{}) + r.amt;
    return;
  }
  if (s.first_receipt == 0) s.first_receipt = r.number;
  s.last_receipt = r.number;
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
}

// An order that is voided immediately has not received its pickup number yet, so the number is looked up in the till's list first.
std::int64_t known_pickup_number(const till& s, const issue_receipt& c) {
  const auto listed = std::ranges::find(s.unmade, c.order_id, &open_order::order_id);
  return (listed != s.unmade.end() && !c.is_adjustment ? listed->pickup_number : c.pickup_number).value_or(0);
}

}  // namespace

calendar_date current_day(const till& s, const shop_setup& setup, const given& g) {
  const auto by_clock = business_day(setup, g);
  return by_clock < s.confirmed_day ? s.day : by_clock;
}

result<outcome> decide(const till& s, const prepare_till& c, const given& g) {
  // Only a new float replaces the day's: after a return to an earlier day, the two differ for a reason.
  if (has_receipts(s)) return c.has_new_float && c.currency == s.cash_float.currency ? record_event<float_changed>(c) : nothing();
  // A new shop may still correct its time zone.
  if (s.receipts_issued + s.test_receipts_issued == 0) return record_event(opening_of(business_day(c, g), c.currency, till{}, c));
  return turn_to(opening_of(current_day(s, c, g), c.currency, s, c), s, g);
}

result<outcome> decide(const till& s, const issue_receipt& c, const given& g) {
  const auto& setup = shop_of(g);
  const auto total = total_of(c.lines);
  const auto today = opening_of(current_day(s, setup, g), total.currency, s, setup);
  // The shop's first orders can race with a change of its currency. Then each currency gets its own report.
  auto o = today.day != s.day || total.currency != s.sales.currency ? turn_to(today, s, g) : nothing();

  const bool is_sale = c.order_count > 0;
  receipt r{.number = 1 + (c.payment_mode == payments::payment_mode::test ? s.test_receipts_issued : s.receipts_issued),
            .kind = is_sale ? receipt_kind::sale : receipt_kind::refund,
            .order_id = c.order_id,
            .day = today.day,
            .yyyymm = today.yyyymm,
            .pickup_number = is_sale && !c.is_adjustment ? today.pickups_today + 1 : known_pickup_number(s, c),
            .issued_at = g.now,
            .local_time = time_text_in_shop(g),
            .sold_by = {setup.name, setup.address.value_or(""), setup.tax_id.value_or("")},
            .method = *c.method,
            .payment_mode = c.payment_mode,
            .amt = total,
            .tax = total_of(c.lines, &line::tax),
            .cash_received = is_sale ? c.cash_received : std::nullopt,
            .reason = c.reason,
            .lines = c.lines,
            .is_adjustment = c.is_adjustment};
  add_taxes(r.taxes, r.lines);
  return std::move(o).also<receipt_issued>(c, issued_receipt{std::move(r)});
}

result<outcome> decide(const till& s, const list_unpaid_order& c, const given& g) {
  const auto& setup = shop_of(g);
  return (g.exists ? nothing() : record_event(opening_of(business_day(setup, g), c.amt.currency, s, setup))).also<unpaid_order_listed>(c);
}

result<outcome> decide(const till&, const list_unmade_order& c, const given&) {
  return record_event<unmade_order_listed>(listed_order{{open_order::of(c, summary_of(c.lines))}});
}

result<outcome> decide(const till&, const unlist_open_order& c, const given&) { return record_event<open_order_unlisted>(c); }

result<outcome> decide(const till& s, const count_drawer& c, const given& g) {
  if (!g.exists) return rejection::no_such("till");
  if (c.cash_counted.currency != s.sales.currency) return wrong_currency("cashCounted", s.sales.currency);
  const auto open = opened_on(business_day(shop_of(g), g), s, shop_of(g));
  return record_event<drawer_counted>(recorded_count{{open.day, g.now, c.cash_counted, c.cash_counted - open.cash_expected, c.note}});
}

result<outcome> decide(const till& s, const close_day& c, const given& g) {
  if (!g.exists) return rejection::no_such("till");
  const auto& setup = shop_of(g);
  const auto today = business_day(setup, g);
  const wording say{c.language};
  const auto& currency = s.sales.currency;
  if (c.cash_counted.currency != currency) return wrong_currency("cashCounted", currency);
  if (s.day > today)
    return say.conflict("day", "The till's business day is in the future. Correct it first.",
                        "영업일이 미래 날짜입니다. 먼저 영업일을 바로잡아 주세요.");
  if (c.day < s.day || (c.day == s.day && s.was_closed && !has_receipts(s)))
    return say.conflict("day", "This day is closed already.", "이미 마감한 영업일입니다.");
  if (c.day > today) return say.conflict("day", "This day has not begun yet.", "아직 시작하지 않은 영업일입니다.");
  if (c.day > s.day && has_receipts(s))
    return say.conflict("day", "An earlier day is still open. Close it first.",
                        "마감하지 않은 이전 영업일이 있습니다. 먼저 마감해 주세요.");
  const auto open = opened_on(c.day, s, setup);
  auto next = opening_of(today, setup.currency, open, setup);
  next.was_closed = c.day == today;
  next.confirmed_day = std::max(next.confirmed_day, c.day);
  for (auto& left : next.days_left) left.cash_taken = {};
  return record_event<day_closed>(open, closing{g.now, c.cash_counted, c.cash_counted - open.cash_expected, c.note}).also(next);
}

result<outcome> decide(const till& s, const correct_day& c, const given& g) {
  if (!g.exists) return rejection::no_such("till");
  const wording say{c.language};
  if (c.day != business_day(shop_of(g), g))
    return say.conflict("day", "By the server's clock, today is another day. Check the date, the server's clock and the shop's time zone.",
                        "서버 시계의 날짜와 다릅니다. 날짜, 서버 시계, 매장 시간대를 확인해 주세요.");
  if (c.day >= s.day)
    return say.conflict("day", "The business day is not ahead, so it needs no correction.",
                        "영업일이 앞서 있지 않아 바로잡을 필요가 없습니다.");
  return turn_to(opening_of(c.day, s.sales.currency, s, shop_of(g)), s, g, c.reason);
}

void evolve(till& s, const float_changed& e) {
  const auto cash = e.cash_float.value_or(zero_like(s.cash_float));
  s.cash_expected += cash - s.cash_float;
  s.cash_float = cash;
}

void evolve(till& s, const receipt_issued& e) {
  const auto& r = e.issued;
  add_receipt(s, r);
  (r.is_test() ? s.test_receipts_issued : s.receipts_issued) = r.number;
  if (r.kind == receipt_kind::refund || r.is_adjustment) return;
  s.pickups_today = r.pickup_number;
  if (needs_making(r.lines))
    add_open_order(s, s.unmade, {open_order::of(order_id{r.order_id}, summary_of(r.lines), pickup{r.pickup_number, r.day})});
}

void evolve(till& s, const unpaid_order_listed& e) { add_open_order(s, s.unpaid, {open_order::of(e)}); }

void evolve(till& s, const unmade_order_listed& e) { add_open_order(s, s.unmade, e.listed); }

void evolve(till& s, const open_order_unlisted& e) {
  const auto is_it = [&](const open_order& o) { return o.order_id == e.order_id; };
  if (std::erase_if(s.unpaid, is_it) + std::erase_if(s.unmade, is_it) == 0) --s.unlisted;
}

}  // namespace cafe
