import { texts } from "crema-web/core/texts";

export const say = texts({
  firstOrder: ["Reserve a phone", "휴대폰 예약하기"],
  reserve: ["Reserve", "사전 예약"],
  reserveIntro: [
    "Be the first to have it. We deliver 21 days after you have paid, and you can cancel until then.",
    "누구보다 먼저 만나 보세요. 결제 후 21일이면 배송되며, 그 전에는 언제든지 취소할 수 있습니다.",
  ],
  reservePhone: ["Reserve {phone}", "{phone} 사전 예약"],
  allPhones: ["All phones", "전체 휴대폰"],
  user: ["Customer number", "고객 번호"],
  userHint: ["Any number works for a demo, such as 1.", "체험할 때는 1처럼 아무 번호나 입력해도 됩니다."],
  address: ["Delivery address", "배송 주소"],
  card: ["Card number", "카드 번호"],
  cardHint: ["Only its first and last four digits are kept.", "앞 네 자리와 뒤 네 자리만 저장됩니다."],
  notACard: ["A card number has 12 to 19 digits.", "카드 번호는 12~19자리 숫자입니다."],
  pay: ["Reserve and pay {price}", "{price} 결제하고 예약하기"],
  myReservations: ["My reservations", "내 예약"],
  noReservations: ["You have not reserved anything yet.", "아직 예약한 내역이 없습니다."],
  toPhones: ["See the phones", "휴대폰 보러 가기"],
  reservation: ["Reservation {id}", "예약 {id}번"],
  expected: ["Expected on {day}", "{day} 도착 예정"],
  receipt: ["Receipt", "영수증"],
  cancel: ["Cancel", "취소"],
  cancelQuestion: ["Cancel this reservation", "예약 취소하기"],
  cancelled: [
    "The reservation is cancelled. You get your money back.",
    "예약이 취소되었습니다. 결제 금액은 환불됩니다.",
  ],
  cancelledBefore: [
    "This reservation was already cancelled. You get your money back once.",
    "이미 취소된 예약입니다. 결제 금액은 한 번만 환불됩니다.",
  ],
  askShopToCancel: [
    "The day of delivery has come. To cancel, ask the shop.",
    "배송일이 되었습니다. 취소하려면 매장에 문의해 주세요.",
  ],
  keep: ["Keep it", "유지하기"],
  noReceipt: ["Choose one of your reservations to see its receipt.", "영수증을 볼 예약을 선택해 주세요."],
  expectedOn: ["Your phone is expected on", "휴대폰 도착 예정일"],
  receiptFollows: [
    "Paid. The receipt with the day of delivery is on its way.",
    "결제가 완료되었습니다. 배송 예정일이 적힌 영수증이 곧 발급됩니다.",
  ],
  isCancelled: ["This reservation is cancelled.", "취소된 예약입니다."],
  number: ["Reservation", "예약 번호"],
  phone: ["Phone", "휴대폰"],
  price: ["Price", "가격"],
  paidAt: ["Paid", "결제 시각"],
  stepReserved: ["Reserved", "예약"],
  stepPaid: ["Paid", "결제"],
  stepReceipt: ["Receipt", "영수증"],
  stepDelivered: ["Delivered", "배송"],
  stepCancelled: ["Cancelled", "취소됨"],
});

export const invariantsInKorean = {
  "Each valid payment has a receipt.": "유효한 결제마다 접수증이 있습니다.",
  "Each valid reservation has a payment.": "유효한 예약마다 결제가 있습니다.",
  payments: "결제",
  receipts: "접수증",
  reservations: "예약",
};
