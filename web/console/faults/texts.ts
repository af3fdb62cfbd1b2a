import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "Inject a fault, watch how the node reacts, and clear the fault. A restart clears all faults.",
    "노드를 일부러 고장 내고, 어떻게 반응하는지 지켜본 뒤 복구해 보세요. 재시작하면 모든 장애가 사라집니다.",
  ],
  off: ["Faults are not enabled on this node.", "이 노드에서는 장애 주입이 꺼져 있습니다."],
  offHow: [
    "Faults can break the node, so they are off by default. Start the node like this:",
    "노드를 망가뜨릴 수 있어 직접 켜야 합니다. 다음과 같이 노드를 시작하세요.",
  ],
  offThen: ["Then load this page again.", "그런 다음 이 페이지를 새로 고치세요."],
  active: ["Injected faults", "주입된 장애"],
  none: ["No faults are injected.", "없습니다. 노드가 정상입니다."],
  what: ["Kind", "종류"],
  target: ["Target", "대상"],
  targetHint: ["A context, or one of its aggregates: {example}.", "컨텍스트 또는 그 애그리거트 하나: {example}"],
  details: ["Parameters", "방식"],
  fired: ["Fired", "발생 횟수"],
  state: ["State", "상태"],
  on: ["on", "진행 중"],
  over: ["ended", "끝남"],
  heal: ["Clear", "복구"],
  healed: ["Cleared.", "복구했습니다."],
  healAll: ["Clear all", "모두 복구"],
  add: ["Break something", "고장 내기"],
  shard: ["Shard", "샤드"],
  shardHint: ["Leave it empty to affect all shards.", "비워 두면 모든 샤드에 적용됩니다."],
  inShard: ["in shard {shard}", "샤드 {shard}에서"],
  send: ["Start this fault", "장애 시작"],
  started: ["The fault is active.", "장애가 시작되었습니다."],
  sure: ["This terminates the node. I will restart it myself.", "노드가 종료됩니다. 제가 직접 다시 시작하겠습니다."],
  delay: ["Delay (ms)", "지연 (ms)"],
  delayMin: ["Minimum delay (ms)", "최소 지연 (ms)"],
  delayMax: ["Maximum delay (ms)", "최대 지연 (ms)"],
  by: ["Clock offset (ms)", "시계가 어긋나는 정도 (ms)"],
  byHint: ["3,600,000 is an hour. A negative number sets it back.", "3,600,000은 한 시간입니다. 음수면 뒤로 돌립니다."],
  rate: ["Probability (0 to 1)", "빈도 (0~1)"],
  rateHint: [
    "With 0.1, the fault fires one time in ten. If empty, it fires every time.",
    "0.1이면 열 번에 한 번. 비워 두면 매번 발생합니다.",
  ],
  count: ["Maximum count", "최대 횟수"],
  countHint: ["Leave it empty for no limit.", "비워 두면 제한이 없습니다."],
  lasts: ["Duration (ms)", "지속 시간 (ms)"],
  lastsHint: ["If empty, the fault lasts until you clear it.", "비워 두면 복구할 때까지 계속됩니다."],
  note: ["Note for others", "다른 사람을 위한 메모"],
  rateOf: ["{percent} % of the time", "{percent}%의 경우에"],
  countOf: ["at most {count} times", "최대 {count}번"],
  lastsOf: ["for {time}", "{time} 동안"],
  delayOf: ["{from} to {to}", "{from}~{to}"],
  byOf: ["by {time}", "{time}만큼"],
  handler: ["Handlers of aggregates", "애그리거트 핸들러"],
  link: ["Routes between contexts", "컨텍스트 간 연결"],
  service: ["External services", "외부 서비스"],
  actor: ["Supervised actors", "감독받는 액터"],
  journal: ["The journal", "저널"],
  node: ["The node", "노드"],
  nodes: ["Between nodes", "노드 사이"],
  member: ["One node of the cluster", "클러스터의 노드 하나"],
  "handler.slow": [
    "The handler takes longer, but holds no thread. Time-outs, limits and the circuit breaker react.",
    "스레드를 점유하지 않은 채 처리가 느려집니다. 타임아웃, 한도, 서킷 브레이커가 반응합니다.",
  ],
  "handler.throw": [
    "The handler throws. The actor restarts; a message that fails too often becomes a dead letter.",
    "예외가 발생합니다. 액터는 재시작하고, 너무 자주 실패한 메시지는 데드 레터가 됩니다.",
  ],
  "handler.crash": [
    "The actor ends in the middle of a message. It restarts, and gets the message again.",
    "메시지를 처리하다가 액터가 종료됩니다. 재시작한 뒤 메시지를 다시 받습니다.",
  ],
  "handler.block": [
    "The handler sleeps, and holds its thread meanwhile. Other contexts keep serving.",
    "핸들러가 스레드를 점유한 채 잠듭니다. 다른 컨텍스트는 계속 동작합니다.",
  ],
  "handler.hang": [
    "The handler holds its thread while the fault lasts. Its step is reported as stuck, and then abandoned.",
    "장애가 지속되는 동안 핸들러가 스레드를 점유합니다. 멈춘 단계로 보고된 뒤 포기됩니다.",
  ],
  "handler.loop": [
    "The handler runs in an endless loop while the fault lasts. Its step is stuck, as with “hang”, and also keeps a core busy.",
    "장애가 지속되는 동안 핸들러가 무한 루프를 돕니다. hang처럼 멈추고, 코어 하나도 차지합니다.",
  ],
  "handler.segfault": [
    "The handler dereferences null, and the process dies. After a restart, the message is a dead letter with its crash report.",
    "핸들러가 널 포인터를 역참조해 프로세스가 종료됩니다. 다시 시작하면 메시지는 크래시 보고서와 함께 데드 레터가 됩니다.",
  ],
  "handler.full": [
    "The actor rejects requests, as if its mailbox were full. Durable messages still arrive.",
    "메일박스가 가득 찬 것처럼 요청을 거부합니다. 저장된 메시지는 계속 도착합니다.",
  ],
  "link.drop": [
    "Messages are lost. They are sent again until they arrive.",
    "메시지가 사라집니다. 도착할 때까지 다시 보냅니다.",
  ],
  "link.delay": [
    "Messages arrive later. Callers that wait too long time out.",
    "메시지가 늦게 도착합니다. 너무 오래 기다리면 타임아웃됩니다.",
  ],
  "link.repeat": ["Messages arrive twice. They take effect once.", "메시지가 두 번 도착합니다. 효과는 한 번뿐입니다."],
  "link.reorder": ["A message is overtaken by the next one.", "다음 메시지가 앞 메시지를 추월합니다."],
  "service.drop": [
    "Requests or responses are lost. The attempt times out, and is repeated with the same key.",
    "요청 또는 응답이 사라집니다. 타임아웃된 뒤 같은 키로 다시 시도합니다.",
  ],
  "service.delay": [
    "Requests or responses arrive later. The time-out and the circuit breaker react.",
    "요청 또는 응답이 늦게 도착합니다. 타임아웃과 서킷 브레이커가 반응합니다.",
  ],
  "service.repeat": [
    "Requests arrive twice. The service recognises the duplicate by its idempotency key.",
    "요청이 두 번 도착합니다. 서비스가 키로 중복을 알아봅니다.",
  ],
  "actor.crash": [
    "The actor is killed. Its supervisor restarts it with an increasing backoff.",
    "액터가 강제 종료됩니다. 감독자가 점점 긴 간격을 두고 다시 시작합니다.",
  ],
  "actor.stall": [
    "A projector stops. Its views fall behind, and catch up afterwards.",
    "프로젝터가 멈춥니다. 뷰도 멈췄다가 나중에 따라잡습니다.",
  ],
  "journal.slow": [
    "Each commit takes longer. Batches grow, and responses come later.",
    "커밋이 느려집니다. 묶음이 커지고 응답이 늦어집니다.",
  ],
  "journal.full": [
    "The disk is full at the next commit. The node exits without acknowledging the commit.",
    "다음 커밋에서 디스크가 가득 찹니다. 노드는 거짓 응답을 하기 전에 종료됩니다.",
  ],
  "journal.fail": [
    "The next commit fails. The node exits, and the next start recovers.",
    "다음 커밋이 실패합니다. 노드가 종료되고, 다시 시작하면 복구됩니다.",
  ],
  "journal.torn": [
    "The node is killed in the middle of a commit. After a restart, the commit is either complete or absent.",
    "커밋 도중 노드가 강제 종료됩니다. 다시 시작하면 커밋은 온전하거나 아예 없습니다.",
  ],
  "node.zombie": [
    "The node fails its liveness check while everything works. See what your orchestrator does.",
    "모든 것이 동작하는데도 노드가 죽었다고 알립니다. 오케스트레이터의 반응을 확인해 보세요.",
  ],
  "node.jump": [
    "The wall clock is wrong. Timers may fire early.",
    "시계가 틀어집니다. 일찍 만기가 된 타이머가 실행됩니다.",
  ],
  "node.kill": [
    "The process is killed at once. Every acknowledged change survives the restart.",
    "프로세스가 즉시 강제 종료됩니다. 다시 시작하면 응답했던 모든 것이 남아 있습니다.",
  ],
  "nodes.cut": [
    "Messages from one node to the other are blocked. The opposite direction works.",
    "한 노드에서 다른 노드로 아무것도 가지 않습니다. 반대 방향은 동작합니다.",
  ],
  "nodes.drop": [
    "Messages between two nodes are lost, and sent again.",
    "두 노드 사이의 메시지가 사라지고, 다시 보내집니다.",
  ],
  "nodes.delay": ["Messages between two nodes take longer.", "두 노드 사이의 메시지가 느려집니다."],
  "nodes.step-down": ["The leader transfers leadership once.", "리더가 한 번 자리를 넘깁니다."],
  "member.pause": [
    "A node freezes, like a virtual machine during migration.",
    "옮겨지는 가상 머신처럼 노드가 잠시 멈춥니다.",
  ],
  "member.slow-disk": [
    "A node's disk is slow. Other nodes take over the leadership of its shards.",
    "노드의 디스크가 느려집니다. 다른 노드가 넘겨받습니다.",
  ],
  "member.hung-disk": [
    "A node's disk stops responding. Other nodes take over the leadership of its shards.",
    "노드의 디스크가 응답하지 않습니다. 다른 노드가 넘겨받습니다.",
  ],
  "member.wrong-clock": [
    "A node's clock differs from the clocks of the other nodes, so the node transfers its leaderships.",
    "노드의 시계가 다른 노드와 달라져 리더에서 물러납니다.",
  ],
  "member.damage": [
    "A node's replicas count as damaged. Rebuilding them needs at least three replicas.",
    "노드의 복제본을 손상된 것으로 간주합니다. 다시 만들려면 복제본이 세 개 이상 필요합니다.",
  ],
  "member.expired-certificate": [
    "A node reports an expired certificate, and keeps working.",
    "노드가 인증서 만료를 알리고, 계속 동작합니다.",
  ],
  "member.duplicate": [
    "A second process connects under a node's name, and is rejected.",
    "두 번째 프로세스가 같은 노드 이름으로 접속하고, 거부됩니다.",
  ],
});
