import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "You can stop one context while the others keep running. A bulkhead protects callers from a slow or failing context.",
    "다른 컨텍스트가 일하는 동안 하나만 중지할 수 있습니다. 벌크헤드는 느리거나 실패하는 컨텍스트가 호출하는 쪽까지 망가뜨리지 않게 막아 줍니다.",
  ],
  running: ["running", "실행 중"],
  starting: ["starting", "시작 중"],
  stopped: ["stopped", "중지됨"],
  unavailable: ["unavailable", "사용 불가"],
  start: ["Start", "시작"],
  stop: ["Stop", "중지"],
  stopIt: ["Stop {name}", "{name} 중지"],
  isStarted: ["{name} is running.", "{name} 컨텍스트를 시작했습니다."],
  isStopped: ["{name} is stopped.", "{name} 컨텍스트를 중지했습니다."],
  stopCosts: [
    "Requests that need {name} are refused until you start it. Its messages wait, nothing is lost.",
    "다시 시작할 때까지 {name}에 필요한 요청은 거부됩니다. 메시지는 대기하며 사라지지 않습니다.",
  ],
  active: ["{count} active", "활성 {count}"],
  underWay: ["{count} in progress", "처리 중 {count}"],
  waiting: ["{count} waiting", "대기 {count}"],
  restarts: ["restarted {count} ×", "재시작 {count}회"],
  deadLetters: ["{count} dead letters", "데드 레터 {count}건"],
  bulkhead: ["Bulkhead of {name}", "{name}의 벌크헤드"],
  CLOSED_means: ["Calls pass. It opens when {rate} % fail.", "호출이 통과합니다. {rate}%가 실패하면 열립니다."],
  HALF_OPEN_means: ["A few calls show whether it works again.", "몇 번의 호출로 정상인지 확인하고 있습니다."],
  OPEN_means: [
    "Calls are refused at once. After {time} a few are tried.",
    "호출을 바로 거부합니다. {time} 뒤에 몇 번 시도합니다.",
  ],
  unreachable: [
    "Its microservice does not answer, so calls are refused at once.",
    "마이크로서비스가 응답하지 않아 호출을 바로 거부합니다.",
  ],
  openedFailed: [
    "{failed} of {calls} calls had failed, so it opened.",
    "호출 {calls}건 중 {failed}건이 실패해 열렸습니다.",
  ],
  openedSlow: [
    "{slow} of {calls} calls had been slow, so it opened.",
    "호출 {calls}건 중 {slow}건이 느려서 열렸습니다.",
  ],
  called: ["Calls in progress", "진행 중인 호출"],
  queued: ["Queued calls", "대기 중인 호출"],
  ofMost: ["{taken} / {most}", "{taken} / {most}"],
  neverAsked: ["No other context has asked it yet.", "아직 다른 컨텍스트가 호출하지 않았습니다."],
  noCalls: ["No recent calls.", "최근 호출이 없습니다."],
  window: ["Recently {calls} calls, {failed} failed ({rate} %)", "최근 호출 {calls}건, 실패 {failed}건({rate}%)"],
  slow: ["{count} slow", "느림 {count}건"],
  total: [
    "Since the start: {passed} passed, {refused} refused, {failed} failed.",
    "시작 후: 통과 {passed}건, 거부 {refused}건, 실패 {failed}건.",
  ],
  timedOut: ["{count} took longer than {time}.", "{time}을 넘긴 호출 {count}건."],
});
