// A table that shows its first rows, and the others on request.

import type { Key } from "preact";
import { useState } from "preact/hooks";
import { number } from "../core/format";
import { texts } from "../core/texts";
import { type Column, Table } from "../parts/table";

const say = texts({
  show: ["Show {count} more", "{count}개 더 보기"],
  more: ["And {count} more.", "그 밖에 {count}개가 더 있습니다."],
});

const FIRST_ROWS = 8;

interface Props<T> {
  readonly rows: readonly T[];
  readonly keyOf: (row: T, index: number) => Key;
  readonly columns: readonly Column<T>[];
  /** How many rows the report has left out. */
  readonly more?: number;
}

export function Rows<T>({ rows, more = 0, ...table }: Props<T>) {
  const [showsAll, setShowsAll] = useState(false);
  const hidden = showsAll ? 0 : rows.length - FIRST_ROWS;
  return (
    <>
      {rows.length > 0 && <Table rows={showsAll ? rows : rows.slice(0, FIRST_ROWS)} {...table} />}
      {(hidden > 0 || more > 0) && (
        <p class="row muted">
          {hidden > 0 && (
            <button type="button" onClick={() => setShowsAll(true)}>
              {say("show", { count: number(hidden) })}
            </button>
          )}
          {more > 0 && say("more", { count: number(more) })}
        </p>
      )}
    </>
  );
}
