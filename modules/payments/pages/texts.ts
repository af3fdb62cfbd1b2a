import { texts } from "crema-web/core/texts";

export const say = texts({
  reconcile: ["Compare with the provider now", "지금 결제사와 대사하기"],
  neverReconciled: ["No reconciliation has run yet.", "아직 대사를 한 적이 없습니다."],
  reconciliationRunning: ["A reconciliation is running.", "대사가 진행 중입니다."],
  reconciliationCompleted: ["The last reconciliation is complete.", "마지막 대사가 완료되었습니다."],
  reconciliationFailed: ["The last reconciliation failed.", "마지막 대사가 실패했습니다."],
});

export const booksInKorean = {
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
