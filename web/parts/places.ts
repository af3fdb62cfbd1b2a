// Keeps a live list stable while it is being tapped. A removed row leaves a placeholder, and new rows are appended. The list is sorted
// again after a short time without touches.

import type { WithId } from "../core/rows";

export interface Place<T> {
  readonly row: T;
  /** When the row was removed. Its last state keeps the size of the placeholder. */
  readonly leftAt?: number;
  /** When the row took this position. A tap just after that was aimed at the previous row. */
  readonly since: number;
}

export const QUIET_MS = 2000; // the time without touches before reordering
export const CONFIRMED_MS = 2000; // the minimum time for which a placeholder confirms the user's own step
export const AIMED_MS = 500; // reaction time, and the interval of a double tap

export interface Touch {
  readonly at: number;
  readonly isDown: boolean;
}

const idOf = <T extends WithId>({ row }: Place<T>) => row.id;

/** Updates the rows without changing their positions. */
export function held<T extends WithId>(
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

/** The rows in order, without placeholders. */
export function inOrder<T extends WithId>(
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

export const isInOrder = <T extends WithId>(places: readonly Place<T>[], rows: readonly T[]): boolean =>
  places.length === rows.length && places.every(({ row, leftAt }, i) => leftAt === undefined && row.id === rows[i]?.id);

/** Whether the list may be reordered now. `isOwn` tells whether the user of this page has moved a row. */
export function mayMove<T extends WithId>(
  places: readonly Place<T>[],
  isOwn: (id: number) => boolean,
  touch: Touch,
  now: number,
): boolean {
  if (touch.isDown || now - touch.at < QUIET_MS) return false;
  return !places.some(({ row, leftAt }) => leftAt !== undefined && now - leftAt < CONFIRMED_MS && isOwn(row.id));
}

export const isFirm = <T>({ since }: Place<T>, now: number): boolean => now - since >= AIMED_MS;
