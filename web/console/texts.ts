import { texts } from "../core/texts";

/** The names of the console's pages. What a page itself says is in its own texts. */
export const say = texts({
  overview: ["Overview", "개요"],
  invariants: ["Invariants", "불변 조건"],
  faults: ["Faults", "장애"],
  trace: ["Trace", "추적"],
  events: ["Events", "이벤트"],
  data: ["Data", "데이터"],
  settings: ["Settings", "설정"],
});
