import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "Everything that the system keeps, as it declares it. Choose a collection.",
    "시스템이 선언한 그대로, 보관 중인 모든 데이터입니다. 컬렉션을 선택하세요.",
  ],
  view: ["view, read only", "뷰, 읽기 전용"],
  rows: ["{count} rows", "{count}개"],
  oneRow: ["1 row", "1개"],
  unknown: ["This system has no collection “{name}”.", "이 시스템에는 “{name}” 컬렉션이 없습니다."],
  create: ["New {name}", "새 {name}"],
  emptyCan: ["No rows yet. Create the first one.", "아직 데이터가 없습니다. 첫 항목을 만들어 보세요."],
  empty: ["No rows yet.", "아직 데이터가 없습니다."],
  notFound: [
    "No row has these values. A finder compares the whole value.",
    "이 값을 가진 항목이 없습니다. 값이 정확히 일치해야 합니다.",
  ],
  find: ["Find", "찾기"],
  finder: ["Finder", "검색 방법"],
  allRows: ["Show all", "전체 보기"],
  list: ["Rows of {name}", "{name} 목록"],
  fresh: ["{count} new: to the top", "새 항목 {count}개: 맨 위로"],
  most: [
    "The first {count} rows are listed. Find the others by their values.",
    "처음 {count}개만 보여 줍니다. 나머지는 값으로 찾아 주세요.",
  ],
  number: ["Number", "번호"],
  facts: ["As it is now", "현재 상태"],
  next: ["What can be done", "할 수 있는 일"],
  nextAbout: [
    "The system refuses what does not fit the present state, and says why.",
    "현재 상태에 맞지 않는 일은 시스템이 거부하고 이유를 알려 줍니다.",
  ],
  changed: ["Changed.", "변경했습니다."],
  change: ["Change", "변경"],
  replace: ["Replace", "전체 바꾸기"],
  remove: ["Remove", "삭제"],
  removeSure: ["Remove {name} for good?", "{name} 항목을 완전히 삭제할까요?"],
  removed: ["Removed.", "삭제했습니다."],
  history: ["What happened to it", "일어난 일"],
  historyMore: [
    "Its first {count} events. The others are on the page of events.",
    "처음 이벤트 {count}개입니다. 나머지는 이벤트 페이지에 있습니다.",
  ],
  gone: [
    "{name} is not there, or not any more. What happened to it is below.",
    "{name} 항목은 없거나 이미 사라졌습니다. 일어난 일은 아래에 있습니다.",
  ],
  trace: ["What led to what", "원인과 결과 추적"],
  example: ["For example: {value}", "예: {value}"],
});
