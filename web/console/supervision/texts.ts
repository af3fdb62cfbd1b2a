import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "A supervisor restarts only the actor that failed. After too many failures, the supervisor itself is restarted.",
    "실패한 부분만 따로 재시작합니다. 너무 자주 실패하면 감독자가 포기하고, 감독자 자신이 재시작됩니다.",
  ],
  running: ["running", "실행 중"],
  restarting: ["waiting to restart", "재시작 대기"],
  stopped: ["stopped", "중지됨"],
  startsIn: ["starts in {time}", "{time} 후 시작"],
  active: ["{count} active", "활성 {count}"],
  slots: [
    "{inFlight}/{maxConcurrent} slots in use, {queued} queued",
    "슬롯 {inFlight}/{maxConcurrent} 사용 중, 대기 {queued}",
  ],
  waiting: ["{count} waiting", "대기 {count}"],
  restarts: ["restarted {count} ×", "재시작 {count}회"],
  lately: ["{count} of {most} restarts in {time}", "{time} 동안 재시작 {most}회 중 {count}회"],
  partitions: ["Partitions of {name}, with their active aggregates", "{name}의 파티션별 활성 애그리거트"],
  lastFailure: ["Last failure: {why}", "마지막 실패: {why}"],
  undoFails: [
    "cannot be undone ({undo}, tried {count} ×): {why}",
    "단계를 되돌리지 못합니다({undo}, {count}회 시도): {why}",
  ],
  nextTry: ["next try in {time}", "{time} 후 다시 시도"],
  lastChanges: ["Since you opened this page", "이 페이지를 연 뒤의 변화"],
  noChanges: ["No failures.", "실패가 없었습니다."],
  letFail: ["Inject a fault", "직접 실패시켜 보기"],
  was_restarted: ["was restarted", "재시작됨"],
  was_stopped: ["was stopped", "중지됨"],
  was_started: ["was started", "시작됨"],
  times: ["{count} ×", "{count}회"],
});
