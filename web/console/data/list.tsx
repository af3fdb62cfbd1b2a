// A virtualized list: only the visible rows are loaded and rendered.

import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Collection, FieldType } from "../../core/declaration";
import { exactTime, number, parseTime } from "../../core/format";
import { useLoaded } from "../../core/live";
import { asProblem, type Problem, read, withQuery } from "../../core/node";
import { href, setQuery } from "../../core/router";
import { type AnyRow, type Paged, positionOf, rowsOf } from "../../core/rows";
import { Failure, Loading } from "../../parts/shown";
import { Value } from "./fields";
import { say } from "./texts";

/** `position`: "cursor=…" or "page=3". */
type ReadPage = (position: string, size: number, signal: AbortSignal) => Promise<unknown>;

/** Where a page is read from, and in which direction. */
interface Start {
  readonly position: string;
  readonly link: "next" | "prev";
}

interface RowPage extends Start {
  readonly rows: readonly AnyRow[];
  readonly next: string | undefined;
  readonly prev: string | undefined;
  readonly counted: number | undefined;
  readonly goesOn: boolean;
}

export const PAGE = 100;
const PAGES_KEPT = 12;

/**
 * A cache of the pages near the viewport. A page is loaded when it scrolls into view, and evicted when far away. It is requested by its
 * neighbour's cursor, or by number after a jump.
 */
export class RowPages {
  /** Undefined: not known yet. */
  readonly total = signal<number | undefined>(undefined);
  /** If false, `total` counts only the rows read so far. */
  isCounted = true;
  readonly problem = signal<Problem | undefined>(undefined);
  /** Incremented for each loaded page. */
  readonly turn = signal(0);
  private readonly pages = new Map<number, RowPage>();
  private readonly reading = new Map<number, AbortController>();
  private readonly outdated = new Set<number>(); // changed while they were read
  private wanted: readonly number[] = [];

  constructor(private readonly read: ReadPage) {}

  at(index: number): AnyRow | undefined {
    return this.pages.get(Math.floor(index / PAGE))?.rows[index % PAGE];
  }

  /** Sets the visible range. */
  show(first: number, last: number): void {
    this.wanted = [...new Set([Math.floor(first / PAGE), Math.floor(last / PAGE)])];
    for (const [page, end] of this.reading) if (!this.wanted.includes(page)) end.abort();
    for (const page of this.wanted) if (!this.pages.has(page) && !this.reading.has(page)) void this.load(page);
  }

  /** Reloads the visible pages, and evicts the others. */
  async refresh(): Promise<void> {
    for (const page of [...this.pages.keys()]) if (!this.wanted.includes(page)) this.pages.delete(page);
    await Promise.all(this.wanted.map(page => this.load(page)));
  }

  /** Call it when the list is no longer shown. */
  end(): void {
    for (const end of this.reading.values()) end.abort();
    this.wanted = [];
  }

  private async load(page: number): Promise<void> {
    if (this.reading.has(page)) {
      this.outdated.add(page);
      return;
    }
    const end = new AbortController();
    this.reading.set(page, end);
    try {
      this.take(page, await this.readFull(this.startOf(page), end.signal));
      this.problem.value = undefined;
    } catch (why) {
      if (!end.signal.aborted) this.fail(page, why);
    } finally {
      this.reading.delete(page);
      const isOld = this.outdated.delete(page) || end.signal.aborted;
      if (isOld && this.wanted.includes(page)) void this.load(page);
    }
  }

  private fail(page: number, why: unknown): void {
    const problem = asProblem(why);
    this.problem.value = problem;
    if (problem.isTransient)
      setTimeout(() => this.wanted.includes(page) && void this.load(page), problem.retryAfterMs ?? 1000);
  }

  private startOf(page: number): Start {
    const [next, prev] = [this.pages.get(page - 1)?.next, this.pages.get(page + 1)?.prev];
    if (next) return { position: next, link: "next" };
    const fresh: Start =
      page > 0 && prev ? { position: prev, link: "prev" } : { position: `page=${page}`, link: "next" };
    return this.pages.get(page) ?? fresh;
  }

