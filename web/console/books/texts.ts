import { language } from "../../core/preferences";
import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "The node continuously totals both sides of each book. They must balance, even after failures.",
    "노드가 일하는 동안 각 장부의 양쪽을 함께 셉니다. 중간에 무엇이 실패하더라도 양쪽은 일치해야 합니다.",
  ],
  allAgree: ["All books balance.", "모두 일치합니다."],
  someBroken: [
    "Books that do not balance: {count} of {all}. Open a difference to see what happened.",
    "일치하지 않는 장부: {all}개 중 {count}개. 아래 차이를 열면 무슨 일이 있었는지 볼 수 있습니다.",
  ],
  somePending: [
    "Books with work in progress: {count} of {all}. They balance when it completes.",
    "진행 중인 일이 있는 장부: {all}개 중 {count}개. 끝나면 일치합니다.",
  ],
  upTo: ["Counted up to event {event}", "이벤트 {event}번까지 집계"],
  behind: ["{count} more to count", "집계 대기 {count}건"],
  agrees: ["balanced", "일치"],
  pending: ["{count} pending", "{count}건 진행 중"],
  broken: ["{count} unbalanced", "{count}건 불일치"],
  underWay: ["pending", "진행 중"],
  where: ["Where", "대상"],
  since: ["Since", "발생"],
  more: ["{count} more", "외 {count}건"],
  pendingMeans: [
    "A difference is pending for its first {seconds} s, because a payment is recorded just before its order.",
    "차이가 {seconds}초 미만이면 진행 중입니다. 결제는 주문보다 조금 먼저 기록됩니다.",
  ],
  reconcile: ["Compare with the provider now", "지금 결제사와 대사하기"],
  neverReconciled: ["No reconciliation has run yet.", "아직 대사를 한 적이 없습니다."],
  reconciliationRunning: ["A reconciliation is running.", "대사가 진행 중입니다."],
  reconciliationCompleted: ["The last reconciliation is complete.", "마지막 대사가 완료되었습니다."],
  reconciliationFailed: ["The last reconciliation failed.", "마지막 대사가 실패했습니다."],
  tryToBreak: ["Try to break it", "직접 깨뜨려 보기"],
  noBooks: [
    "This system has no books. Add them in its declaration.",
    "이 시스템에는 장부가 없습니다. 무엇이 일치해야 하는지 시스템 선언에 적을 수 있습니다.",
  ],
});

// Keyed by the English sentence. A changed sentence is shown untranslated.
const korean: Readonly<Record<string, string>> = {
  "Each booking that was checked against the calendar is in the calendar.":
    "캘린더에 요청한 예약은 모두 캘린더에 있습니다.",
  "Each valid booking has a payment.": "유효한 예약마다 결제가 있습니다.",
  "Each mission that was achieved has its reward.": "달성한 미션마다 리워드가 있습니다.",
  "Each valid order has a delivery.": "유효한 주문마다 배송이 있습니다.",
  "Each valid order has a drink.": "유효한 주문마다 음료가 있습니다.",
  "Each valid order has a payment.": "유효한 주문마다 결제가 있습니다.",
  "Each valid payment has a receipt.": "유효한 결제마다 접수증이 있습니다.",
  "Each valid reservation has a payment.": "유효한 예약마다 결제가 있습니다.",
  "Each reward that is not exchanged is in a wallet.": "교환하지 않은 리워드는 모두 지갑에 있습니다.",
  "Each wallet that was exchanged has its gift.": "교환한 지갑마다 선물이 있습니다.",
  "Each payment that belongs to no checkout has been refunded or accepted.":
    "체크아웃이 없는 결제는 모두 환불되거나 수락되었습니다.",
  "The provider has the payment of every reconciled checkout.":
    "대사한 범위에서, 체크아웃의 결제는 모두 결제사에도 있습니다.",
  "The provider has refunded the amount due for every reconciled checkout.":
    "대사한 범위에서, 환불할 금액은 결제사에서 모두 환불되었습니다.",
  "Every amount that the provider collected belongs to a valid order, or is due for a refund.":
    "결제사가 받은 금액은 유효한 주문의 것이거나 환불 대상입니다.",
  "Every ordered item is paid for.": "주문한 만큼 결제되었습니다.",
  "Every ordered item is deducted from the stock.": "주문한 만큼 재고에서 나갔습니다.",
  "Every payment is counted as a sale.": "결제한 금액은 매출로 집계됩니다.",
  "The amount paid equals the price of the booking.": "결제한 금액은 예약 금액과 같습니다.",
  "The amount paid equals the order total.": "결제한 금액은 주문 금액과 같습니다.",
  booked: "예약",
  bookings: "예약",
  checkouts: "체크아웃",
  deliveries: "배송",
  drinks: "음료",
  due: "환불 대상",
  exchanged: "교환",
  gifts: "선물",
  kept: "보유",
  missions: "미션",
  ordered: "주문",
  orders: "주문",
  paid: "결제",
  payments: "결제",
  provider: "결제사",
  receipts: "접수증",
  reservations: "예약",
  resolved: "처리됨",
  rewards: "리워드",
  sales: "매출",
  stays: "숙박",
  taken: "출고",
  wallets: "지갑",
};

/** The sentence of a book, or the name of one of its sides. */
export const translated = (text: string) => (language.value === "ko" ? (korean[text] ?? text) : text);
