import { texts } from "../../core/texts";

export const say = texts({
  well: ["All is well: health, books, contexts and circuits.", "모두 정상입니다: 상태, 장부, 컨텍스트, 서킷"],
  wrong: ["Problems", "문제"],
  away: [
    "The node does not answer. Its last known state is below.",
    "노드가 응답하지 않습니다. 아래는 마지막으로 받은 내용입니다.",
  ],
  requests: ["Requests/s", "요청/초"],
  events: ["Events/s", "이벤트/초"],
  failures: ["Failed requests/s", "실패한 요청/초"],
  p50Ms: ["Median", "중앙값"],
  p99Ms: ["Slowest 1 %", "가장 느린 1%"],
  commitMs: ["Commit", "커밋"],
  queue: ["Queue", "대기"],
  active: ["Active", "활성"],
  restarts: ["Restarts/s", "재시작/초"],
  deadLetters: ["Dead letters/s", "데드 레터/초"],
  memoryMB: ["Memory", "메모리"],
  cpuPercent: ["CPU", "프로세서"],
  rates: ["Requests and events per second", "초당 요청과 이벤트"],
  answers: ["Response time", "응답 시간"],
  commits: ["Commit duration", "커밋 시간"],
  waiting: ["Queued messages and records", "대기 중인 메시지와 레코드"],
  actors: ["Active aggregates", "활성 애그리거트"],
  failing: ["Failures per second", "초당 실패"],
  memory: ["Memory", "메모리"],
  processor: ["CPU", "프로세서"],
  last: ["The last", "최근"],
  minutes: ["{count} min", "{count}분"],

  diskFull: [
    "The disk is full: changes are refused. Free some space on the node's disk.",
    "디스크 공간이 부족해 변경 요청을 거부하고 있습니다. 노드의 디스크 공간을 확보해 주세요.",
  ],
  mapFull: [
    "The data file has reached its size limit: changes are refused. Raise data.mapBytesMax.",
    "데이터 파일이 한도까지 커져 변경 요청을 거부하고 있습니다. data.mapBytesMax 값을 늘려 주세요.",
  ],
  damaged: [
    "Damaged values: {count}. The rest is served. Restore a backup, or start a new replica.",
    "데이터에서 손상된 곳: {count}곳. 나머지는 정상입니다. 백업을 복원하거나 새 복제본을 시작해 주세요.",
  ],
  slowDisk: [
    "The disk cannot keep up with writes, so commits are throttled.",
    "디스크가 쓰기 속도를 따라가지 못해 커밋이 조금씩 지연됩니다.",
  ],
  wrongClock: [
    "The system clock is or was wrong, so orders may have wrong dates. Check time synchronisation.",
    "서버의 시계가 맞지 않거나 맞지 않은 적이 있어 주문 날짜가 틀릴 수 있습니다. 시간 동기화를 확인하세요.",
  ],
  commitBlocked: [
    "A commit is blocked, and all changes wait for it. Check the disk.",
    "커밋이 멈춰 모든 변경이 대기 중입니다. 디스크를 확인하세요.",
  ],
  journalFailed: [
    "A write to the journal failed: the node exits, and recovers at its next start.",
    "저널 쓰기에 실패했습니다. 노드가 종료되며, 다음에 시작할 때 복구됩니다.",
  ],
  stepStuck: [
    "A step is stuck: {step} has held a thread for {time}.",
    "단계가 멈췄습니다: {step}, {time} 동안 스레드 점유",
  ],
  moreStuck: ["Other stuck steps: {count}.", "(그 밖에 멈춘 단계: {count}건)"],
  threadsLost: [
    "Threads lost to steps that do not end: {count}. The node exits at the limit of {most}.",
    "끝나지 않는 단계 때문에 잃은 스레드: {count}개. 한도인 {most}개에 이르면 노드가 종료됩니다.",
  ],
  undosFail: ["Steps whose undo keeps failing: {count}.", "되돌려야 하지만 되돌리지 못한 단계: {count}건"],
  outboxFull: [
    "Too many messages wait for {contexts}: requests that would add to them are refused.",
    "{contexts}에서 대기 중인 메시지가 너무 많아, 메시지를 더하는 요청을 거부하고 있습니다.",
  ],
  recovering: [
    "The node has just started. Requests being completed or undone: {count}.",
    "노드가 방금 시작되었습니다. 마무리하거나 되돌리는 중인 요청: {count}건",
  ],
  receiversFail: [
    "People who cannot be notified: {count}. Delivery is retried.",
    "알림을 받지 못하는 수신자: {count}명. 다시 시도하고 있습니다.",
  ],
  overBudget: [
    "{address} has exceeded its share of http.budget.{name}.",
    "{address} 주소가 http.budget.{name} 한도를 초과했습니다.",
  ],
  viewsNotCopied: [
    "Copying views to PostgreSQL failed, and is retried. The node's log has the cause.",
    "지금은 뷰를 PostgreSQL로 복사하지 못하고 있습니다. 이유는 노드의 로그에 있으며, 다시 시도하고 있습니다.",
  ],
  down: ["{name} is DOWN.", "{name} 상태가 DOWN입니다."],
  contextStopped: [
    "{name} is stopped. Its messages wait until it is started.",
    "{name} 컨텍스트가 중지되었습니다. 다시 시작할 때까지 메시지가 대기합니다.",
  ],
  beingBuilt: [
    "/{name} is being built, and cannot be read until it is complete: {percent} %.",
    "/{name} 구축 중입니다. 완료될 때까지 조회할 수 없습니다: {percent}%",
  ],
  buildFailed: [
    "/{name} is incomplete and cannot be read: it failed at {percent} %. The node's log says why.",
    "/{name} 구축이 {percent}%에서 실패하여 조회할 수 없습니다. 이유는 노드의 로그에 있습니다.",
  ],
  notHandled: ["Messages that {name} could not handle: {count}.", "{name} 컨텍스트가 처리하지 못한 메시지: {count}건"],
  circuitOpen: [
    "The circuit of {name} is open: too many calls failed, so calls are temporarily rejected.",
    "{name}의 서킷이 열렸습니다. 실패가 너무 많아 잠시 호출하지 않습니다.",
  ],
  circuitTries: [
    "The circuit of {name} is half open: a few calls show whether it works again.",
    "{name}의 서킷이 반쯤 열렸습니다. 몇 번의 호출로 정상인지 확인하고 있습니다.",
  ],
  callsHeld: ["Calls to {name} cannot be sent: {why}", "{name} 호출을 보낼 수 없습니다: {why}"],
  callsRefused: ["Calls to {name} fail: {why}", "{name} 호출이 거부되고 있습니다: {why}"],
  callsPaused: ["Calls to {name} are paused after a restore.", "복원 후 {name} 호출이 일시 중지되었습니다."],
  callsWait: [
    "Calls that wait for {name}: {count}. The oldest has waited for more than a minute.",
    "{name}에 대기 중인 호출: {count}건. 가장 오래된 호출은 1분 넘게 대기 중입니다.",
  ],
  bookBroken: ["This check fails: “{says}”", "다음이 성립하지 않습니다: “{says}”"],
});
