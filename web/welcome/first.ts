// The sample order creates real rows, so it is offered only while the system is not in use.

import { read } from "../core/node";
import { type AnyRow, rowsOf } from "../core/rows";
import { session } from "../core/session";
import type { FirstOrder } from "../pages";

/** The node asks for tokens, or has something of its own to sell. */
export async function isInUse({ setUp, isSample }: FirstOrder, end?: AbortSignal): Promise<boolean> {
  if (session.peek()?.asks) return true;
  const answers = await Promise.all(setUp.map(collection => read(`/${collection}`, end)));
  return answers.flatMap(answer => rowsOf<AnyRow>(answer)).some(row => !isSample?.(row));
}
