import { texts } from "crema-web/core/texts";

export const say = texts({
  cafe: ["Café", "카페"],
  shop: ["Shop", "주문하기"],
  barista: ["Barista", "바리스타"],
  recentOrders: ["Recent orders", "최근 주문"],
  myOrders: ["My orders", "내 주문"],
  counter: ["Counter", "카운터"],
  receipts: ["Receipts", "영수증"],
  day: ["End of day", "영업 마감"],
  report: ["Report", "매출 보고서"],
  products: ["Menu and prices", "메뉴와 가격"],
  setUp: ["Café settings", "매장 설정"],
  poster: ["QR poster", "QR 포스터"],
  personalData: ["Personal data", "개인정보"],
  wall: ["Pickup screen", "픽업 화면"],

  noOrders: ["You have not ordered yet.", "아직 주문한 내역이 없어요."],

  noMenu: ["This café has no menu yet", "아직 메뉴가 없어요"],
  comeBack: [
    "The manager is preparing it. Please come back later.",
    "메뉴를 준비하고 있어요. 잠시 후 다시 방문해 주세요.",
  ],
  trySample: [
    "Try it with coffee, tea and pastries. You can change or remove each product later.",
    "커피, 차, 베이커리로 먼저 사용해 보세요. 상품은 나중에 수정하거나 삭제할 수 있어요.",
  ],
  sampleCurrency: [
    "The sample café sells in Korean won. For another currency, set up your own first.",
    "예시 카페는 원화로 판매합니다. 다른 통화를 쓰려면 매장을 먼저 설정하세요.",
  ],
  addSample: ["Add the sample menu", "예시 메뉴 추가"],
  ownCafe: ["Set up your own café", "내 매장 설정하기"],
  ownMenu: ["Add your own products", "내 상품 등록하기"],
});

export const invariantsInKorean = {
  "Each valid order has a drink.": "유효한 주문마다 음료가 있습니다.",
  "The online receipts of an order equal the takings of its payment.":
    "주문의 온라인 결제 영수증은 그 결제의 수입과 일치합니다.",
  "The payment and the refunds of an order match its receipts.": "주문의 결제와 환불은 영수증과 일치합니다.",
  drinks: "음료",
  orders: "주문",
  paid: "결제",
  receipts: "영수증",
};
