// Work that waits: dead letters, locks, messages, calls and timers, each with its cause and remedy.

import { useState } from "preact/hooks";
import { duration, exactTime, number, parseTime } from "../../core/format";
import { useLoaded } from "../../core/live";
import { Act } from "../../parts/act";
import { Details } from "../../parts/details";
import { Empty, Shown } from "../../parts/shown";
import { type Column, Table } from "../../parts/table";
import { Badge, Time } from "../../parts/values";
import { boxAddress } from "../addresses";
import type { DeadLetter, Locks, Outbox, Schedule } from "../answers";
import { Rows } from "../rows";
import { contextOf } from "../trace/steps";
import { Resolution } from "./calls";
import { Actions, Filter, filtered, IdLink, isFiltered, type Run, TraceLink, useChange } from "./changes";
import { DeadLetters } from "./dead_letters";
import { say } from "./texts";
import "./backlog.css";

type Message = Outbox["messages"][number];
type HeldLock = Locks["locks"][number];

const reasons = {
  "receiver down": "receiverDown",
  "context stopped": "stopped",
  paused: "paused",
  "circuit open": "circuitOpen",
  queued: "behind",
  "in transit": "inTransit",
  "not due": "due",
} as const;

function Why({ state, to, tries = 0, lastError = "", nextTryInMs }: Message) {
  if (state !== "failing") return <>{say(reasons[state], { context: contextOf(to) })}</>;
  return (
    <span class="bad">
      {say("failing", { tries, error: lastError })}{" "}
      {nextTryInMs !== undefined && <small>{say("nextTry", { time: duration(nextTryInMs) })}</small>}
    </span>
  );
}

const time = (at: string | undefined) => (at ? exactTime(parseTime(at)) : "–");

const messageColumns = (): readonly Column<Message>[] => [
  { title: say("id"), cell: ({ id }) => <IdLink id={id} /> },
  { title: say("message"), cell: ({ message }) => <code>{message}</code> },
  { title: say("sender"), cell: ({ from }) => <TraceLink to={from} /> },
  { title: say("receiver"), cell: ({ to }) => <a href={boxAddress(contextOf(to))}>{to}</a> },
];

function Messages({ messages, more, run, onChange }: Outbox & { run: Run; onChange: () => void }) {
  const [resolving, setResolving] = useState<string>();
  if (messages.length === 0) return null;
  const endResolving = () => {
    setResolving(undefined);
    onChange();
  };
  const actions = ({ id, kind, state }: Message) => (
    <span class="row">
      {state === "failing" && (
        <Act onAct={() => run("retry", `/actuator/outbox/retry?id=${id}`, false)}>{say("retryOne")}</Act>
      )}
      {kind === "call" && (
        <button type="button" aria-expanded={id === resolving} onClick={() => setResolving(id)}>
          {say("resolveCall")}
        </button>
      )}
    </span>
  );
  const hasActions = messages.some(({ kind, state }) => kind === "call" || state === "failing");
  const columns: readonly Column<Message>[] = [
    ...messageColumns(),
    { title: say("why"), class: "wraps", cell: Why },
    { title: say("since"), cell: ({ since }) => since && <Time at={since} /> },
    ...(hasActions ? [{ title: say("actions"), cell: actions }] : []),
  ];
  return (
    <section>
      <h4>
        {say("outbox")} <Badge tone="busy">{`${number(messages.length)}${more > 0 ? "+" : ""}`}</Badge>
      </h4>
      <p>{say("outboxAbout")}</p>
      <Actions list="outbox" run={run} />
      {resolving && <Resolution key={resolving} id={resolving} onEnd={endResolving} />}
      <Rows rows={messages} keyOf={({ id }) => id} columns={columns} more={more} />
    </section>
  );
}

function Timers({ timers }: { timers: readonly Message[] }) {
  if (timers.length === 0) return null;
  const columns = [...messageColumns(), { title: say("due"), cell: ({ dueAt }: Message) => time(dueAt) }];
  return (
    <Details title={say("timers")} startsOpen={isFiltered()}>
      <Rows rows={timers} keyOf={({ id }) => id} columns={columns} />
    </Details>
  );
}

