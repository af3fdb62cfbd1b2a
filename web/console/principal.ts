// Who made a change, in words.

import { texts } from "../core/texts";
import type { components } from "../schema";

type Principal = components["schemas"]["recordedPrincipal"];

const kinds = {
  user: ["user", "사용자"],
  device: ["device", "기기"],
  key: ["key", "API 키"],
  guest: ["guest", "손님"],
  timer: ["timer", "타이머"],
  webhook: ["webhook", "웹훅"],
  operator: ["operator", "운영자"],
} as const;

const say = texts({ ...kinds, by: ["by {who}", "실행: {who}"] });

/** An event may have a field of its own that is called `principal`. */
export const isPrincipal = (value: unknown): value is Principal =>
  typeof value === "object" && value !== null && "kind" in value && String(value.kind) in kinds;

/** "by device 3 (Front till)". Empty if the node has not named anybody. */
export function madeBy(principal: unknown): string {
  if (!isPrincipal(principal)) return "";
  const { kind, id, name } = principal;
  return say("by", { who: [say(kind), id, name && `(${name})`].filter(Boolean).join(" ") });
}
