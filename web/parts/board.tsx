// A work board with one column per status; one tap advances a card. A narrow screen shows one column at a time. Cards do not shift while
// the user is tapping (places.ts): a card that has left a column leaves a placeholder for a moment.

import type { Signal } from "@preact/signals";
import type { ComponentChildren, RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { number } from "../core/format";
import { anyEventOf, type Loaded, useLoaded } from "../core/live";
import { request } from "../core/node";
import { type Found, readPages, type WithId, withId } from "../core/rows";
import { Act } from "./act";
import { held, inOrder, isFirm, isInOrder, mayMove, type Place, type Touch } from "./places";
import { Empty, Shown } from "./shown";
import { say } from "./texts";
import "./board.css";

interface Work extends WithId {
  readonly status: string;
}

/** Applies acknowledged moves to rows that were loaded before them. */
export function withMoved<T extends Work>(status: string, { rows, total }: Found<T>, moved: readonly T[]): Found<T> {
  const isElsewhere = (id: number) => moved.some(row => row.id === id && row.status !== status);
  const stay = rows.filter(({ id }) => !isElsewhere(id));
  const come = moved.filter(row => row.status === status && !rows.some(({ id }) => id === row.id));
  // The node sorts by time. Until the next load, a moved row is positioned by its id.
  const all = [...stay];
  for (const row of come) all.splice(all.map(({ id }) => id < row.id).lastIndexOf(true) + 1, 0, row);
  return { rows: all, total: total - (rows.length - stay.length) + come.length };
}

/** Each status is loaded by its own request, so a row that moves meanwhile may be in two responses. The row is kept in the later status. */
export const withoutDuplicates = <T extends Work>(columns: readonly Found<T>[]): Found<T>[] =>
  columns.map(({ rows, total }, at) => {
    const later = new Set(columns.slice(at + 1).flatMap(column => column.rows.map(({ id }) => id)));
    const stay = rows.filter(({ id }) => !later.has(id));
    return { rows: stay, total: total - (rows.length - stay.length) };
  });

export interface BoardRows<T extends Work> {
  readonly in: (status: string) => Found<T>;
  readonly loaded: Signal<Loaded<unknown>>;
  readonly readAgain: () => void;
  /** Returns a function that moves a row to this status. */
  readonly moveTo: (status: T["status"]) => (row: T) => Promise<void>;
  /** Returns a function that moves a row by calling this action of the row. */
  readonly moveBy: (action: string) => (row: T) => Promise<void>;
  /** Reads further rows of each status. */
  readonly readMore: () => void;
}

const none = { rows: [], total: 0 };

/** Loads the rows of each open status, oldest first. It queries by status, since open rows may be anywhere in the collection. */
export function useBoardRows<T extends Work>(
  collection: string,
  context: string,
  statuses: readonly string[],
): BoardRows<T> {
  const finder = `/${collection}/search/findByStatus`;
  const pages = useRef(1);
  const [moved, setMoved] = useState<readonly { row: T; at: number }[]>([]);
  const readOpen = async (path: string, signal: AbortSignal) => {
    const askedAt = performance.now();
    const readStatus = (status: string) =>
      readPages<T>(`${path}?status=${encodeURIComponent(status)}`, signal, pages.current);
    return { askedAt, open: withoutDuplicates(await Promise.all(statuses.map(readStatus))) };
  };
  const [loaded, readAgain] = useLoaded(finder, { after: anyEventOf(context), read: readOpen });
  const { data } = loaded.value;
  const ahead = moved.filter(({ at }) => !data || at > data.askedAt).map(({ row }) => row);
  const noteMoved = (answer: T) => {
    const row = withId(answer);
    const at = performance.now();
    setMoved(now => [...now.filter(other => other.row.id !== row.id && at - other.at < 60_000), { row, at }]);
    readAgain();
  };
  const moveTo =
    (status: string) =>
    ({ id }: T) =>
      request<T>("PATCH", `/${collection}/${id}`, { body: { status } }).then(noteMoved);
  const moveBy =
    (action: string) =>
    ({ id }: T) =>
      request<T>("POST", `/${collection}/${id}/${action}`, { body: {} }).then(noteMoved);
  const readMore = () => {
    ++pages.current;
    readAgain();
  };
  return {
    in: status => withMoved(status, data?.open[statuses.indexOf(status)] ?? none, ahead),
    loaded,
    readAgain,
    moveTo,
    moveBy,
    readMore,
  };
}

interface Step<T> {
  /** What a tap does, in one word. */
  readonly word: string;
  readonly act: (row: T) => Promise<unknown>;
}

export interface Column<T> extends Found<T> {
  readonly title: string;
  /** The text for an empty column. */
  readonly empty: string;
  /** Absent in a final column. `done` names the resulting status in one word. */
  readonly move?: (Step<T> & { readonly done: string }) | undefined;
  /** Undoes the step that brought a card here. */
  readonly back?: (Step<T> & { readonly isPossible?: (row: T) => boolean }) | undefined;
}

const TICK_MS = 200;

/** Tracks when the board was last touched, and whether a finger is still down. */
function useTouch(board: RefObject<HTMLElement | null>): RefObject<Touch> {
  const touch = useRef<Touch>({ at: Number.NEGATIVE_INFINITY, isDown: false });
  useEffect(() => {
    const end = new AbortController();
    const note = (names: readonly string[], place: EventTarget | null, isDown?: boolean) => {
      const touched = () => {
        touch.current = { at: performance.now(), isDown: isDown ?? touch.current?.isDown ?? false };
      };
      for (const name of names) place?.addEventListener(name, touched, { signal: end.signal, passive: true });
    };
    note(["pointerdown"], board.current, true);
    note(["pointermove", "touchmove", "wheel"], board.current);
    note(["pointerup", "touchend", "touchcancel", "blur"], window, false);
    return () => end.abort();
  }, [board]);
  return touch;
}

function usePlaces<T extends WithId>(
  rows: readonly T[],
  isOwn: (id: number) => boolean,
  touch: RefObject<Touch>,
): readonly Place<T>[] {
  const places = useRef<readonly Place<T>[]>([]);
  const [, go] = useState(0);
  const now = performance.now();
  const next = held(places.current ?? [], rows, now);
  const moves = touch.current !== null && !isInOrder(next, rows) && mayMove(next, isOwn, touch.current, now);
  places.current = moves ? inOrder(next, rows, now) : next;
  const waits = !isInOrder(places.current, rows) || places.current.some(place => !isFirm(place, now));
  useEffect(() => {
    if (!waits) return;
    const ticks = setInterval(() => go(n => n + 1), TICK_MS);
    return () => clearInterval(ticks);
  }, [waits]);
  return places.current;
}

interface CardProps<T> extends Pick<Column<T>, "move" | "back"> {
  readonly place: Place<T>;
  /** True if the card was last moved by the user of this page, and not from another device. */
  readonly isOwn: boolean;
  readonly setOwn: (own: boolean) => void;
  readonly children: (row: T) => ComponentChildren;
}

function Card<T extends WithId>({ place, move, back, isOwn, setOwn, children }: CardProps<T>) {
  const { row, leftAt } = place;
  const what = <span class="what">{children(row)}</span>;
  const disabled = !isFirm(place, performance.now());
  if (!move) return <div class="ended">{what}</div>;
  const go = () => {
    setOwn(true); // set before the card disappears, because keyboard use does not keep the card in place as a touch does
    return move.act(row);
  };
  return (
    <>
      {leftAt === undefined ? (
        <Act disabled={disabled} onAct={go}>
          {what}
          <span class="word">{move.word}</span>
        </Act>
      ) : (
        <div class="gone">
          {what}
          <span class="word">{isOwn ? move.done : say("gone")}</span>
        </div>
      )}
      {back && (back.isPossible?.(row) ?? true) && (
        <Act kind="quiet" disabled={disabled} onAct={() => back.act(row).then(() => setOwn(false))}>
          {back.word}
        </Act>
      )}
    </>
  );
}

interface CardsProps<T> extends Column<T> {
  readonly touch: RefObject<Touch>;
  readonly onMore: () => void;
  readonly children: (row: T) => ComponentChildren;
}

function Cards<T extends WithId>({ rows, total, empty, move, back, touch, onMore, children }: CardsProps<T>) {
  const [movedHere, setMovedHere] = useState<ReadonlySet<number>>(new Set());
  const isOwn = (id: number) => movedHere.has(id);
  const setOwn = (id: number) => (own: boolean) =>
    setMovedHere(ids => new Set([...[...ids].filter(other => other !== id), ...(own ? [id] : [])]));
  const places = usePlaces(rows, isOwn, touch);
  return (
    <>
      {places.length === 0 && <Empty>{empty}</Empty>}
      <ul>
        {places.map(place => (
          <li key={place.row.id} class="arrives">
            <Card place={place} isOwn={isOwn(place.row.id)} setOwn={setOwn(place.row.id)} move={move} back={back}>
              {children}
            </Card>
          </li>
        ))}
      </ul>
      {total > rows.length && (
        <p>
          {say("oldestOf", { count: number(rows.length), total: number(total) })}{" "}
          <button type="button" onClick={onMore}>
            {say("more")}
          </button>
        </p>
      )}
    </>
  );
}

const Count = ({ of }: { of: number }) => <span class="count">{number(of)}</span>;

interface Props<T extends Work> {
  readonly label: string;
  readonly of: Pick<BoardRows<T>, "loaded" | "readAgain" | "readMore">;
  readonly columns: readonly Column<T>[];
  readonly children: (row: T) => ComponentChildren;
}

export function Board<T extends Work>({ label, of, columns, children }: Props<T>) {
  const [shown, show] = useState(0);
  const board = useRef<HTMLDivElement>(null);
  const touch = useTouch(board);
  return (
    <div class="work" ref={board}>
      <Shown of={of.loaded} onRetry={of.readAgain}>
        {() => (
          <>
            <fieldset class="tabs">
              <legend class="unseen">{label}</legend>
              {columns.map(({ title, total }, i) => (
                <button key={title} type="button" aria-pressed={i === shown} onClick={() => show(i)}>
                  {title} <Count of={total} />
                </button>
              ))}
            </fieldset>
            <div class="columns">
              {columns.map((column, i) => (
                <section key={column.title} class={i === shown ? "shown" : ""} aria-label={column.title}>
                  <h2>
                    {column.title} <Count of={column.total} />
                  </h2>
                  <Cards {...column} touch={touch} onMore={of.readMore}>
                    {children}
                  </Cards>
                </section>
              ))}
            </div>
          </>
        )}
      </Shown>
    </div>
  );
}
