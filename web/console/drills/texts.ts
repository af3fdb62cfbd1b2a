import { texts } from "../../core/texts";

export const say = texts({
  drills: ["Drills", "훈련"],
  about: [
    "The experiments for which these systems were built, each by one button. A drill breaks something, lets customers order, and puts everything back, also if you leave. Its orders are canceled afterwards.",
    "이 시스템들이 만들어진 계기가 된 실험을 버튼 하나로 재현합니다. 훈련은 무언가를 고장 내고, 고객이 주문하게 한 뒤, 페이지를 떠나더라도 모든 것을 되돌립니다. 훈련 중의 주문은 나중에 취소됩니다.",
  ],
  noExample: [
    "For this system, no drill is known. Break something by hand below.",
    "이 시스템을 위한 훈련은 아직 없습니다. 아래에서 직접 고장을 내 보세요.",
  ],
  start: ["Start", "시작"],
  command: ["On temporary nodes:", "임시 노드에서 실행:"],
  stop: ["Stop", "중지"],
  busy: ["A drill runs in another tab.", "다른 탭에서 훈련이 진행 중입니다."],
  running: ["It runs.", "진행 중입니다."],
  puttingBack: ["Everything is put back …", "모든 것을 되돌리는 중 …"],
  asExpected: ["All as expected. Everything is as it was.", "모두 예상대로입니다. 모든 것이 원래대로 돌아왔습니다."],
  differs: [
    "Something was not as expected. Everything is as it was.",
    "예상과 다른 점이 있었습니다. 모든 것은 원래대로 돌아왔습니다.",
  ],
  leftover: [
    "A drill was left in the middle. Everything is put back …",
    "중간에 멈춘 훈련이 있습니다. 모든 것을 되돌리는 중 …",
  ],
  expected: ["Expected", "예상"],
  seen: ["Seen", "실제"],
  yes: ["as expected", "예상대로"],
  notYet: ["not yet", "아직"],
  no: ["not as expected", "예상과 다름"],
  ordersAll: [
    "{accepted} accepted, {refused} refused, {failed} failed",
    "접수 {accepted}, 거부 {refused}, 실패 {failed}",
  ],
  booksBalance: ["Nothing is half done: the books balance.", "어중간하게 남은 것이 없습니다. 장부가 맞습니다."],
  balanced: ["they balance", "장부가 맞음"],
  pending: ["still being settled", "아직 정리 중"],
  broken: ["they do not balance", "장부가 맞지 않음"],
  unknown: ["–", "–"],

  slowTitle: ["{partner} is too slow", "너무 느린 {partner}"],
  slowAbout: [
    "Each call to {partner} takes longer than callers wait. Customers go on ordering.",
    "{partner} 호출이 기다리는 시간보다 오래 걸립니다. 고객은 계속 주문합니다.",
  ],
  slowOpens: [
    "After enough failures the circuit opens: nobody waits for {partner} any more.",
    "실패가 충분히 쌓이면 서킷이 열리고, 아무도 {partner} 응답을 기다리지 않습니다.",
  ],
  slowQuick: ["From then on, orders are refused at once.", "그때부터 주문은 즉시 거부됩니다."],
  slowCloses: [
    "Once {partner} is well, the circuit closes by itself.",
    "{partner} 상태가 좋아지면 서킷이 저절로 닫힙니다.",
  ],
  circuit: ["circuit {state}", "서킷 {state}"],
  refused: ["{refused} refused", "{refused}건 거부"],
  quickly: ["{refused} refused, mostly within {time}", "{refused}건 거부, 대부분 {time} 이내"],

  partnerTitle: ["{partner} is down", "멈춘 {partner}"],
  partnerAbout: [
    "{partner} is stopped for a moment. An order needs it before it is answered.",
    "{partner} 컨텍스트를 잠시 중지합니다. 주문에 응답하려면 꼭 필요한 컨텍스트입니다.",
  ],
  partnerRefused: ["Orders are refused, with the reason.", "주문이 이유와 함께 거부됩니다."],
  partnerAgain: ["After the start they are accepted again.", "다시 시작하면 주문이 접수됩니다."],

  laterTitle: ["{later} is down", "멈춘 {later}"],
  laterAbout: [
    "{later} is stopped for a moment. It is told of an order only afterwards.",
    "{later} 컨텍스트를 잠시 중지합니다. 주문 소식은 나중에 전달됩니다.",
  ],
  laterAccepted: [
    "Customers do not notice: every order is accepted.",
    "고객은 알아채지 못합니다. 모든 주문이 접수됩니다.",
  ],
  laterWaits: ["The messages wait on disk.", "메시지는 디스크에서 기다립니다."],
  laterHandled: ["After the start, each is handled.", "다시 시작하면 모두 처리됩니다."],
  waiting: ["{count} wait", "{count}개 대기"],
  waited: ["{most} waited, {count} wait now", "{most}개가 기다렸고, 지금은 {count}개"],

  zombieTitle: ["The node is a zombie", "좀비가 된 노드"],
  zombieAbout: [
    "It says that it is dead, but works. An orchestrator with a liveness probe restarts it now.",
    "노드가 동작하면서도 죽었다고 알립니다. 활성 프로브가 있는 오케스트레이터라면 지금 재시작합니다.",
  ],
  zombieDown: ["Liveness is DOWN.", "활성 상태가 DOWN이 됩니다."],
  zombieUp: ["Healed, it is UP again.", "복구하면 다시 UP이 됩니다."],

  crashTitle: ["Crashes under load", "부하 중 크래시"],
  crashAbout: [
    "Every twentieth time, an actor of {partner} ends in the middle of its work.",
    "{partner} 액터가 스무 번에 한 번꼴로 작업 도중 종료됩니다.",
  ],
  crashStrikes: ["Actors end, and start again.", "액터가 종료되고 다시 시작합니다."],
  crashNone: ["No customer notices.", "고객은 알아채지 못합니다."],
  struck: ["{count} crashes", "크래시 {count}회"],

  restartTitle: ["Restart under load", "부하 중 재시작"],
  restartAbout: [
    "Customers order for a minute. Restart the node meanwhile: Ctrl-C and start it again, or kill -9 for a crash.",
    "고객이 1분 동안 주문합니다. 그동안 노드를 재시작해 보세요. Ctrl-C 후 다시 시작하거나, 크래시를 보려면 kill -9를 쓰세요.",
  ],
  restartAway: ["The node goes away, and comes back.", "노드가 사라졌다가 돌아옵니다."],
  restartAll: [
    "Each order is answered in the end. Sent again under its key, none is made twice.",
    "모든 주문이 결국 응답을 받습니다. 같은 키로 다시 보내므로 두 번 만들어지지 않습니다.",
  ],
  away: ["away", "응답 없음"],
  cameBack: ["it came back", "돌아왔음"],
  here: ["here", "동작 중"],
  repeated: [
    "{accepted} of {sent} accepted, {repeated} sent again",
    "{sent}건 중 {accepted}건 접수, {repeated}번 다시 보냄",
  ],
});

export type Text = Parameters<typeof say>[0];
