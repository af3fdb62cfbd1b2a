import { texts } from "crema-web/core/texts";

export const say = texts({
  categories: ["Categories", "카테고리"],
  otherProducts: ["More", "기타"],
  soldOut: ["Sold out", "품절"],
  inBasket: ["in the basket", "개 담김"],
  optionsOf: ["Options for {name}", "{name} 옵션"],
  options: ["Options", "옵션 변경"],
  required: ["Required", "필수"],
  extras: ["Extras", "추가 선택"],
  chooseFirst: ["{name}: please choose {groups}.", "{name}: {groups} 옵션을 골라 주세요."],
  dining: ["Eat in or take away", "매장 또는 포장"],
  EatIn: ["Eat in", "매장"],
  TakeAway: ["Take away", "포장"],
  qtyOf: ["Quantity of {name}", "{name} 수량"],
  removed: [
    "{name} is no longer on the menu, so we took it out of the basket.",
    "{name}: 판매가 종료되어 장바구니에서 뺐어요.",
  ],
  nowSoldOut: ["{name} has sold out, so we took it out of the basket.", "{name}: 품절되어 장바구니에서 뺐어요."],
  optionRemoved: ["{name} is no longer available with {option}.", "{name}: {option} 옵션은 이제 선택할 수 없어요."],
  priceChanged: ["{name} now costs {now} instead of {before}.", "{name} 가격이 바뀌었어요: {before} → {now}"],
});
