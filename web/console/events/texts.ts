import { texts } from "../../core/texts";

export const say = texts({
  filters: ["Show only", "필터"],
  context: ["Context", "컨텍스트"],
  type: ["Event", "이벤트"],
  id: ["Id", "ID"],
  all: ["all", "전체"],
  pause: ["Pause", "일시 정지"],
  goOn: ["Resume", "계속"],
  goOnNew: ["Resume ({count} new)", "계속 (새 이벤트 {count}개)"],
  live: ["Live", "실시간"],
  paused: ["Paused", "일시 정지됨"],
  rate: ["{count} per second", "초당 {count}개"],
  sample: [
    "Too many events to show: this is a sample of the newest.",
    "모두 보여 주기에는 너무 많아, 순간마다 가장 새로운 이벤트만 표본으로 보여 줍니다.",
  ],
  missing: [
    "Unavailable: {names}. The missing events will follow.",
    "사용할 수 없는 부분: {names}. 빠진 이벤트는 나중에 표시됩니다.",
  ],
  empty: [
    "No events yet. New events appear here automatically.",
    "아직 아무 일도 없었습니다. 이벤트가 생기면 자동으로 나타납니다.",
  ],
  emptyFiltered: [
    "No recent events match. New matches appear here.",
    "최근에 해당하는 이벤트가 없습니다. 생기면 여기에 나타납니다.",
  ],
  onlyRecent: ["This list has only recent events.", "이 목록에는 최근 이벤트만 표시됩니다."],
  older: ["Older events", "이전 이벤트"],
  noOlder: ["There are no older events.", "더 오래된 이벤트가 없습니다."],
  toLive: ["Live events", "실시간 이벤트"],
  time: ["Time", "시각"],
  aggregate: ["Of", "대상"],
  facts: ["Payload", "내용"],
  trace: ["Causes and effects", "원인과 결과 추적"],
  row: ["Open {name}", "{name} 열기"],
  link: ["Link to this event", "이 이벤트의 링크"],
  noEvent: ["There is no event at offset {place}.", "위치 {place}에는 이벤트가 없습니다."],
  back: ["All events", "모든 이벤트"],
  rejected: [
    "You may not follow all events. Choose a context that you may read.",
    "모든 이벤트를 볼 권한이 없습니다. 볼 수 있는 컨텍스트를 선택해 주세요.",
  ],
});
