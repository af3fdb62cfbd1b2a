import { language } from "../../core/preferences";
import { declaredInKorean, texts } from "../../core/texts";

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

// The books of payments/, keyed by the English sentence. A changed sentence is shown untranslated.
const korean: Readonly<Record<string, string>> = {
  "Each payment that belongs to no checkout has been refunded or accepted.":
    "체크아웃이 없는 결제는 모두 환불되거나 수락되었습니다.",
  "The provider has the payment of every reconciled checkout.":
    "대사한 범위에서, 체크아웃의 결제는 모두 결제사에도 있습니다.",
  "The provider has refunded the amount due for every reconciled checkout.":
    "대사한 범위에서, 환불할 금액은 결제사에서 모두 환불되었습니다.",
  checkouts: "체크아웃",
  due: "환불 대상",
  provider: "결제사",
  resolved: "처리됨",
};

/** The sentence of a book, or the name of one of its sides. */
export const translated = (text: string) =>
  language.value === "ko" ? (declaredInKorean[text] ?? korean[text] ?? text) : text;
