#include "messages.hpp"

#include "drink.hpp"
#include "order.hpp"

namespace crema::cafeteria {

namespace {

constexpr char ordered_in_english[] = "Your Order is Ordered", ordered_in_korean[] = "주문이 접수되었습니다";

std::string itemized(const line_list& all, const wording& words) {
  std::string text;
  for (const auto& l : all) text += to_text(l) + ": " + words(l.amt) + "\n";
  return text + words("Total: ", "합계: ") + words(total_of(all));
}

std::string own_line(const std::string& text) { return text.empty() ? "" : text + "\n"; }

std::string pickup_line(std::int64_t number, const wording& words) {
  return number == 0 ? "" : words("Pickup number ", "픽업 번호 ") + std::to_string(number) + "\n";
}

// "2021-02-25 13:00"
std::string minute_text(timestamp local) {
  const auto minutes = local.ms / 60'000;
  auto digits = std::to_string(day_of(local).yyyymmdd * std::int64_t{10'000} + minutes / 60 % 24 * 100 + minutes % 60);
  return digits.insert(10, ":").insert(8, " ").insert(6, "-").insert(4, "-");
}

std::string percent_text(decimal rate) {
  std::string text;
  append_text(text, rate);
  return (rate.millionths == 0 ? std::to_string(rate.whole) : text) + "%";
}

std::string receipt_text(const receipt& r, const wording& words) {
  auto text = own_line(r.sold_by.name) + own_line(r.sold_by.address) + own_line(r.sold_by.tax_id) + pickup_line(r.pickup_number, words) +
              words("Receipt ", "영수증 ") + std::to_string(r.number) + ", " + minute_text(r.local_time) + "\n" + own_line(r.reason) +
              "\n" + itemized(r.lines, words);
  for (const auto& t : r.taxes) text += words("\nIncluded tax ", "\n포함된 부가세 ") + percent_text(t.tax_rate) + ": " + words(t.tax);
  if (r.method == payment_method::cash) text += words("\nCash", "\n현금");
  if (r.method == payment_method::terminal) text += words("\nCard", "\n카드");
  if (r.method == payment_method::provider) text += words("\nOnline payment", "\n온라인 결제");
  return text;
}

// An order and its drink have the same number.
std::optional<notification> message(const phone_number& to, const contact& c, const event_meta& m, std::string about, std::string text) {
  if (to.phone_number.empty() && c.email.empty()) return std::nullopt;
  return notification{to.phone_number, std::move(text), "order", m.number(), std::move(about), std::string(literal_of(c.language)),
                      c.email};
}

std::string ticket_text(const ticket& t, const wording& words) {
  return t.lines ? "\n\n" + own_line(t.shop_name) + pickup_line(t.pickup_number.value_or(0), words) + itemized(*t.lines, words) : "";
}

auto say(const char* about, const char* english, const char* korean) {
  return [=](const auto& e, const event_meta& m) {
    const wording words{e.language, e.currency};
    return message(e, e, m, about, words(english, korean) + ticket_text(e, words));
  };
}

std::optional<notification> send_receipt(const receipt_attached& e, const event_meta& m) {
  const wording words{e.language, e.currency};
  const auto body = "\n\n" + receipt_text(e.issued, words);
  if (e.order_count > 0 && e.status == order_status::ordered)
    return message(e, e, m, "Ordered", words(ordered_in_english, ordered_in_korean) + body);
  const bool is_sale = e.issued.kind == receipt_kind::sale;
  return message(e, e, m, "Receipt",
                 (is_sale ? words("Your receipt", "영수증입니다") : words("Your refund receipt", "환불 영수증입니다")) + body);
}

// A guest who has not paid may have given anybody's address.
auto closed_as(order_status end) {
  return [=](const order_closed& e) { return e.status == end && !e.guest_digest; };
}

auto refund_became(refund_state now) {
  return [=](const refund_changed& e) { return e.refund == now; };
}

}  // namespace

void declare_messages(system_builder& s) {
  const auto* const center = "customercenter";
  s.whenever<ordered>()
      .unless([](const auto& e) { return e.lines.has_value(); })
      .notify(center, say("Ordered", ordered_in_english, ordered_in_korean));
  s.whenever<receipt_attached>().notify(center, send_receipt);
  s.whenever<receipted>().notify(center, say("Receipted", "Your Order is Receipted", "음료를 만들고 있습니다"));
  s.whenever<made>().notify(center, say("Made", "Your Order is Made\nCome and Take it, Please!", "음료가 준비되었습니다\n찾아가 주세요!"));
  s.whenever<put_back>().notify(
      center, say("Ordered", "Your Order is Ordered again\nIt was not started yet", "주문이 다시 대기 중입니다\n아직 만들기 전입니다"));
  s.whenever<handed_over>().notify(center, say("HandedOver", "Your Order is HandedOver\nEnjoy it!", "음료를 전달했습니다\n맛있게 드세요!"));
  const auto say_canceled = say("OrderCanceled", "Your Order is OrderCanceled", "주문이 취소되었습니다");
  s.whenever<order_canceled>().notify(center, say_canceled);
  s.whenever<cancel_failed>().notify(
      center, say("CancelFailed", "Your Order is already started. You cannot cancel!!", "이미 만들기 시작해서 취소할 수 없습니다"));
  s.whenever<order_closed>().when(closed_as(order_status::order_canceled)).notify(center, say_canceled);
  s.whenever<order_closed>()
      .when(closed_as(order_status::expired))
      .notify(center, say("Expired", "Your Order was not paid in time", "결제 시간이 지나 주문이 만료되었습니다"));
  s.whenever<order_closed>()
      .when(closed_as(order_status::payment_failed))
      .notify(center, say("PaymentFailed", "Your payment failed\nPlease order again", "결제에 실패했습니다\n다시 주문해 주세요"));
  s.whenever<refund_changed>()
      .when(refund_became(refund_state::refunded))
      .notify(center, say("Refunded", "Your payment is refunded", "환불이 완료되었습니다"));
  s.whenever<refund_changed>()
      .when(refund_became(refund_state::failed))
      .notify(center, say("RefundFailed", "Your refund failed\nPlease ask at the counter", "환불에 실패했습니다\n매장에 문의해 주세요"));
}

}  // namespace crema::cafeteria