function OpenLocks({ locks, more }: Locks) {
  if (locks.length === 0) return null;
  const waiters = ({ waiting, oldestWaiter }: HeldLock) => (
    <>
      {number(waiting)}{" "}
      {oldestWaiter && (
        <small>
          {say("oldestWaiter")} <TraceLink to={oldestWaiter} />
        </small>
      )}
    </>
  );
  const why = ({ state, coordinatorShard }: HeldLock) => {
    if (state === "transaction in progress") return say("transactionInProgress");
    return coordinatorShard === undefined ? say("otherMicroservice") : say("otherShard", { shard: coordinatorShard });
  };
  const columns: readonly Column<HeldLock>[] = [
    { title: say("locked"), cell: ({ aggregate }) => <TraceLink to={aggregate} /> },
    { title: say("coordinator"), cell: ({ coordinator }) => <TraceLink to={coordinator} /> },
    { title: say("why"), class: "wraps", cell: why },
    { title: say("waiters"), cell: waiters },
    { title: say("since"), cell: ({ since }) => <Time at={since} /> },
  ];
  return (
    <section>
      <h4>{say("locks")}</h4>
      <p>{say("locksAbout")}</p>
      <Rows
        rows={locks}
        keyOf={({ aggregate, coordinator, since }) => `${aggregate} ${coordinator} ${since}`}
        columns={columns}
        more={more}
      />
    </section>
  );
}

const often = { everyMs: 2000 }; // polled: work that waits has no events

export function Schedules() {
  const all = useLoaded<readonly Schedule[]>("/actuator/schedules", often)[0].value.data ?? [];
  if (all.length === 0) return null;
  const when = ({ cron, timeZone }: Schedule) => (
    <>
      <code>{cron}</code> {timeZone}
    </>
  );
  const columns: readonly Column<Schedule>[] = [
    { title: say("schedule"), cell: ({ name }) => name },
    { title: say("when"), cell: when },
    { title: say("lastDue"), cell: ({ lastDue }) => time(lastDue) },
    { title: say("nextDue"), cell: ({ nextDue }) => time(nextDue) },
  ];
  return (
    <section>
      <h3>{say("schedules")}</h3>
      <Table label={say("schedules")} rows={all} keyOf={({ name }) => name} columns={columns} />
    </section>
  );
}

interface Props {
  /** Without it: all contexts. */
  readonly context?: string;
  /** A microservice that has a part of this backlog is down. */
  readonly isPartial: boolean;
  readonly hasFilter?: boolean;
}

export function Backlog({ context, isPartial, hasFilter = false }: Props) {
  const [letters, readLetters] = useLoaded<readonly DeadLetter[]>(filtered("deadletters"), often);
  const [locks, readLocks] = useLoaded<Locks>(`/actuator/locks${context ? `?context=${context}` : ""}`, often);
  const [outbox, readOutbox] = useLoaded<Outbox>(filtered("outbox"), often);
  const [run, outcome] = useChange(() => {
    readLetters();
    readOutbox();
  });
  const all = outbox.value.data?.messages;
  const due = all?.filter(({ state }) => state !== "not due");
  const isEmpty = [letters.value.data, locks.value.data?.locks, due].every(list => list?.length === 0);
  const isNarrowed = hasFilter && isFiltered();
  return (
    <section class="backlog" aria-label={say("backlog")}>
      <h3>{say("backlog")}</h3>
      {hasFilter && (isNarrowed || !isEmpty) && <Filter />}
      {outcome}
      {isEmpty && !isNarrowed && <Empty>{say(isPartial ? "partial" : "fine")}</Empty>}
      {isEmpty && isNarrowed && all?.length === 0 && <Empty>{say("noMatch")}</Empty>}
      <Shown of={letters} onRetry={readLetters}>
        {found => found.length > 0 && <DeadLetters letters={found} run={run} />}
      </Shown>
      <Shown of={locks} onRetry={readLocks}>
        {found => <OpenLocks {...found} />}
      </Shown>
      <Shown of={outbox} onRetry={readOutbox}>
        {({ messages, more }) => (
          <>
            <Messages messages={due ?? []} more={more} run={run} onChange={readOutbox} />
            <Timers timers={messages.filter(({ state }) => state === "not due")} />
          </>
        )}
      </Shown>
    </section>
  );
}
