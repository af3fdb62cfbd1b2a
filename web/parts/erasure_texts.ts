import { texts } from "../core/texts";

export const say = texts({
  title: ["Forget a person", "개인정보 삭제"],
  about: [
    "Enter only values that identify this person. The personal data of everybody who matches any field is erased. Amounts of money are kept.",
    "이 사람만 가리키는 정보를 입력하세요. 하나라도 일치하는 사람의 개인정보는 모두 삭제되고 금액은 남습니다.",
  ],
  noFields: ["This system declares no personal data.", "이 시스템에는 개인정보로 선언된 필드가 없습니다."],
  aggregate: ["Aggregate, such as order/17", "애그리거트 (예: order/17)"],
  fillOne: ["Fill in at least one field.", "하나 이상의 항목을 입력하세요."],
  review: ["Continue", "계속"],
  searching: ["Looking for this person's data …", "이 사람의 정보를 찾고 있습니다 …"],
  wouldErase: ["Records with this person's data: {count}.", "이 사람의 정보가 있는 기록: {count}건."],
  saveCopy: ["Save a copy", "사본 저장"],
  cannotBeUndone: ["This cannot be undone.", "이 작업은 되돌릴 수 없습니다."],
  forget: ["Forget this person", "이 사람의 정보 삭제"],
  keep: ["Keep the data", "정보 유지"],
  requests: ["Requests", "삭제 요청"],
  requested: ["Requested", "요청 시각"],
  result: ["Result", "결과"],
  inProgress: ["In progress", "진행 중"],
  forgotten: ["Forgotten", "삭제 완료"],
  noMatch: ["No data matches", "일치하는 정보 없음"],
  backups: [
    "Older backups, exported files and external services still have the data. Take a new full backup.",
    "이전 백업, 내보낸 파일, 외부 서비스에는 정보가 남아 있습니다. 전체 백업을 새로 만드세요.",
  ],
});
