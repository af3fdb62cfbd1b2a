// Saves only the edited fields of a form, because other users may change the same row concurrently.

import { Problem, read, request, versionOf } from "./node";

export type Value = string | number | boolean | null;

/** Converts a field of a row to a form value. A form holds a record or a list as JSON text. */
export const asValue = (value: unknown): Value =>
  typeof value === "object" && value !== null ? JSON.stringify(value) : ((value ?? null) as Value);

/** A form cannot tell an empty text from no value. */
export const nullIfEmpty = (value: Value): Value => (value === "" ? null : value);

/** An edited field, with its old and new value. */
export interface Edit {
  readonly name: string;
  readonly before: Value;
  readonly mine: Value;
}

/** A field that another user has also changed. */
export interface Both extends Edit {
  readonly theirs: Value;
}

/** Two users changed the same fields. Nothing was saved, and the user must choose. */
export class Conflict extends Error {
  constructor(readonly fields: readonly Both[]) {
    super();
  }
}

interface Saving<R> {
  readonly path: string;
  readonly method?: "PATCH" | "PUT";
  /** The row as it was last read from the node. */
  readonly row: R;
  readonly edits: readonly Edit[];
  /** Builds the body if it needs more than the edits. `now` is the current row. */
  readonly bodyOf?: (now: R) => object | undefined;
}

const TRIES = 10; // a busy row changes often: for example, the stock of a popular food changes with each order

export const changesOf = (edits: readonly Edit[]) => Object.fromEntries(edits.map(({ name, mine }) => [name, mine]));

/** Applies the edits to the row's latest version. Throws a Conflict if the same fields have changed there. */
export async function save<R extends object>({ path, method = "PATCH", row, edits, bodyOf }: Saving<R>): Promise<void> {
  let now = row;
  for (let tries = 1; ; ++tries) {
    const found = edits.map(edit => ({ ...edit, theirs: nullIfEmpty(asValue(now[edit.name as keyof R])) }));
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
