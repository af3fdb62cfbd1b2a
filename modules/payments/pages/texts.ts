import { texts } from "crema-web/core/texts";

export const say = texts({
  title: ["Online payments", "온라인 결제"],
  compare: ["Compare with the provider now", "지금 결제사와 대사하기"],
  neverCompared: ["Not compared with the provider yet.", "아직 결제사와 대사한 적이 없습니다."],
  Running: ["Comparing with the provider…", "결제사와 대사하는 중…"],
  Completed: ["Compared with the provider on {time}.", "마지막 대사: {time}"],
  Failed: ["The comparison of {time} failed: {reason}", "대사에 실패했습니다 ({time}): {reason}"],
  lastCompared: ["The last complete comparison was on {time}.", "마지막으로 완료된 대사: {time}"],
  openItems: ["Open items", "미결 항목"],
  openCount: ["{count} to resolve", "미결 {count}건"],
  noneOpen: ["No open items", "미결 항목 없음"],
  order: ["Order #{id}", "주문 #{id}"],
  test: ["Test mode", "테스트 모드"],

  UnmatchedPayment: [
    "The provider has {signed} from a payment that belongs to no order.",
    "주문이 없는 결제가 결제사에 있습니다: {signed}",
  ],
  MissingPayment: [
    "The provider's record of this payment differs from yours by {signed}.",
    "이 결제의 금액이 결제사 기록과 다릅니다: {signed}",
  ],
  ProviderRefund: [
    "{amt} was refunded at the provider, and is still in your takings.",
    "결제사에서 {amt} 환불되었으나 매출에는 반영되지 않았습니다.",
  ],
  ExcessRefund: ["The customer was refunded {amt} more than was due.", "고객에게 {amt} 초과 환불되었습니다."],
  Dispute: ["The bank has taken back {amt} in a dispute.", "이의 제기로 카드사가 {amt} 회수했습니다."],
  RefundDue: [
    "A refund did not reach the customer. You still owe {amt}.",
    "환불이 고객에게 전달되지 않았습니다. {amt} 미환불",
  ],
  RefundHeld: [
    "Your refund of {amt} is on hold: the customer has already received money through the provider or the bank.",
    "{amt} 환불이 보류되었습니다. 고객이 결제사나 카드사를 통해 이미 돌려받은 금액이 있습니다.",
  ],
  PayoutDifference: [
    "A payout differs from the sum of its parts by {signed}.",
    "정산 금액이 내역의 합계와 다릅니다: {signed}",
  ],
  OtherMovement: [
    "The provider has changed your balance by {signed}, outside any payment.",
    "결제와 관계없이 결제사 잔액이 바뀌었습니다: {signed}",
  ],
  RefundStalled: ["A refund is stuck at the provider.", "환불이 결제사에서 멈춰 있습니다."],
  FailedPayout: ["A payout of {amt} did not reach your bank.", "정산금 {amt} 입금에 실패했습니다."],
  UnreadableMovement: [
    "A movement could not be read. Check it at the provider.",
    "읽을 수 없는 거래가 있습니다. 결제사에서 확인해 주세요.",
  ],
  disputeReversed: ["The bank has returned {amt} after a dispute.", "이의 제기가 끝나 카드사가 {amt} 돌려주었습니다."],
  refundReversed: [
    "A refund that you had entered has failed, and {amt} has come back.",
    "매출에 반영한 환불이 실패하여 {amt} 돌아왔습니다.",
  ],

  Accept: ["Adjust the takings", "매출에 반영"],
  AcceptMeans: ["Your takings change by {amt}. No money moves.", "매출에 {amt} 반영됩니다. 돈은 이동하지 않습니다."],
  Acknowledge: ["Mark as checked", "확인 완료로 표시"],
  AcknowledgeMeans: ["The item is closed. Your takings do not change.", "항목이 닫힙니다. 매출은 바뀌지 않습니다."],
  Refund: ["Send the refund", "환불 요청"],
  RefundMeans: ["{amt} is sent to the customer.", "고객에게 {amt} 환불됩니다."],
  RefundAnyway: ["Send it anyway", "추가로 환불"],
  RefundAnywayMeans: ["The customer gets {amt} in addition.", "고객에게 {amt} 추가로 환불됩니다."],
  Offset: ["Deduct what was received", "이미 받은 금액 차감"],
  OffsetMeans: [
    "That money counts toward this refund. If a part is left, it is sent.",
    "고객이 이미 받은 금액을 빼고, 남은 금액이 있으면 환불합니다.",
  ],
  Waive: ["Returned in cash", "현금으로 환불함"],
  WaiveMeans: [
    "You have given the customer {amt}. Nothing is sent.",
    "고객에게 {amt} 직접 돌려준 것으로 기록합니다. 온라인 환불은 하지 않습니다.",
  ],
  Exclude: ["Not ours", "우리 결제 아님"],
  ExcludeMeans: [
    "It belongs to another business, and is never compared again.",
    "다른 사업의 결제로 보고 앞으로 대사하지 않습니다.",
  ],
  confirm: ["Confirm", "확인"],
  changedMeanwhile: ["This item has changed. Please check it again.", "항목이 바뀌었습니다. 다시 확인해 주세요."],

  disputes: ["Disputes", "이의 제기"],
  disputed: ["A customer disputes {amt} ({reason}).", "고객이 {amt} 결제에 이의를 제기했습니다 ({reason})."],
  respondBy: ["Respond in the provider's dashboard by {time}.", "{time}까지 결제사 대시보드에서 답변하세요."],
  noDeadline: ["See the provider's dashboard.", "결제사 대시보드에서 확인하세요."],
  underReview: ["The bank is reviewing it.", "카드사가 심사 중입니다."],

  payouts: ["Latest payouts", "최근 정산"],
  date: ["Date", "날짜"],
  payments: ["Payments", "결제"],
  refunds: ["Refunds", "환불"],
  fees: ["Fees", "수수료"],
  other: ["Other", "기타"],
  payoutFailed: ["Failed", "실패"],
  paidOut: ["Paid out", "지급액"],
});
