import { language } from "../../core/preferences";
import { declaredInKorean, texts } from "../../core/texts";

export const say = texts({
  about: [
    "The node continuously totals both sides of each invariant. They must be equal, even after failures.",
    "노드가 일하는 동안 각 불변 조건의 양쪽을 함께 셉니다. 중간에 무엇이 실패하더라도 양쪽은 일치해야 합니다.",
  ],
  writtenOff: ["A difference of {difference} is written off.", "차이 {difference}은(는) 손실 처리되었습니다."],
  allAgree: ["All invariants hold.", "모두 일치합니다."],
  someViolated: [
    "Violated invariants: {count} of {all}. Open a difference to see what happened.",
    "위반된 불변 조건: {all}개 중 {count}개. 아래 차이를 열면 무슨 일이 있었는지 볼 수 있습니다.",
  ],
  somePending: [
    "Invariants with recent differences: {count} of {all}. These may be work in progress.",
    "최근 차이가 생긴 불변 조건: {all}개 중 {count}개. 진행 중인 일일 수 있습니다.",
  ],
  incomplete: [
    "A part of the system is unavailable, and is not counted. Differences may not be real.",
    "시스템 일부를 사용할 수 없어 집계에서 빠졌습니다. 실제로는 차이가 없을 수 있습니다.",
  ],
  notCounted: ["not fully counted", "집계 미완료"],
  upTo: ["Counted up to event {event}", "이벤트 {event}번까지 집계"],
  behind: ["{count} more to count", "집계 대기 {count}건"],
  agrees: ["satisfied", "일치"],
  pending: ["{count} pending", "{count}건 진행 중"],
  violated: ["{count} violated", "{count}건 불일치"],
  comparedUntil: ["Compared with outside records up to", "외부 기록과 대사한 시점:"],
  notCompared: ["The comparison with outside records is overdue", "외부 기록과의 대사가 늦어지고 있습니다"],
  underWay: ["pending", "진행 중"],
  where: ["Where", "대상"],
  since: ["Since", "발생"],
  pendingMeans: [
    "A difference counts as pending, not as a violation, for its first {seconds} s. The two sides are recorded at slightly different times: for example, a payment just before its order.",
    "차이는 처음 {seconds}초 동안 위반이 아닌 진행 중으로 봅니다. 양쪽이 기록되는 시점이 조금 다르기 때문입니다. 예를 들어 결제는 주문보다 조금 먼저 기록됩니다.",
  ],
  tryToBreak: ["Try to break it", "직접 깨뜨려 보기"],
  noInvariants: [
    "This system has no invariants. Add them in its declaration.",
    "이 시스템에는 불변 조건이 없습니다. 무엇이 일치해야 하는지 시스템 선언에 적을 수 있습니다.",
  ],
});

/** The sentence of an invariant, or the name of one of its sides. */
export const translated = (text: string) => (language.value === "ko" ? (declaredInKorean[text] ?? text) : text);
