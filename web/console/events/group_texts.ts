import { texts } from "../../core/texts";

export const say = texts({
  title: ["Consumer groups", "컨슈머 그룹"],
  none: ["No group reads this system yet.", "아직 이 시스템을 읽는 그룹이 없습니다."],
  upToDate: ["Up to date", "최신"],
  behind: ["{count} behind", "{count}건 밀림"],
  noMembers: ["No members now", "현재 멤버 없음"],
  rebalancing: ["Rebalancing", "리밸런싱 중"],
  member: ["Member", "멤버"],
  connection: ["Connection", "연결"],
  topic: ["Topic", "토픽"],
  partition: ["Partition", "파티션"],
  partitions: ["Partitions", "파티션 수"],
  partitionsOf: ["Partitions of {topics}", "{topics}의 파티션"],
  committed: ["Committed", "커밋된 오프셋"],
  end: ["End", "끝 오프셋"],
  lag: ["Lag", "랙"],
  delete: ["Delete", "삭제"],
  deleteSure: ["Delete its committed offsets?", "어디까지 읽었는지 지울까요?"],
  deleted: ["The group is deleted.", "그룹을 삭제했습니다."],
  howToRead: ["Read as a group", "그룹으로 읽기"],
  byHttp: [
    "The members of a group divide the events among themselves, and the node stores their offsets. To read over HTTP:",
    "그룹의 멤버는 이벤트를 나누어 읽고, 읽은 위치는 노드가 보관합니다. HTTP로 읽기:",
  ],
});
