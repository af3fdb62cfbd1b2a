// A list that people press on while it changes. What stands under a finger stays there: a row that is gone leaves its place to a shadow, new
// rows come last, and the list is put in order once nobody has touched it for a moment.

import type { Numbered } from "../core/rows";

export interface Place<T> {
  readonly row: T;
  /** When it went; it stands there as it was. */
  readonly leftAt?: number;
  /** What stands there came only then: a finger that is on its way means what was there before. */
  readonly since: number;
}

export const QUIET_MS = 2000; // nobody has touched the list for so long
export const OFFERED_MS = 6000; // a step can be taken back for at least so long
export const AIMED_MS = 500; // between the eye and the finger, and between the two taps of a double one

export interface Touch {
  readonly at: number;
  readonly isDown: boolean;
}

const idOf = <T extends Numbered>({ row }: Place<T>) => row.id;

/** The rows as they are now, in the places that they have. */
export function held<T extends Numbered>(
  before: readonly Place<T>[],
  rows: readonly T[],
  now: number,
): readonly Place<T>[] {
  const present = new Map(rows.map(row => [row.id, row]));
  const known = new Set(before.map(idOf));
  const stay = before.map((place): Place<T> => {
    const row = present.get(place.row.id);
    if (row) return { row, since: place.leftAt === undefined ? place.since : now };
    return place.leftAt === undefined ? { ...place, leftAt: now, since: now } : place;
  });
  return [...stay, ...rows.filter(row => !known.has(row.id)).map(row => ({ row, since: Number.NEGATIVE_INFINITY }))];
}

/** The rows in their order, and nothing else. */
export function inOrder<T extends Numbered>(
  before: readonly Place<T>[],
  rows: readonly T[],
  now: number,
): readonly Place<T>[] {
  const was = before.map(idOf);
  return rows.map((row, i) => {
    const place = before[i];
    if (place?.row.id === row.id) return { row, since: place.since };
    return { row, since: was.includes(row.id) ? now : Number.NEGATIVE_INFINITY };
  });
}

export const isInOrder = <T extends Numbered>(places: readonly Place<T>[], rows: readonly T[]): boolean =>
  places.length === rows.length && places.every(({ row, leftAt }, i) => leftAt === undefined && row.id === rows[i]?.id);

/** `offered`: the rows whose last step can be taken back here. */
export function mayMove<T extends Numbered>(
  places: readonly Place<T>[],
  offered: (id: number) => boolean,
  touch: Touch,
  now: number,
): boolean {
  if (touch.isDown || now - touch.at < QUIET_MS) return false;
  return !places.some(({ row, leftAt }) => leftAt !== undefined && now - leftAt < OFFERED_MS && offered(row.id));
}

export const isFirm = <T>({ since }: Place<T>, now: number): boolean => now - since >= AIMED_MS;
