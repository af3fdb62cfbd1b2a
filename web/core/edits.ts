// Saves what somebody has changed in a form, and nothing else: others change the same row while he types.

import { Problem, read, request, versionOf } from "./node";

export type Value = string | number | boolean | null;

/** In a form, a record or a list is its JSON text. */
export const asValue = (value: unknown): Value =>
  typeof value === "object" && value !== null ? JSON.stringify(value) : ((value ?? null) as Value);

/** A field that was changed: what the form showed before, and what stands there now. */
export interface Edit {
  readonly name: string;
  readonly before: Value;
  readonly mine: Value;
}

/** A field that somebody else has changed, too. */
export interface Both extends Edit {
  readonly theirs: Value;
}

/** Two have changed the same fields. Nothing was saved: somebody has to choose. */
export class Conflict extends Error {
  constructor(readonly fields: readonly Both[]) {
    super();
  }
}

interface Saving<R> {
  readonly path: string;
  readonly method?: "PATCH" | "PUT";
  /** As it was read last. */
  readonly row: R;
  readonly edits: readonly Edit[];
  /** What to send, where it is more than the edits; `now`: the row that it is for. */
  readonly bodyOf?: (now: R) => object | undefined;
}

const TRIES = 10; // a food that sells well changes with each order

export const changesOf = (edits: readonly Edit[]) => Object.fromEntries(edits.map(({ name, mine }) => [name, mine]));

/** Saves them in the newest version of the row. Throws a Conflict where that has other values in the same fields. */
export async function save<R extends object>({ path, method = "PATCH", row, edits, bodyOf }: Saving<R>): Promise<void> {
  let now = row;
  for (let tries = 1; ; ++tries) {
    const found = edits.map(edit => ({ ...edit, theirs: asValue(now[edit.name as keyof R]) }));
    const both = found.filter(({ before, mine, theirs }) => theirs !== before && theirs !== mine);
    if (both.length > 0) throw new Conflict(both);
    try {
      await request(method, path, { body: bodyOf?.(now) ?? changesOf(edits), ifMatch: versionOf(now) });
      return;
    } catch (why) {
      if (!(why instanceof Problem) || why.kind !== "stale" || tries >= TRIES) throw why;
    }
    now = await read<R>(path);
  }
}
