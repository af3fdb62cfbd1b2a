import { texts } from "crema-web/core/texts";

export const say = texts({
  devices: ["Devices", "기기"],
  about: [
    "Each phone, tablet or screen signs in once, by a link. It stays signed in until you revoke it, or it goes unused for a long time.",
    "휴대폰, 태블릿, 화면마다 링크로 한 번만 로그인합니다. 해제하거나 오랫동안 사용하지 않으면 로그아웃됩니다.",
  ],
  off: [
    "Devices are off. Start the server with --set security.devices=true.",
    "기기 로그인이 꺼져 있습니다. 서버를 --set security.devices=true 옵션으로 시작하세요.",
  ],
  add: ["Add a device", "기기 추가"],
  name: ["Name", "이름"],
  nameHint: ["For example: Tablet at the entrance", "예: 입구 태블릿"],
  role: ["Role", "역할"],
  manager: ["Manager", "관리자"],
  roleHint: [
    "A manager can do everything, also add and revoke devices.",
    "관리자는 기기 추가와 해제를 포함해 모든 일을 할 수 있습니다.",
  ],
  makeLink: ["Make a link", "링크 만들기"],
  linkFor: ["Link for {name}", "{name} 로그인 링크"],
  scan: [
    "Scan the code with that device, or open the link there. It works once, until {time}. It is shown only now.",
    "해당 기기로 코드를 스캔하거나 링크를 여세요. {time}까지 한 번만 쓸 수 있으며, 지금만 표시됩니다.",
  ],
  onlyHere: [
    "This address works only on this computer. Other devices need the server's https:// address in its place.",
    "이 주소는 이 컴퓨터에서만 열립니다. 다른 기기에서는 서버의 https:// 주소로 바꿔야 합니다.",
  ],
  yourDevices: ["Your devices", "등록된 기기"],
  thisDevice: ["This device", "이 기기"],
  waits: ["Link not used yet", "링크 사용 전"],
  lastSeen: ["Last used around {day}", "{day}경 마지막 사용"],
  since: ["Signed in on {day}", "{day} 로그인"],
  revoke: ["Revoke", "해제"],
  revokeIt: ["Revoke {name}?", "{name} 기기를 해제할까요?"],
  needsNewLink: ["You will need a new link to get back in.", "다시 로그인하려면 새 링크가 필요합니다."],
  revokesIssued: [
    "Links and other devices that it has added are revoked too.",
    "이 기기가 추가한 링크와 다른 기기도 함께 해제됩니다.",
  ],
  addSecond: [
    "Add a second device for a manager, so that you can still get in if this one is lost.",
    "이 기기를 잃어버려도 로그인할 수 있도록 관리자 기기를 하나 더 추가하세요.",
  ],
  join: ["Sign in on this device", "이 기기에서 로그인"],
  joinTitle: ["Welcome", "환영합니다"],
  joinWhy: [
    "This link works once. Use it in the browser that you will work with, not in a private window or inside a chat app.",
    "이 링크는 한 번만 쓸 수 있습니다. 시크릿 창이나 채팅 앱이 아닌, 앞으로 사용할 브라우저에서 여세요.",
  ],
  unusable: [
    "This link is incomplete, used, expired or revoked. Ask a manager for a new one.",
    "잘못되었거나 이미 사용, 만료 또는 해제된 링크입니다. 관리자에게 새 링크를 요청하세요.",
  ],
  needsHttps: [
    "A browser cannot stay signed in at this address. Open the link with https://, or on the server itself.",
    "이 주소에서는 로그인을 유지할 수 없습니다. https:// 주소로 열거나 서버 컴퓨터에서 여세요.",
  ],
  already: [
    "This browser is already signed in as {name}. Open the link on the new device, or sign out here first.",
    "이 브라우저는 이미 {name} 기기로 로그인되어 있습니다. 새 기기에서 링크를 열거나 먼저 로그아웃하세요.",
  ],
  goOn: ["Continue", "계속"],
  signOut: ["Sign out", "로그아웃"],
  notSignedIn: ["This device is not signed in", "로그인되지 않은 기기입니다"],
  askForLink: [
    "Ask a manager to open Devices and make a link. Then scan its QR code with this device.",
    "관리자에게 기기 페이지에서 링크를 만들어 달라고 하세요. 그 QR 코드를 이 기기로 스캔하면 됩니다.",
  ],
  isOwner: ["Are you the owner?", "사장님이신가요?"],
  firstLink: [
    "The server prints your first link when it starts. If you have lost every device, start it once with this option:",
    "첫 링크는 서버가 시작할 때 출력됩니다. 기기를 모두 잃어버렸다면 다음 옵션으로 서버를 한 번 시작하세요.",
  ],
});
