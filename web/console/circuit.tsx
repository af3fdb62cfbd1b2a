// The state of a circuit breaker.

import { texts } from "../core/texts";
import { Badge } from "../parts/values";
import type { Circuit } from "./answers";

const say = texts({
  CLOSED: ["circuit closed", "서킷 닫힘"],
  HALF_OPEN: ["circuit half open", "서킷 반열림"],
  OPEN: ["circuit open", "서킷 열림"],
});
const tones = { CLOSED: "good", HALF_OPEN: "busy", OPEN: "bad" } as const;

export const CircuitBadge = ({ state }: { state: Circuit }) => <Badge tone={tones[state]}>{say(state)}</Badge>;
