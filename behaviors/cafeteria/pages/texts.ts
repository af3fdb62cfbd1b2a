import { texts } from "crema-web/core/texts";

export const say = texts({
  firstOrder: ["Order a coffee", "커피 주문하기"],
  shop: ["Shop", "주문하기"],
  barista: ["Barista", "바리스타"],
  recentOrders: ["Recent orders", "최근 주문"],
  myOrders: ["My orders", "내 주문"],
  sales: ["Sales", "매출"],
  myMonths: ["What I spent", "내 이용 금액"],

  whatToDrink: ["What would you like?", "무엇을 드시겠어요?"],
  howMany: ["How many", "수량"],
  phone: ["Phone number", "전화번호"],
  phoneHint: [
    "We tell you here when it is ready. This browser remembers it.",
    "음료가 준비되면 여기서 알려 드려요. 번호는 이 브라우저에 저장됩니다.",
  ],
  order: ["Order and pay {amt}", "{amt} 결제하고 주문하기"],
  ordered: ["Order #{id} is placed: {name} × {qty}.", "{id}번 주문이 접수되었어요: {name} × {qty}"],
  latest: ["Your drinks", "주문한 음료"],
  allOrders: ["All your orders", "전체 주문 보기"],
  noOrders: [
    "Nothing ordered yet. Choose a drink, and watch it being made.",
    "아직 주문이 없어요. 음료를 고르고 만들어지는 과정을 지켜보세요.",
  ],
  goToShop: ["Go to the shop", "주문하러 가기"],
  ordersOf: ["Orders of", "주문 내역:"],

  stepOrdered: ["Ordered", "주문됨"],
  stepReceipted: ["Being made", "만드는 중"],
  stepMade: ["Ready", "준비 완료"],
  stepCanceled: ["Canceled", "취소됨"],
  takeIt: ["Come and take it!", "음료를 찾아가세요!"],
  taken: ["You have it. Enjoy!", "음료를 받으셨어요. 맛있게 드세요!"],
  canceled: ["Canceled. You pay nothing.", "취소되었어요. 결제 금액은 청구되지 않습니다."],
  cancel: ["Cancel", "주문 취소"],
  cancelOrder: ["Cancel order {id}", "{id}번 주문 취소"],
  tooLate: [
    "Too late to cancel: your drink was already started. It stays ordered.",
    "이미 음료를 만들기 시작해서 취소할 수 없어요. 주문은 그대로 유지됩니다.",
  ],
  understood: ["All right", "확인"],

  unpaid: ["Waiting for your payment", "결제를 기다리는 주문"],
  stepChosen: ["Chosen", "선택 완료"],
  stepPayment: ["Payment", "결제"],
  stepExpired: ["Expired", "결제 시간 만료"],
  stepPaymentFailed: ["Not paid", "결제 실패"],
  payAtCounter: [
    "Show this number at the counter and pay {amt}. Then we make your order.",
    "카운터에서 이 번호를 보여 주고 {amt}을 결제해 주세요. 결제 후 만들어 드려요.",
  ],
  pickupAndReceipt: ["Pickup number {pickupNumber}, and the receipt", "픽업 번호 {pickupNumber} · 영수증 보기"],
  preparingPayment: ["The payment page is being prepared.", "결제 페이지를 준비하고 있어요."],
  notPaidYet: [
    "We have no payment yet. If you have just paid, wait here: do not pay again.",
    "아직 결제가 확인되지 않았어요. 방금 결제하셨다면 다시 결제하지 말고 기다려 주세요.",
  ],
  continueToPay: ["Continue to pay {amt}", "{amt} 결제 계속하기"],
  expired: [
    "This order was not paid in time. If a payment still arrives, we give it back.",
    "시간 안에 결제되지 않아 주문이 만료되었어요. 뒤늦게 결제되면 환불해 드려요.",
  ],
  paymentFailed: [
    "The payment did not work, and nothing was charged. Please order again.",
    "결제되지 않았고 청구된 금액은 없어요. 다시 주문해 주세요.",
  ],
  tryLater: [
    "We cannot take your order right now. Nothing was charged. Please try again later.",
    "지금은 주문을 받을 수 없어요. 청구된 금액은 없습니다. 잠시 후 다시 시도해 주세요.",
  ],
  paidLate: ["Your payment came after the order had ended.", "주문이 종료된 뒤에 결제되었어요."],
  refundPending: ["We are giving you {amt} back.", "{amt} 환불을 진행하고 있어요."],
  refunded: [
    "We have given you {amt} back. Your bank may take some days to show it.",
    "{amt} 환불이 완료되었어요. 카드사에 따라 며칠 걸릴 수 있습니다.",
  ],
  refundFailed: [
    "The refund of {amt} failed. Please show order #{id} at the counter to get it back.",
    "{amt} 환불에 실패했어요. 매장에 {id}번 주문을 보여 주시면 돌려드릴게요.",
  ],

  salesOf: ["Sales of a customer", "고객별 매출"],
  show: ["Show", "보기"],
  months: ["The last 12 months", "최근 12개월"],
  ledger: ["Ledger", "거래 내역"],
  what: ["What", "내용"],
  amount: ["Amount", "금액"],
  sumAfter: ["Monthly total", "월 누계"],
  takenBack: ["reversed", "취소"],
  noSales: ["Nothing was bought yet.", "아직 구매 내역이 없습니다."],
  whoseSales: [
    "Give a phone number to see what this customer bought.",
    "전화번호를 입력하면 고객의 구매 내역을 볼 수 있습니다.",
  ],

  soldOut: ["Sold out", "품절"],
  chooseDrink: ["Choose a drink.", "음료를 골라 주세요."],
  allSoldOut: ["Everything is sold out.", "모든 음료가 품절되었어요."],
  email: ["E-mail (optional)", "이메일 (선택)"],
  emailHint: ["We write to you about this order only.", "이 주문에 관한 알림만 보내 드려요."],

  counter: ["Counter", "카운터"],
  receipts: ["Receipts", "영수증"],
  day: ["End of day", "영업 마감"],
  report: ["Report", "매출 보고서"],
  products: ["Menu and prices", "메뉴와 가격"],
  setUp: ["Café settings", "매장 설정"],
  poster: ["QR poster", "QR 포스터"],
  wall: ["Pickup screen", "픽업 화면"],
});

export const booksInKorean = {
  "Each valid order has a drink.": "유효한 주문마다 음료가 있습니다.",
  "Each valid order has a payment.": "유효한 주문마다 결제가 있습니다.",
  "Every amount that the provider collected belongs to a valid order, or is due for a refund.":
    "결제사가 받은 금액은 유효한 주문의 것이거나 환불 대상입니다.",
  "Every payment is counted as a sale.": "결제한 금액은 매출로 집계됩니다.",
  "The amount paid equals the order total.": "결제한 금액은 주문 금액과 같습니다.",
  "The payments and refunds of an order with lines match its receipts.":
    "품목이 있는 주문의 결제와 환불은 영수증과 일치합니다.",
  drinks: "음료",
  kept: "보유",
  ordered: "주문",
  orders: "주문",
  paid: "결제",
  payments: "결제",
  receipts: "영수증",
  sales: "매출",
};
