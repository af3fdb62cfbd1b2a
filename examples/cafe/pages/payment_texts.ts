import { texts } from "crema-web/core/texts";

export const say = texts({
  Test: ["Test mode: no real money", "테스트 모드: 실제 결제 아님"],
  Live: ["Live mode: real money", "라이브 모드: 실제 결제"],
  testPayments: ["Test payments of {amt} are not counted as sales.", "테스트 결제 {amt}은 매출에 포함되지 않습니다."],
  Declined: ["The card was declined.", "카드 승인이 거절되었습니다."],
  AmountTooSmall: ["This amount is too small to be paid online.", "온라인으로 결제하기에는 너무 적은 금액입니다."],
  Unavailable: ["Online payment is not available right now.", "지금은 온라인 결제를 이용할 수 없습니다."],
  rejectedCheckouts: [
    "Orders that could not be paid online: {count}. The last one, at {time}:",
    "온라인으로 결제하지 못한 주문: {count}건. 마지막 주문({time}):",
  ],
  unreadableWebhooks: [
    "Messages from the provider that could not be read: {count}. The last one, at {time}:",
    "읽지 못한 결제사 알림: {count}건. 마지막 알림({time}):",
  ],
  check: ["Check online payments", "온라인 결제 점검"],
  checkHint: [
    "Opens a payment at the provider without paying it. No money moves.",
    "결제사에 결제 요청만 만들어 봅니다. 돈은 오가지 않습니다.",
  ],
  checkedAt: ["Checked at {time}", "점검 일시 {time}"],
  session: ["Payment page", "결제 페이지"],
  keyMode: ["Mode of the key", "키 모드"],
  publicAddress: ["Public address", "공개 주소"],
  webhook: ["Webhook", "웹훅"],
  openAddress: ["Open {origin} to verify it", "{origin} 열어서 확인하기"],
  Unverified: ["Not verified", "확인 안 됨"],
  Pending: ["Checking", "점검 중"],
  Passed: ["Works", "정상"],
  Failed: ["Failed", "실패"],
});
