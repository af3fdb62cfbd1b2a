// Long lists, newest first. The first page is kept current, and older pages load on scroll. Also a user's own rows, and card lists.

import { type Signal, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { NodeEvent } from "../core/events";
import { type Loaded, type Options, useLoaded } from "../core/live";
import { read, withQuery } from "../core/node";
import { rowsOf, type WithId } from "../core/rows";
import { hasRole } from "../core/session";
import { Act } from "./act";
import { Empty, NoRows, Shown } from "./shown";
import { say } from "./texts";

const PAGE_SIZE = 50;

/**
 * Merges a reloaded first page. Older rows stay if there is no gap. Optimistically added rows stay until the node returns them. The node's
 * order is kept: with shards, a higher id may be older.
 */
export function withNewest<T extends WithId>(
  known: readonly T[],
  newest: readonly T[],
  ahead: ReadonlySet<number> = new Set(),
  size = PAGE_SIZE,
): readonly T[] {
  const isFresh = ({ id }: T) => newest.some(row => row.id === id);
  const joinsAt = known.map(isFresh).lastIndexOf(true);
  const isAll = newest.length < size;
  if (!isAll && joinsAt < 0) return newest;
  const waiting = known.filter(row => ahead.has(row.id) && !isFresh(row));
  const older = isAll ? [] : known.slice(joinsAt + 1).filter(({ id }) => !ahead.has(id));
  return [...waiting, ...newest, ...older];
}

export interface Rows<T> {
  readonly rows: readonly T[];
  /** The state of the newest page, which tells whether that page is loading or has failed. */
  readonly newest: Signal<Loaded<unknown>>;
  readonly isComplete: boolean;
  readonly readMore: () => Promise<void>;
  /** Updates a row optimistically. */
  readonly put: (row: T) => void;
  readonly reload: () => void;
}

/** Loads the rows of a collection or finder. Nothing is loaded while `path` is undefined. */
export function useRows<T extends WithId>(path: string | undefined, options: Options = {}): Rows<T> {
  const pages = path && withQuery(path, `sort=created,desc&size=${PAGE_SIZE}`);
  const [newest, reload] = useLoaded<unknown>(pages && `${pages}&page=0`, options); // with `page`, only the last page is short
  const known = useMemo(() => signal<readonly T[]>([]), [path]);
  const oldest = useMemo(() => signal<number | undefined>(undefined), [path]);
  const ahead = useRef<ReadonlySet<number>>(new Set());
  const { data } = newest.value;

  // Runs before paint, so that no empty list flashes.
  useLayoutEffect(() => {
    if (data === undefined) return;
    const rows = rowsOf<T>(data);
    ahead.current = new Set([...ahead.current].filter(id => !rows.some(row => row.id === id)));
    known.value = withNewest(known.peek(), rows, ahead.current);
    if (rows.length < PAGE_SIZE) oldest.value = rows.at(-1)?.id;
  }, [data, known, oldest]);

  // Rows beyond the newest page change only seldom, so they are reloaded once per heartbeat, and not after each event.
  const readOlder = async (all: string, end: AbortSignal) => {
    const older = new Set(
      known
        .peek()
        .slice(PAGE_SIZE)
        .map(({ id }) => id),
    );
    const now = new Map<number, T>();
    for (let page = 0; page * PAGE_SIZE < known.peek().length; ++page)
      for (const row of rowsOf<T>(await read(`${all}&page=${page}`, end))) now.set(row.id, row);
    known.value = known.peek().flatMap(row => (older.has(row.id) ? (now.get(row.id) ?? []) : row));
    return true;
  };
  useLoaded(known.value.length > PAGE_SIZE ? pages : undefined, { read: readOlder });

  const readMore = async () => {
    const before = known.peek();
    const page = rowsOf<T>(await read(`${pages}&page=${Math.floor(before.length / PAGE_SIZE)}`));
    const shown = new Set(known.peek().map(({ id }) => id));
    known.value = [...known.peek(), ...page.filter(({ id }) => !shown.has(id))];
    if (page.length < PAGE_SIZE) oldest.value = known.peek().at(-1)?.id;
  };
  const put = (row: T) => {
    const isNew = !known.peek().some(({ id }) => id === row.id);
    if (isNew) ahead.current = new Set([...ahead.current, row.id]);
    known.value = isNew ? [row, ...known.peek()] : known.peek().map(other => (other.id === row.id ? row : other));
  };
  const rows = known.value;
  return { rows, newest, isComplete: rows.at(-1)?.id === oldest.value, readMore, put, reload };
}

/** Uses the last entry: a busy browser reports several changes at once, oldest first. */
export const isInView = (changes: readonly Pick<IntersectionObserverEntry, "isIntersecting">[]) =>
  changes.at(-1)?.isIntersecting === true;

/** A button below the rows that loads more when it becomes visible or is pressed. */
function More({ of }: { of: Pick<Rows<unknown>, "rows" | "isComplete" | "readMore"> }) {
  const place = useRef<HTMLParagraphElement>(null);
  const { length } = of.rows;
  const latest = useRef(of);
  latest.current = of;
  useEffect(() => {
    if (!place.current) return;
    const seen = new IntersectionObserver(changes => {
      if (!isInView(changes)) return;
      seen.disconnect();
      latest.current.readMore().catch(() => undefined); // the button is still there
    });
    seen.observe(place.current);
    return () => seen.disconnect();
  }, [length, of.isComplete]);
  if (of.isComplete || length === 0) return null;
  return (
    <p ref={place}>
      <Act onAct={of.readMore}>{say("more")}</Act>
    </p>
  );
}

const READ_AGAIN_MS = 3000;

interface Follow<T> {
  /** Events that may change the rows. */
  readonly when: (event: NodeEvent) => boolean;
  /** The path of a row that is still in progress: "/orders/12". */
  readonly underWay: (row: T) => string | undefined;
}

/**
 * A user who may not read all events follows the stream of the newest row in progress. That stream omits the effects in other contexts, so
 * the rows are also polled until no row is in progress.
 */
function optionsOf<T>({ when }: Follow<T>, open: string | undefined): Omit<Options, "read"> {
  if (hasRole("manager")) return { after: { when } };
  return open ? { after: { stream: `${open}/events` }, everyMs: READ_AGAIN_MS } : {};
}

function useOpen<T>({ underWay }: Follow<T>, rows: readonly T[], setOpen: (path: string | undefined) => void): void {
  const open = rows.map(underWay).find(path => path !== undefined);
  useEffect(() => setOpen(open), [open]);
}

/** A user's own rows, kept current even without access to the full event stream. */
export function useOwnRows<T extends WithId>(path: string | undefined, follow: Follow<T>): Rows<T> {
  const [open, setOpen] = useState<string>();
  const all = useRows<T>(path, optionsOf(follow, open));
  useOpen(follow, all.rows, setOpen);
  return all;
}

/** Like useOwnRows(), for a single row such as "/wallets/12". */
export function useOwnRow<T>(
  path: string,
  follow: Follow<T>,
  options: Pick<Options<T>, "read"> = {},
): [Signal<Loaded<T>>, () => void] {
  const [open, setOpen] = useState<string>();
  const [loaded, readAgain] = useLoaded<T>(path, { ...optionsOf(follow, open), ...options });
  const { data } = loaded.value;
  useOpen(follow, data === undefined ? [] : [data], setOpen);
  return [loaded, readAgain];
}

interface ListProps<T> {
  readonly of: Rows<T>;
  /** Shown where there are no rows. */
  readonly empty: ComponentChildren;
  readonly children: ComponentChildren;
}

/** Renders `children` once there are rows, with a button to load more. */
export function List<T>({ of, empty, children }: ListProps<T>) {
  const list = (
    <>
      {children}
      <More of={of} />
    </>
  );
  return (
    <Shown of={of.newest} onRetry={of.reload}>
      {() => (of.rows.length === 0 ? <NoRows of={of.newest.value}>{empty}</NoRows> : list)}
    </Shown>
  );
}

interface CardsProps<T> {
  readonly of: Rows<T>;
  /** The text for an empty list. */
  readonly empty: string;
  /** A link to the page on which the user can create the first row. It is shown while the list is empty. */
  readonly next?: ComponentChildren;
  readonly children: (row: T) => ComponentChildren;
}

export function Cards<T extends WithId>({ of, empty, next, children }: CardsProps<T>) {
  return (
    <List of={of} empty={<Empty>{next ? [empty, " ", next] : empty}</Empty>}>
      <ul class="cards">
        {of.rows.map(row => (
          <li key={row.id} class="card arrives">
            {children(row)}
          </li>
        ))}
      </ul>
    </List>
  );
}
