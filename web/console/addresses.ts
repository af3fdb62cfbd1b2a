// The addresses at which the overview has one of its boxes open.

import { href, place } from "../core/router";

/** `name`: a context, an external service or an aggregate: "drink", "drink/17". */
export const boxAddress = (name: string) => href(`console?${name.includes("/") ? "aggregate" : "context"}=${name}`);

export const processAddress = (node: string) => href(`console?node=${encodeURIComponent(node)}`);

export const systemAddress = href("console?system");

export interface Opened {
  readonly kind: "system" | "context" | "aggregate" | "node";
  readonly name: string;
  readonly address: string;
}

/** The box that is open. Beside an earlier kind, `aggregate` only filters the backlog, and `node` only chooses the charts. */
export function opened(): Opened | undefined {
  const { query } = place.value;
  const kind = (["system", "context", "aggregate", "node"] as const).find(one => query.has(one));
  if (!kind) return undefined;
  const name = query.get(kind) ?? "";
  return {
    kind,
    name,
    address: kind === "system" ? systemAddress : (kind === "node" ? processAddress : boxAddress)(name),
  };
}