  /** A scan may answer with a short page. Its link leads to the rest. */
  private async readFull({ position, link }: Start, end: AbortSignal): Promise<RowPage> {
    const answers: unknown[] = [];
    for (let at: string | undefined = position, missing = PAGE; at && missing > 0; ) {
      const answer: unknown = await this.read(at, missing, end);
      answers.push(answer);
      missing -= rowsOf(answer).length;
      at = positionOf(answer, link);
    }
    if (link === "prev") answers.reverse();
    const rows = answers.flatMap(answer => rowsOf<AnyRow>(answer));
    const [prev, next] = [positionOf(answers[0], "prev"), positionOf(answers.at(-1), "next")];
    const counted = (answers[0] as Partial<Paged>).page?.totalElements;
    const goesOn = Array.isArray(answers[0]) ? rows.length === PAGE : next !== undefined;
    return { rows, position, link, next, prev, counted, goesOn };
  }

  /** The following pages are no longer contiguous with this one. */
  private renewAfter(page: number): void {
    for (const other of [...this.pages.keys()])
      if (other > page && !this.wanted.includes(other)) this.pages.delete(other);
    if (this.wanted.includes(page + 1)) void this.load(page + 1);
  }

  private take(page: number, loaded: RowPage): void {
    const { rows, position, next, counted, goesOn } = loaded;
    const following = this.pages.get(page + 1);
    this.pages.delete(page); // keeps the newest last
    this.pages.set(page, loaded);
    for (const other of [...this.pages.keys()].slice(0, -PAGES_KEPT)) this.pages.delete(other);
    if (next && following?.position !== next && following?.prev !== position) this.renewAfter(page);
    const known = rows.length > 0 ? page * PAGE + rows.length : Math.min(page * PAGE, this.total.peek() ?? 0);
    const staysCounted = page > 0 && this.isCounted && known < (this.total.peek() ?? 0); // later pages may lack the total
    this.isCounted = counted !== undefined || !goesOn || staysCounted;
    this.total.value = goesOn
      ? (counted ?? Math.max(this.total.peek() ?? 0, known))
      : Math.min(known, counted ?? known);
    this.turn.value++;
  }
}

const ROW_PX = 36; // must match data.css
const AHEAD = 8; // rows rendered beyond the viewport
const TOP = { first: 0, last: 40 };
const LISTED_MOST = 400_000; // browsers limit an element's height
const SCROLL_RESTS_MS = 60; // debounce: pages that are scrolled past are not loaded

const widths = {
  text: 11,
  tel: 9,
  number: 7,
  date: 8,
  time: 15.5,
  choice: 10,
  yesNo: 5,
  money: 9,
  record: 20,
  list: 20,
};

/** The column width in rem, for a typical value and the field's name. */
const widthOf = ({ kind, name }: FieldType) => Math.max(widths[kind], name.length * 0.62 + 2);

function SortBy({
  name,
  label,
  sort,
  isNumber = false,
}: {
  name: string;
  label: string;
  sort: string;
  isNumber?: boolean;
}) {
  const [by, direction] = sort.split(",");
  const isThis = by === name;
  const next = isThis && direction === "asc" ? `${name},desc` : `${name},asc`;
  return (
    <th
      scope="col"
      class={isNumber ? "number" : ""}
      aria-sort={isThis ? (direction === "desc" ? "descending" : "ascending") : "none"}
    >
      <button type="button" class="quiet" onClick={() => setQuery({ sort: next })}>
        {label} {isThis && <span aria-hidden="true">{direction === "desc" ? "↓" : "↑"}</span>}
      </button>
    </th>
  );
}

// "3 months ago" would not tell the rows of a range apart.
const Cell = ({ field, value }: { field: FieldType; value: unknown }) =>
  field.kind === "time" && value ? exactTime(parseTime(String(value))) : <Value field={field} value={value} />;

function RowLine({ row, index, collection }: { row: AnyRow | undefined; index: number; collection: Collection }) {
  return (
    <tr aria-rowindex={index + 2}>
      <th scope="row">{row ? <a href={href(`console/data/${collection.name}/${row.id}`)}>{row.id}</a> : "…"}</th>
      {collection.fields.map(field => (
        <td key={field.name} class={field.kind === "number" ? "number" : ""}>
          {row && <Cell field={field} value={row[field.name]} />}
        </td>
      ))}
    </tr>
  );
}

interface Props {
  readonly collection: Collection;
  /** A collection or a finder with its arguments: "/orders", "/orders/search/findByCustomerId?customerId=11". */
  readonly path: string;
  readonly sort: string;
  readonly empty: string;
}

