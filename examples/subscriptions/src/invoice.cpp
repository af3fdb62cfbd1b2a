// The rules of an invoice. It is charged at once. A declined charge is retried after 1, 3 and 7 more days, or earlier if the customer
// asks. The fourth decline writes it off. After a cancellation, only the customer can have it charged again.
#include "invoice.hpp"

namespace domain {

result<outcome> decide(const invoice&, const issue_invoice& c, const given& g) {
  const reference own{g.id, c.key + "-" + std::to_string(c.start.yyyymmdd)};
  return record_event<invoice_issued>(c, own).then_call<charge>(c, own);
}

result<outcome> decide(const invoice& s, const retry_charge&, const given&) {
  if (!s.is_unpaid()) return nothing();
  return record_event<charge_retried>(status{invoice_status::charging}).cancelling_timer("retry").then_call<charge>(s);
}

// A charge that is under way cannot be taken back.
result<outcome> decide(const invoice& s, const stop_retries&, const given&) {
  if (s.status != invoice_status::charging && s.status != invoice_status::past_due) return nothing();
  const auto next = s.status == invoice_status::past_due ? invoice_status::uncollectible : s.status;
  return record_event<retries_stopped>(is_final{true}, status{next}).cancelling_timer("retry");
}

result<outcome> decide(const invoice& s, const note_charge&, const given&) {
  return s.status == invoice_status::charging ? record_event<invoice_paid>(s, status{invoice_status::paid}) : nothing();
}

result<outcome> decide(const invoice& s, const note_decline&, const given&) {
  constexpr int retry_days[] = {1, 3, 7};
  if (s.status != invoice_status::charging) return nothing();
  const declines decline_count{s.declines + 1};
  if (s.is_final || s.declines > std::ssize(retry_days))
    return record_event<charge_declined>(decline_count, status{invoice_status::uncollectible});
  if (s.declines == std::ssize(retry_days))
    return record_event<invoice_written_off>(s, decline_count, status{invoice_status::uncollectible});
  return record_event<charge_declined>(decline_count, status{invoice_status::past_due})
      .then_after("retry", std::chrono::days(retry_days[s.declines]), retry_charge{});
}

// The charge got no answer, so the card may have been charged. The invoice queries the gateway until it learns the result, and does not
// charge again before that.
result<outcome> decide(const invoice&, const note_no_answer&, const given&) {
  return nothing().then_after(std::chrono::hours(1), inquire{});
}
result<outcome> decide(const invoice& s, const inquire&, const given&) { return nothing().then_call<inquiry>(s); }

// A webhook may come twice, or before the response to its charge.
result<outcome> decide(const invoice& s, const note_dispute& c, const given&) {
  if (c.token != s.token || s.is_unpaid()) return rejection::conflict("This dispute is not about a charge of this invoice.");
  if (s.status == invoice_status::disputed) return nothing();
  auto payment = s.status == invoice_status::paid ? nothing() : record_event<invoice_paid>(s, status{invoice_status::paid});
  return std::move(payment).also<invoice_disputed>(s, status{invoice_status::disputed});
}

}  // namespace domain
