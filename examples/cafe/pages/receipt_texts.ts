import { texts } from "crema-web/core/texts";

export const say = texts({
  Sale: ["Receipt {number}", "영수증 {number}"],
  Refund: ["Refund receipt {number}", "환불 영수증 {number}"],
  taxId: ["Business no. {taxId}", "사업자등록번호 {taxId}"],
  pickupNumber: ["Pickup number", "픽업 번호"],
  order: ["Order", "주문 번호"],
  issuedAt: ["Date", "일시"],
  adjustment: ["Adjustment", "조정"],
  total: ["Total", "합계"],
  net: ["Net at {rate}%", "공급가액 ({rate}%)"],
  tax: ["Included tax {rate}%", "부가세 ({rate}%)"],
  paymentMethod: ["Payment", "결제 수단"],
  Cash: ["Cash", "현금"],
  Terminal: ["Card", "카드"],
  Provider: ["Online", "온라인 결제"],
  Counter: ["At the counter", "카운터 결제"],
  cashReceived: ["Received", "받은 금액"],
  change: ["Change", "거스름돈"],
  reason: ["Reason: {reason}", "사유: {reason}"],
  print: ["Print", "인쇄"],
});
