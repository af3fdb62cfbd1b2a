import { texts } from "crema-web/core/texts";

export const say = texts({
  firstOrder: ["Order a coffee", "커피 주문하기"],
  shop: ["Shop", "주문하기"],
  barista: ["Barista", "바리스타"],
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
  notAPhone: [
    "This is not a phone number, so nothing was ordered or charged. Type one such as 010-1234-5678, or begin with + and the country code.",
    "전화번호가 올바르지 않아 주문과 결제가 되지 않았어요. 010-1234-5678처럼 입력하거나 +와 국가 번호로 시작해 주세요.",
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
  stepCanceling: ["Cancelling…", "취소하는 중…"],
  stepCanceled: ["Canceled", "취소됨"],
  takeIt: ["Come and take it!", "음료를 찾아가세요!"],
  canceling: [
    "We are checking whether your drink was already started. If it was not, you pay nothing.",
    "음료를 이미 만들기 시작했는지 확인하고 있어요. 아직이라면 결제 금액은 청구되지 않습니다.",
  ],
  canceled: ["Canceled. You pay nothing.", "취소되었어요. 결제 금액은 청구되지 않습니다."],
  cancel: ["Cancel", "주문 취소"],
  cancelOrder: ["Cancel order {id}", "{id}번 주문 취소"],
  tooLate: [
    "Too late to cancel: your drink was already started. It stays ordered.",
    "이미 음료를 만들기 시작해서 취소할 수 없어요. 주문은 그대로 유지됩니다.",
  ],
  understood: ["All right", "확인"],

  tryLater: [
    "We cannot take your order right now. Nothing was charged. Please try again later.",
    "지금은 주문을 받을 수 없어요. 청구된 금액은 없습니다. 잠시 후 다시 시도해 주세요.",
  ],

  columns: ["Which drinks", "음료 상태"],
  new: ["New", "새 주문"],
  newEmpty: ["No new orders.", "새 주문이 없습니다."],
  start: ["Start", "시작"],
  started: ["Started", "시작됨"],
  making: ["Being made", "만드는 중"],
  makingEmpty: ["Nothing is being made.", "만들고 있는 음료가 없습니다."],
  finish: ["Done", "완료"],
  ready: ["Ready", "준비 완료"],
  readyEmpty: ["Drinks appear here when they are made.", "완성된 음료가 여기에 표시됩니다."],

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
});

export const invariantsInKorean = {
  "Each valid order has a drink.": "유효한 주문마다 음료가 있습니다.",
  "Each valid order has a payment.": "유효한 주문마다 결제가 있습니다.",
  "Every payment is counted as a sale.": "결제한 금액은 매출로 집계됩니다.",
  "The amount paid equals the order total.": "결제한 금액은 주문 금액과 같습니다.",
  drinks: "음료",
  ordered: "주문",
  orders: "주문",
  paid: "결제",
  payments: "결제",
  sales: "매출",
};
