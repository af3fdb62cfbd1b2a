import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "Calls to this service are stored before they are sent, and are retried until they have a result.",
    "외부 서비스 호출은 보내기 전에 저장되며, 결과가 나올 때까지 다시 시도합니다.",
  ],
  service: ["External service", "외부 서비스"],
  missingSetting: [
    "Calls are paused until a missing setting is provided: {why}",
    "설정이 없어 호출이 대기 중입니다: {why}",
  ],
  rejection: ["Calls are being rejected: {why}", "호출이 거부되고 있습니다: {why}"],
  unauthorized: [
    "Calls are paused, because the service rejected the credentials: {why}",
    "인증이 거부되어 호출이 대기 중입니다: {why}",
  ],
  pausedMeans: [
    "Calls are paused because the data was restored, and may lack changes that the service has already made. A reconciliation with the service resumes the calls. If there is no reconciliation, compare the waiting calls with the service's records before you resume them.",
    "데이터가 복원되어, 서비스가 이미 처리한 일을 데이터가 모를 수 있습니다. 대사가 끝나면 호출이 재개됩니다. 대사가 없다면 서비스의 기록과 비교한 뒤 재개하세요.",
  ],
  resume: ["Resume", "재개"],
  resumeSure: ["Send calls to {name} again?", "{name} 호출을 재개할까요?"],
  resumed: ["Calls are sent again.", "호출을 재개했습니다."],
  resolveOne: ["Resolve {call} of {aggregate}", "{aggregate}의 {call} 직접 종결"],
  resolveHow: [
    "This cannot be undone, and the call is never sent again. Find the response in the request log of {name}, by this key:",
    "되돌릴 수 없으며, 호출은 다시 보내지 않습니다. {name}의 요청 로그에서 다음 키로 응답을 찾으세요:",
  ],
  status: ["HTTP status of the response", "응답의 HTTP 상태 코드"],
  body: ["Body of the response", "응답 본문"],
  withResponse: ["Resolve with this response", "이 응답으로 종결"],
  asUnknown: ["Resolve as unknown", "결과 불명으로 종결"],
  unknownSure: ["Permanently resolve as unknown?", "결과 불명으로 확정할까요?"],
  unknownCosts: [
    "The aggregate that made the call receives the result “unknown”, or the call becomes a dead letter.",
    "애그리거트에 결과 불명이 전달되거나, 호출이 데드 레터가 됩니다.",
  ],
  resolved: ["The call is resolved.", "호출을 종결했습니다."],
  close: ["Close", "닫기"],
  ended: ["This call is no longer waiting.", "이 호출은 더 이상 대기 중이 아닙니다."],
});
