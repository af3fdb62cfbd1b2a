#include "drink.hpp"

#include "wording.hpp"

namespace cafe {

namespace {

rejection not_allowed(const drink& s, const std::string& wanted, const std::string& advice) {
  return rejection::conflict("This drink is " + std::string(literal_of(s.status)) + " and cannot become " + wanted + ". " + advice);
}

bool is_made(const drink& s) { return s.status == drink_status::made || s.status == drink_status::handed_over; }

// Reopening must not let a barista void what only a manager may refund.
bool was_ever_made(const drink& s) { return is_made(s) || s.was_reopened; }

// Staff hand over ready-made products as they take the payment. A customer who paid online has yet to collect them.
drink_status first_status(const make_drink& c) {
  if (needs_making(c.lines)) return drink_status::payment_approved;
  return c.is_taken_by_staff() ? drink_status::handed_over : drink_status::made;
}

}  // namespace

bool can_be_reopened(const drink& s) { return s.status == drink_status::made && needs_making(s.lines); }

result<outcome> decide(const drink&, const make_drink& c, const given& g) {
  if (g.exists) return nothing();
  return record_event<drink_ordered>(c, create_time{g.now}, status{first_status(c)});
}

result<outcome> decide(const drink& s, const receipt_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  switch (s.status) {
    case drink_status::payment_approved: return record_event<receipted>(s, status{drink_status::receipted});
    case drink_status::receipted: return nothing();
    case drink_status::made: return not_allowed(s, "Receipted", "It is ready to be taken.");
    case drink_status::handed_over: return not_allowed(s, "Receipted", "The customer has it.");
    case drink_status::drink_canceled: break;
  }
  return not_allowed(s, "Receipted", "Do not make it.");
}

result<outcome> decide(const drink& s, const finish_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  switch (s.status) {
    case drink_status::receipted: return record_event<made>(s, status{drink_status::made});
    case drink_status::made: return nothing();
    case drink_status::payment_approved: return not_allowed(s, "Made", "Set it to Receipted first.");
    case drink_status::handed_over: return not_allowed(s, "Made", "The customer has it.");
    case drink_status::drink_canceled: break;
  }
  return not_allowed(s, "Made", "Do not make it.");
}

result<outcome> decide(const drink& s, const put_back_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  switch (s.status) {
    case drink_status::receipted: return record_event<put_back>(s, status{drink_status::payment_approved});
    case drink_status::payment_approved: return nothing();
    case drink_status::made: return not_allowed(s, "PaymentApproved", "It is ready to be taken.");
    case drink_status::handed_over: return not_allowed(s, "PaymentApproved", "The customer has it.");
    case drink_status::drink_canceled: break;
  }
  return not_allowed(s, "PaymentApproved", "Do not make it.");
}

result<outcome> decide(const drink& s, const reopen_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  if (!can_be_reopened(s)) return rejection::conflict("Only a drink that a barista has made, and not handed over, can be reopened.");
  return record_event<reopened>(s, status{drink_status::receipted}, was_reopened{true});
}

result<outcome> decide(const drink& s, const hand_over_drink&, const given& g) {
  if (!g.exists) return rejection::no_such("drink");
  switch (s.status) {
    case drink_status::made: return record_event<handed_over>(s, status{drink_status::handed_over});
    case drink_status::handed_over: return nothing();
    case drink_status::payment_approved:
    case drink_status::receipted: return not_allowed(s, "HandedOver", "Set it to Made first.");
    case drink_status::drink_canceled: break;
  }
  return not_allowed(s, "HandedOver", "Do not make it.");
}

result<outcome> decide(const drink& s, const void_drink&, const given& g) {
  return record_once<drink_voided>(s, g, status{drink_status::drink_canceled}, was_made{is_made(s)});
}

result<outcome> decide(const drink& s, const refund_drink& c, const given& g) {
  if (!g.exists || s.status == drink_status::handed_over || s.status == drink_status::drink_canceled) return nothing();
  if (total_of(c.lines, &line::refunded_qty) <= total_of(s.lines, &line::refunded_qty)) return nothing();  // a later refund came first
  return record_event<drink_refunded>(s, c, status{has_units_left(c.lines) ? s.status : drink_status::drink_canceled},
                                      was_made{is_made(s)});
}

result<outcome> decide(const drink& s, const confirm_unmade& c, const given& g) {
  const wording say{c.language};
  if (!g.exists)
    return say.conflict({}, "This order has not reached the board yet. Please try again.",
                        "주문이 아직 제조 화면에 도착하지 않았습니다. 다시 시도해 주세요.");
  if (was_ever_made(s))
    return say.conflict({}, "This order is made already. A manager can refund it.", "이미 만든 주문입니다. 관리자가 환불할 수 있습니다.");
  return nothing().answering<drink_ordered>(s);
}

result<outcome> decide(const drink& s, const confirm_made& c, const given&) {
  if (was_ever_made(s)) return nothing().answering<made>(s);
  return wording{c.language}.conflict({}, "This order is not made yet. Void it instead.",
                                      "아직 만들지 않은 주문입니다. 주문을 취소해 주세요.");
}

result<outcome> decide(const drink& s, const tell_whether_made&, const given& g) {
  return g.exists && was_ever_made(s) ? nothing().answering<made>(s) : nothing().answering<drink_ordered>(s);
}

}  // namespace cafe
