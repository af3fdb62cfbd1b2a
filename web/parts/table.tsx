// Tables with declared columns, and a container for wide content.

import type { ComponentChildren, Key } from "preact";

/** Makes wide content without focusable elements scrollable by keyboard. */
export function Wide({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: without the focus no key scrolls it
    <section class="table" tabIndex={0} aria-label={label}>
      {children}
    </section>
  );
}

interface Heading {
  readonly title: ComponentChildren;
  /** The CSS class of the column's cells: "number". */
  readonly class?: string;
}

/** The header row, for a table that renders its other rows itself. */
export function Head({ of }: { of: readonly (Heading | string)[] }) {
  const headings = of.map((one): Heading => (typeof one === "string" ? { title: one } : one));
  return (
    <thead>
      <tr>
        {headings.map((heading, i) => (
          <th key={i} scope="col" class={heading.class}>
            {heading.title}
          </th>
        ))}
      </tr>
    </thead>
  );
}

export interface Column<T> extends Heading {
  readonly cell: (row: T) => ComponentChildren;
}

interface Props<T> {
  readonly rows: readonly T[];
  readonly keyOf: (row: T, index: number) => Key;
  readonly columns: readonly Column<T>[];
  /** If set, the table is focusable under this label, and scrollable by keyboard (Wide). */
  readonly label?: string;
}

export function Table<T>({ rows, keyOf, columns, label }: Props<T>) {
  const table = (
    <table>
      <Head of={columns} />
      <tbody>
        {rows.map((row, index) => (
          <tr key={keyOf(row, index)}>
            {columns.map((column, i) => (
              <td key={i} class={column.class}>
                {column.cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
  return label ? <Wide label={label}>{table}</Wide> : <div class="table">{table}</div>;
}
