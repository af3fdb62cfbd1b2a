// Reads and creates rows. The node lists them in a plain array with ids, or as HAL, where a row's id is in its link.

import { read, request, withQuery } from "./node";

export interface WithId {
  readonly id: number;
}

/** A row of a collection that the page knows only from its declaration. */
export type AnyRow = WithId & Readonly<Record<string, unknown>>;

interface Linked {
  readonly _links?: { readonly self?: { readonly href?: string } };
}

/** Returns the row with an `id`. A HAL row has no such field, so the id is taken from its self link. */
export function withId<T extends object>(row: T): T & WithId {
  const own = (row as Partial<WithId>).id;
  const link = (row as Linked)._links?.self?.href ?? "";
  return { ...row, id: own ?? Number(link.slice(link.lastIndexOf("/") + 1)) };
}

/** The rows of a collection's page or of a finder's answer, each with its id. */
export function rowsOf<T extends WithId>(answer: unknown): readonly T[] {
  if (Array.isArray(answer)) return answer.map(withId) as T[];
  const embedded = (answer as { _embedded?: Readonly<Record<string, readonly object[]>> })._embedded ?? {};
  return Object.values(embedded).flat().map(withId) as unknown as T[];
}

/** Creates a row in a collection: "/orders". */
export const create = async <T extends object>(path: string, body: object, waitS?: number) =>
  withId(await request<T>("POST", path, { body, waitS }));

/** The id of a recent row that fits, or else of a row that is created from `body`. */
export async function findOrCreate(path: string, fits: (row: AnyRow) => boolean, body: object): Promise<number> {
  const rows = rowsOf<AnyRow>(await read(withQuery(path, "sort=created,desc")));
  return rows.find(fits)?.id ?? (await create(path, body)).id;
}

export interface Found<T> {
  readonly rows: readonly T[];
  /** The number of matching rows, including those that were not read. If the node gave no count, the number of rows read plus one. */
  readonly total: number;
}

const AT_ONCE = 200;

export interface Paged {
  /** A filtered list has no total where counting would cost too much. */
  readonly page: { readonly totalElements?: number };
  readonly _links?: { readonly [L in "next" | "prev"]?: { readonly href: string } };
}

/** The parameter that leads to a neighbouring page: "cursor=…". The rest of the link is not used, as a proxy may have another address. */
export const positionOf = (answer: unknown, link: "next" | "prev"): string | undefined =>
  (answer as Paged)._links?.[link]?.href.match(/[?&]((?:cursor|page)=[^&]+)/)?.[1];

/** Reads a list to its end, or up to `pagesMax` pages. */
export async function readPages<T extends WithId>(
  path: string,
  signal: AbortSignal,
  pagesMax = Number.POSITIVE_INFINITY,
): Promise<Found<T>> {
  const rows = new Map<number, T>(); // deduplicates rows that move between pages
  const sized = withQuery(path, `size=${AT_ONCE}`);
  let counted = 0; // a later page may lack the total that the first had
  for (let count = 1, page = sized; ; ++count) {
    const answer = await read<Paged>(page, signal);
    for (const row of rowsOf<T>(answer)) rows.set(row.id, row);
    counted = answer.page.totalElements ?? counted;
    const next = positionOf(answer, "next");
    if (!next) return { rows: [...rows.values()], total: rows.size };
    if (count >= pagesMax) return { rows: [...rows.values()], total: Math.max(counted, rows.size + 1) };
    page = `${sized}&${next}`;
  }
}

/** Reads all rows. Only for collections that are inherently small. */
export const readAll = async <T extends WithId>(path: string, signal: AbortSignal): Promise<readonly T[]> =>
  (await readPages<T>(path, signal)).rows;
