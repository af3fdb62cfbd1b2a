import { texts } from "../core/texts";

/** The names of the console's pages. What a page itself says is in its own texts. */
export const say = texts(
  {
    overview: "Overview",
    books: "Books",
    supervision: "Supervision",
    contexts: "Contexts",
    faults: "Faults and drills",
    trace: "Trace",
    stuck: "Stuck?",
    events: "Events",
    groups: "Consumer groups",
    data: "Data",
    cluster: "Cluster",
    settings: "Settings",
  },
  {
    overview: "개요",
    books: "장부",
    supervision: "감독",
    contexts: "컨텍스트",
    faults: "장애와 훈련",
    trace: "추적",
    stuck: "막혔나요?",
    events: "이벤트",
    groups: "컨슈머 그룹",
    data: "데이터",
    cluster: "클러스터",
    settings: "설정",
  },
);
