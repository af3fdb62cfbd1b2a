import { texts } from "../core/texts";

/** The names of the console's pages. What a page itself says is in its own texts. */
export const say = texts({
  overview: ["Overview", "개요"],
  books: ["Books", "장부"],
  supervision: ["Supervision", "감독"],
  contexts: ["Contexts", "컨텍스트"],
  faults: ["Faults", "장애"],
  trace: ["Trace", "추적"],
  stuck: ["Stuck?", "막혔나요?"],
  services: ["External services", "외부 서비스"],
  events: ["Events", "이벤트"],
  groups: ["Consumer groups", "컨슈머 그룹"],
  erasures: ["Erasures", "개인정보 삭제 요청"],
  data: ["Data", "데이터"],
  cluster: ["Cluster", "클러스터"],
  settings: ["Settings", "설정"],
});