// With a page number, the node would do a long scan in a single request.
const parameterOf = (position: string) => (position === "page=0" ? "" : `&${position}`);

export function RowList({ collection, path, sort, empty }: Props) {
  const listed = withQuery(path, `sort=${sort}`);
  const pages = useMemo(
    () => new RowPages((position, size, signal) => read(`${listed}&size=${size}${parameterOf(position)}`, signal)),
    [listed],
  );
  const box = useRef<HTMLDivElement>(null);
  const [view, setView] = useState(TOP);
  const [fresh, setFresh] = useState(0);

  useEffect(() => {
    const rests = setTimeout(() => pages.show(view.first, view.last), pages.turn.peek() === 0 ? 0 : SCROLL_RESTS_MS);
    return () => clearTimeout(rests);
  }, [pages, view.first, view.last]);
  useLayoutEffect(() => setView(TOP), [pages]);
  useEffect(() => () => pages.end(), [pages]);

  const track = () => {
    const { scrollTop = 0, clientHeight = 0 } = box.current ?? {};
    const first = Math.max(0, Math.floor(scrollTop / ROW_PX) - AHEAD);
    setView({ first, last: first + Math.ceil(clientHeight / ROW_PX) + 2 * AHEAD });
  };

  // If the user has scrolled down, show a notice about new rows instead of moving the list.
  const catchUp = async (newest: string, end: AbortSignal) => {
    const total = view.first > 0 ? (await read<Partial<Paged>>(newest, end)).page?.totalElements : undefined;
    const more = Math.max(0, (total ?? 0) - (pages.total.peek() ?? 0));
    setFresh(more);
    if (more === 0) await pages.refresh();
    return true;
  };
  useLoaded(`${listed}&size=1`, { read: catchUp, after: {} });

  const toTop = () => {
    setFresh(0);
    box.current?.scrollTo(0, 0);
    void pages.refresh();
  };

  void pages.turn.value; // drawn again with each page
  const total = pages.total.value;
  const problem = pages.problem.value;
  if (total === 0) return <p class="empty">{empty}</p>;
  // The headings stay while another order is read or rejected: one of them has the focus.
  const count = Math.min(total ?? 0, LISTED_MOST);
  const [first, last] = [Math.min(view.first, count), Math.min(view.last, count)];
  const width = 7 + collection.fields.reduce((sum, field) => sum + widthOf(field), 0);
  return (
    <>
      <p class="row list-state">
        <span>
          {total === 1
            ? say("oneRow")
            : total && say(pages.isCounted ? "rows" : "rowsAtLeast", { count: number(total) })}
        </span>
        {fresh > 0 && (
          <button type="button" onClick={toTop}>
            {say("fresh", { count: number(fresh) })}
          </button>
        )}
      </p>
      {problem && <Failure problem={problem} onRetry={() => pages.refresh()} />}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls by the keyboard */}
      <section class="rows" ref={box} onScroll={track} tabIndex={0} aria-label={say("list", { name: collection.name })}>
        <table aria-rowcount={pages.isCounted && total ? total + 1 : -1} style={{ width: `${width}rem` }}>
          <colgroup>
            <col style={{ width: "7rem" }} />
            {collection.fields.map(field => (
              <col key={field.name} style={{ width: `${widthOf(field)}rem` }} />
            ))}
          </colgroup>
          <thead>
            <tr aria-rowindex={1}>
              <SortBy sort={sort} name="id" label={say("id")} />
              {collection.fields.map(({ name, kind, parts }) =>
                parts && kind !== "money" ? (
                  <th key={name} scope="col">
                    {name}
                  </th>
                ) : (
                  <SortBy key={name} sort={sort} name={name} label={name} isNumber={kind === "number"} />
                ),
              )}
            </tr>
          </thead>
          <tbody>
            {first > 0 && <tr style={{ height: `${first * ROW_PX}px` }} />}
            {Array.from({ length: last - first }, (_, i) => (
              <RowLine key={first + i} index={first + i} row={pages.at(first + i)} collection={collection} />
            ))}
            {last < count && <tr style={{ height: `${(count - last) * ROW_PX}px` }} />}
          </tbody>
        </table>
      </section>
      {total === undefined && !problem && <Loading />}
      {(total ?? 0) > count && <p class="empty">{say("most", { count: number(count) })}</p>}
    </>
  );
}
