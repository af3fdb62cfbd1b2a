import { number } from "../../core/format";
import { grouped } from "../../core/grouped";
import { href } from "../../core/router";
import { Details } from "../../parts/details";
import type { Column } from "../../parts/table";
import { Badge, Payload, Time } from "../../parts/values";
import type { DeadLetter } from "../answers";
import { Rows } from "../rows";
import { Stack } from "../stack";
import { Actions, IdLink, type Run, TraceLink } from "./changes";
import { say } from "./texts";

const Letter = ({ message, state, reason, fields, traceId, from, key }: DeadLetter) => (
  <details>
    <summary>
      <code>{message}</code> {state === "given up" && <Badge>{say("givenUp")}</Badge>}
    </summary>
    {reason && <p>{reason}</p>}
    {from && (
      <p>
        {say("sender")}: <TraceLink to={from} />
      </p>
    )}
    {key && (
      <p>
        {say("key")}: <code>{key}</code>
      </p>
    )}
    <Payload of={fields} />
    <a href={href(`console/trace/${traceId}`)}>{say("trace")}</a>
  </details>
);

/** An error is a sentence. After a crash or a stuck step, a stack trace follows. */
function Report({ text }: { text: string }) {
  const [sentence, ...stack] = text.trimEnd().split("\n");
  return (
    <>
      {sentence?.replace(/ Stack trace:$/, "")}
      {stack.length > 0 && (
        <Details title={say("stack")}>
          <Stack lines={stack} />
        </Details>
      )}
    </>
  );
}

const LISTED_MAX = 1000; // by each shard

export function DeadLetters({ letters, run }: { letters: readonly DeadLetter[]; run: Run }) {
  const isCut = [...grouped(letters, ({ shard }) => String(shard)).values()].some(({ length }) => length >= LISTED_MAX);
  const columns: readonly Column<DeadLetter>[] = [
    { title: say("id"), cell: ({ id }) => <IdLink id={id} /> },
    { title: say("message"), cell: Letter },
    {
      title: say("receiver"),
      cell: ({ kind, context, aggregate }) => <TraceLink to={kind === "call" ? context : `${context}/${aggregate}`} />,
    },
    { title: say("why"), class: "wraps", cell: ({ error }) => <Report text={error} /> },
    { title: say("tries"), class: "number", cell: ({ attempts }) => attempts },
    { title: say("since"), cell: ({ at }) => <Time at={at} /> },
  ];
  return (
    <section>
      <h4>
        {say("letters")} <Badge tone="bad">{`${number(letters.length)}${isCut ? "+" : ""}`}</Badge>
      </h4>
      <p>{say("lettersAbout")}</p>
      {isCut && <p class="busy">{say("lettersCut")}</p>}
      <Actions list="deadletters" run={run} />
      <Rows rows={letters} keyOf={({ id }) => String(id)} columns={columns} />
    </section>
  );
}
