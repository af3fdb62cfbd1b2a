import { texts } from "../core/texts";

export const say = texts({
  welcome: ["Welcome", "시작하기"],
  title: ["Break it. No order gets lost.", "망가뜨려 보세요. 주문은 사라지지 않습니다."],
  lead: [
    "Each order and each payment here is an actor: a small program with its own state. Every change is on disk before you get a response. See for yourself.",
    "여기서는 주문과 결제 하나하나가 스스로 기억하는 작은 프로그램, 즉 액터입니다. 액터의 결정은 여러분에게 알려지기 전에 이미 디스크에 저장됩니다. 직접 확인해 보세요.",
  ],
  inUse: [
    "This system is set up for real orders, so this page places no sample order.",
    "이 시스템은 실제 주문을 받도록 설정되어 있어, 이 페이지에서는 예시 주문을 하지 않습니다.",
  ],

  made: ["Done. It has the id {id}.", "완료되었습니다. 번호는 {id}번입니다."],
  happened: ["Behind the scenes", "그 뒤에서 일어난 일"],
  happenedSoon: [
    "The messages between the actors, and when each step reached the disk, will appear here.",
    "누가 누구에게 알렸고 언제 디스크에 저장되었는지 여기에 나타납니다.",
  ],
  slowly: ["In slow motion. It actually took {time}.", "느린 화면입니다. 실제로는 {time} 걸렸습니다."],
  request: ["you ask", "내 요청"],
  ask: ["is asked", "요청받음"],
  message: ["is told", "전달받음"],
  notification: ["tells you", "나에게 알림"],
  timer: ["is reminded", "예약 알림"],
  replay: ["is told again", "다시 전달받음"],
  call: ["is called", "호출받음"],
  result: ["gets the result", "결과를 받음"],
  webhook: ["gets a webhook", "웹훅을 받음"],
  restarted: ["crashed; its supervisor restarted it", "죽었지만 슈퍼바이저가 다시 시작함"],
  onDisk: ["on disk", "저장됨"],
  delivered: ["message sent", "메시지 발송"],
  waits: ["waits on disk", "디스크에서 대기 중"],
  dead: ["could not be handled", "처리하지 못함"],
  moreAboutIt: ["Every detail", "자세히 보기"],

  breakIt: ["Now break something", "이제 망가뜨려 보세요"],
  crashWhy: ["Place an order whose “{name}” actor crashes.", "{name} 액터가 도중에 죽는 주문을 넣어 보세요."],
  crash: ["Crash “{name}”", "{name} 죽이기"],
  stopWhy: ["Stop “{name}”, and order again.", "{name} 컨텍스트를 멈추고 다시 주문해 보세요."],
  stop: ["Stop “{name}”", "{name} 멈추기"],
  stopped: [
    "“{name}” is stopped. Order again: you get your answer as before, and “{name}” will receive its messages later.",
    "{name} 컨텍스트가 멈췄습니다. 다시 주문해 보세요. 주문은 바로 접수되고, {name}에는 나중에 전달됩니다.",
  ],
  orderAgain: ["Order again", "다시 주문하기"],
  start: ["Start “{name}” again", "{name} 다시 시작하기"],
  nothingLost: [
    "“{name}” is back, and has received all its messages. Nothing was lost.",
    "{name} 컨텍스트가 돌아와 밀린 일을 모두 전달받았습니다. 사라진 것은 없습니다.",
  ],
  kill: ["Or kill the whole process", "프로세스 전체를 강제 종료하기"],
  killWhy: [
    "Kill the whole process, on the machine where it runs:",
    "노드가 실행 중인 컴퓨터에서 프로세스 전체를 강제로 종료해 보세요.",
  ],
  killThen: [
    "Then start it again, as you did before. This page waits for it.",
    "그런 다음 처음과 같은 방법으로 다시 시작하세요. 이 페이지는 기다리고 있습니다.",
  ],
  back: [
    "The node was gone, and is back. Your order is still here.",
    "노드가 사라졌다가 돌아왔습니다. 주문은 그대로 있습니다.",
  ],

  systems: ["Systems on this node", "이 노드의 시스템"],
  lookAround: ["Look around", "둘러보기"],
  noFirst: [
    "This system has no pages of its own yet. Its data, events and traces are in the console.",
    "이 시스템에는 아직 전용 페이지가 없습니다. 데이터, 이벤트, 추적은 콘솔에서 볼 수 있습니다.",
  ],

  signIn: ["Who are you?", "누구신가요?"],
  signInWhy: ["Sign in to see your own data.", "이 노드는 각자에게 자신의 정보만 보여 줍니다."],
  expired: ["Your sign-in has expired", "로그인이 만료되었습니다"],
  expiredWhy: [
    "This page gets no new data. Sign in again to continue.",
    "이 페이지는 새 데이터를 받지 못합니다. 계속하려면 다시 로그인하세요.",
  ],
  signInRejected: [
    "You are not signed in: the sign-in took longer than ten minutes, or access was denied. Try again.",
    "로그인하지 못했습니다. 10분이 넘게 걸렸거나 들어올 권한이 없습니다. 다시 시도하세요.",
  ],
  signInAt: ["Sign in", "로그인"],
  orToken: ["Or with a token", "또는 토큰으로 로그인"],
  token: ["Token", "토큰"],
  tokenHint: ["A long text that begins with “ey”.", "“ey”로 시작하는 긴 문자열입니다."],
  signInWithToken: ["Sign in with this token", "토큰으로 로그인"],
  noToken: ["No token? Create a development token", "토큰이 없나요? 시험용 토큰 만들기"],
  noTokenHow: [
    "On the machine where the node runs, in the directory with its keys:",
    "노드가 실행 중인 컴퓨터의 키가 있는 폴더에서 실행하세요.",
  ],
  tokenRejected: ["This token was rejected: {why}", "이 토큰은 사용할 수 없습니다: {why}"],
});
