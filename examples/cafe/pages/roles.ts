import { texts } from "crema-web/core/texts";

const say = texts({
  barista: ["Staff: counter and board", "직원: 카운터와 주문 보드"],
  display: ["Wall screen: pickup numbers", "안내 화면: 픽업 번호"],
});

export const roleNames = { barista: () => say("barista"), display: () => say("display") };
