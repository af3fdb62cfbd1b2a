#include "messages.hpp"

namespace cafe {

namespace {

std::string itemized(const line_list& all, const wording& words) {
  std::string text;
  for (const auto& l : all) text += to_text(l) + ": " + words(l.amt) + "\n";
  return text + words("Total: ", "합계: ") + words(total_of(all));
}

std::string own_line(const std::string& text) { return text.empty() ? "" : text + "\n"; }

std::string pickup_line(std::int64_t number, const wording& words) {
  return number == 0 ? "" : words("Pickup number ", "픽업 번호 ") + std::to_string(number) + "\n";
}

std::string percent_text(decimal rate) {
  std::string text;
  append_text(text, rate);
  return (rate.millionths == 0 ? std::to_string(rate.whole) : text) + "%";
}

std::string receipt_text(const receipt& r, const wording& words) {
  auto text = own_line(r.sold_by.name) + own_line(r.sold_by.address) + own_line(r.sold_by.tax_id) + pickup_line(r.pickup_number, words) +
              words("Receipt ", "영수증 ") + std::to_string(r.number) + ", " + r.local_time.substr(0, 16) + "\n" + own_line(r.reason) +
              "\n" + itemized(r.lines, words);
  for (const auto& t : r.taxes) text += words("\nIncluded tax ", "\n포함된 부가세 ") + percent_text(t.tax_rate) + ": " + words(t.tax);
  if (r.method == payment_method::cash) text += words("\nCash", "\n현금");
  if (r.method == payment_method::terminal) text += words("\nCard", "\n카드");
  if (r.method == payment_method::provider) text += words("\nOnline payment", "\n온라인 결제");
  if (r.is_test()) text += words("\nTest mode: no real money was moved.", "\n테스트 모드: 실제로 결제되지 않았습니다.");
  return text;
}

bool has_recipient(const auto& e) { return !e.phone_number.empty() || !e.email.empty(); }

// An order and its drink have the same id.
notification message(const auto& e, const event_meta& m, std::string about, std::string text) {
  return {e.phone_number, std::move(text), "order", m.id, std::move(about), std::string(literal_of(e.language)), e.email};
}

}  // namespace

std::optional<notification> receipt_message(const receipt_attached& e, const event_meta& m) {
  if (!has_recipient(e)) return std::nullopt;
  const wording words{e.language};
  const auto subject =
      e.issued.kind == receipt_kind::sale ? words("Your receipt", "영수증입니다") : words("Your refund receipt", "환불 영수증입니다");
  return message(e, m, "Receipt", subject + "\n\n" + receipt_text(e.issued, words));
}

std::optional<notification> ready_message(const made& e, const event_meta& m) {
  if (!has_recipient(e)) return std::nullopt;
  const wording words{e.language};
  return message(e, m, "Made",
                 words("Your order is ready", "음료가 준비되었습니다") + "\n\n" + own_line(e.shop_name) +
                     pickup_line(e.pickup_number.value_or(0), words) + itemized(e.lines, words));
}

}  // namespace cafe
