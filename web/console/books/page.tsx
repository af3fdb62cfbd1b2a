// The system's consistency checks, live. Each book is an invariant with two sides.

import { number, parseTime } from "../../core/format";
import { missingShards } from "../../core/freshness";
import { useLoaded } from "../../core/live";
import { href } from "../../core/router";
import { Empty, Shown } from "../../parts/shown";
import { Slot } from "../../parts/slot";
import type { Column } from "../../parts/table";
import { Badge, Time } from "../../parts/values";
import type { Book, CountedBooks, Difference } from "../answers";
import { Rows } from "../rows";
import { say as title } from "../texts";
import { Verdict, type VerdictProps } from "../verdict";
import { say, translated } from "./texts";
import "./books.css";

/** Summarizes all books in one sentence, which claims no more than each book does. */
export function agreementOf({ books }: Pick<CountedBooks, "books">): VerdictProps {
  if (missingShards.value.length > 0) return { tone: "busy", text: say("incomplete") };
  const count = (status: string) => books.filter(book => book.status === status).length;
  const [broken, pending, all] = [count("broken"), count("pending"), books.length];
  if (broken > 0) return { tone: "bad", text: say("someBroken", { count: broken, all }) };
  if (books.some(book => book.overdue)) return { tone: "busy", text: say("notCompared") };
  if (pending > 0) return { tone: "busy", text: say("somePending", { count: pending, all }) };
  return { tone: "good", text: say("allAgree") };
}

const SHORT_MS = 3000;

/** Omits the transient differences of sagas that have just begun. */
export const lasting = (differences: readonly Difference[], now: Date): readonly Difference[] =>
  differences.filter(d => d.status === "broken" || now.getTime() - parseTime(d.since).getTime() > SHORT_MS);

const degrees = { balanced: 0, pending: 3, broken: 8 };
const ARM = 78;

function Pan({ x, sinks }: { x: number; sinks: number }) {
  return (
    <g class="pan" style={{ transform: `translateY(${sinks}px)` }}>
      <path d={`M${x} 22 L${x - 24} 66 M${x} 22 L${x + 24} 66`} />
      <path class="dish" d={`M${x - 30} 66 H${x + 30} A30 15 0 0 1 ${x - 30} 66 Z`} />
    </g>
  );
}

/** A decorative pair of scales: the larger side goes down. */
function Balance({ left, right, status }: Book) {
  const tilt = Math.sign(right.sum - left.sum) * degrees[status];
  const sinks = ARM * Math.sin((tilt * Math.PI) / 180);
  return (
    <svg class="balance" viewBox="-36 0 312 104" aria-hidden="true">
      <path class="stand" d="M120 14 V94 M92 96 H148" />
      <g class="beam" style={{ transform: `rotate(${tilt}deg)` }}>
        <path d={`M${120 - ARM} 22 H${120 + ARM}`} />
      </g>
      <Pan x={120 - ARM} sinks={-sinks} />
      <Pan x={120 + ARM} sinks={sinks} />
      <circle cx="120" cy="22" r="6" />
    </svg>
  );
}

const tones = { balanced: "good", pending: "busy", broken: "bad" } as const;

function stateOf({ status, open, broken, overdue }: Book): string {
  if (overdue && status === "pending") return say("notCompared");
  if (status === "balanced") return say("agrees");
  if (status === "pending" && open === 0) return say("notCounted");
  return status === "broken" ? say("broken", { count: number(broken) }) : say("pending", { count: number(open) });
}

function Aggregate({ name }: { name: string }) {
  return /^\w+\/\d+$/.test(name) ? <a href={href(`console/trace/${name}`)}>{name}</a> : name;
}

const Since = ({ status, since }: Difference) => (
  <span class={tones[status]}>
    <Time at={since} />
    {status === "pending" && ` · ${say("underWay")}`}
  </span>
);

function Differences({ book, at }: { book: Book; at: Date }) {
  const shown = lasting(book.differences, at);
  if (shown.length === 0) return null;
  const more = book.open - shown.length;
  const sides = `${translated(book.left.name)} − ${translated(book.right.name)}`;
  const columns: readonly Column<Difference>[] = [
    { title: say("where"), cell: ({ of }) => <Aggregate name={of} /> },
    { title: sides, class: "number", cell: ({ left, right }) => number(left - right) },
    { title: say("since"), cell: Since },
  ];
  return <Rows rows={shown} keyOf={({ of }) => of} columns={columns} more={more} />;
}

function Side({ side }: { side: Book["left"] }) {
  return (
    <div>
      <strong>{number(side.sum)}</strong>
      <span>{translated(side.name)}</span>
    </div>
  );
}

function BookCard({ book, at }: { book: Book; at: Date }) {
  return (
    <li class={`card book ${book.status}`}>
      <h2>{translated(book.says)}</h2>
      <Balance {...book} />
      <div class="sides">
        <Side side={book.left} />
        <span aria-hidden="true">{book.left.sum === book.right.sum ? "=" : "≠"}</span>
        <Side side={book.right} />
      </div>
      <p class="state">
        <Badge tone={tones[book.status]}>{stateOf(book)}</Badge>
      </p>
      {book.comparedUntil && (
        <p class="muted">
          {say("comparedUntil")} <Time at={book.comparedUntil} />
        </p>
      )}
      {book.writtenOff && <p class="muted">{say("writtenOff", { difference: number(book.writtenOff.difference) })}</p>}
      {book.overdue && <p class="busy">{book.overdue}</p>}
      <Differences book={book} at={at} />
    </li>
  );
}

function Counted({ counted, at }: { counted: CountedBooks; at: Date }) {
  if (counted.books.length === 0) return <Empty>{say("noBooks")}</Empty>;
  return (
    <>
      <Verdict {...agreementOf(counted)}>
        <small>
          {say("upTo", { event: number(counted.upTo) })}
          {counted.at && " · "}
          {counted.at && <Time at={counted.at} />}
          {counted.behind > 0 && ` · ${say("behind", { count: number(counted.behind) })}`}
        </small>
      </Verdict>
      <Slot name="books" props={{ names: counted.books.map(({ name }) => name) }} />
      <ul class="cards books">
        {counted.books.map(book => (
          <BookCard key={book.name} book={book} at={at} />
        ))}
      </ul>
      <p class="muted">
        {say("pendingMeans", { seconds: counted.pendingSeconds })}{" "}
        <a href={href("console/faults")}>{say("tryToBreak")}</a>
      </p>
    </>
  );
}

export default function Books() {
  const [books, again] = useLoaded<CountedBooks>("/actuator/books", { after: {}, everyMs: 2000 });
  return (
    <>
      <h1>{title("books")}</h1>
      <p class="muted">{say("about")}</p>
      <Shown of={books} onRetry={again}>
        {counted => <Counted counted={counted} at={new Date()} />}
      </Shown>
    </>
  );
}
