// Stuck work: open items, dead letters, pending steps, waiting messages and timers, each with its cause and remedy.

import { exactTime, number, parseTime } from "../../core/format";
import { grouped } from "../../core/grouped";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { href } from "../../core/router";
import { Act } from "../../parts/act";
import { Shown } from "../../parts/shown";
import { type Column, Table } from "../../parts/table";
import { Badge, Time } from "../../parts/values";
import type { DeadLetter, Holds, Losses, Outbox, Schedule } from "../answers";
import { say as title } from "../texts";
import { contextOf } from "../trace/steps";
import { Actions, Filter, filtered, IdLink, isFiltered, type Run, TraceLink, useChange } from "./backlog";
import { DeadLetters } from "./dead_letters";
import { OpenItems } from "./losses";
import { say } from "./texts";
import { Why } from "./why";
import "./stuck.css";

type Message = Outbox["messages"][number];
type Hold = Holds["holds"][number];

const Rest = ({ count }: { count: number }) => (count > 0 ? <p class="empty">{say("more", { count })}</p> : null);

function Lane({ context, messages, onChange }: { context: string; messages: Message[]; onChange: () => void }) {
  const start = () => request("POST", `/actuator/contexts/${context}/start`, { body: {} }).finally(onChange);
  const columns: readonly Column<Message>[] = [
    { title: say("id"), cell: ({ id }) => <IdLink id={id} /> },
    { title: say("message"), cell: ({ message }) => <code>{message}</code> },
    { title: say("sender"), cell: ({ from }) => <TraceLink to={from} /> },
    { title: say("receiver"), cell: ({ to }) => to },
    { title: say("why"), class: "wraps", cell: message => <Why of={message} context={context} /> },
    { title: say("since"), cell: ({ since }) => since && <Time at={since} /> },
  ];
  const isStopped = messages.some(({ state }) => state === "context stopped");
  return (
    <>
      <div class="row lane">
        <h3>
          {context} <Badge tone="busy">{messages.length}</Badge>
        </h3>
        {isStopped && (
          <Act onAct={start} done={say("started", { context })}>
            {say("start", { context })}
          </Act>
        )}
        {messages.some(({ kind }) => kind === "call") && <a href={href("console/services")}>{say("toCalls")}</a>}
      </div>
      <Table rows={messages} keyOf={({ id }) => id} columns={columns} />
    </>
  );
}

function WaitingMessages({ outbox, run, onChange }: { outbox: Outbox; run: Run; onChange: () => void }) {
  const waiting = outbox.messages.filter(({ state }) => state !== "not due");
  if (waiting.length === 0) return null;
  return (
    <section class="card stuck">
      <h2>{say("outbox")}</h2>
      <p>{say("outboxAbout")}</p>
      <Actions list="outbox" run={run} />
      {[...grouped(waiting, ({ to }) => contextOf(to))].map(([context, messages]) => (
        <Lane key={context} context={context} messages={messages} onChange={onChange} />
      ))}
      <Rest count={outbox.more} />
    </section>
  );
}

function OpenHolds({ holds, more }: Holds) {
  if (holds.length === 0) return null;
  const waiters = ({ waiting, oldestWaiter }: Hold) => (
    <>
      {number(waiting)}{" "}
      {oldestWaiter && (
        <small>
          {say("oldestWaiter")} <TraceLink to={oldestWaiter} />
        </small>
      )}
    </>
  );
  const why = ({ rootShard }: Hold) =>
    rootShard === undefined ? say("chainInProgress") : say("otherShard", { shard: rootShard });
  const columns: readonly Column<Hold>[] = [
    { title: say("held"), cell: ({ aggregate }) => <TraceLink to={aggregate} /> },
    { title: say("root"), cell: ({ root }) => <TraceLink to={root} /> },
    { title: say("why"), class: "wraps", cell: why },
    { title: say("waiters"), cell: waiters },
    { title: say("since"), cell: ({ since }) => <Time at={since} /> },
  ];
  return (
    <section class="card stuck">
      <h2>{say("holds")}</h2>
      <p>{say("holdsAbout")}</p>
      <Table rows={holds} keyOf={({ aggregate, root, since }) => `${aggregate} ${root} ${since}`} columns={columns} />
      <Rest count={more} />
    </section>
  );
}

function Timers({ outbox }: { outbox: Outbox }) {
  const timers = outbox.messages.filter(({ state }) => state === "not due");
  if (timers.length === 0) return null;
  return (
    <section class="card stuck">
      <h2>{say("timers")}</h2>
      <p>{say("timersAbout")}</p>
      <ul>
        {timers.map(timer => (
          <li key={timer.id}>
            <code>{timer.message}</code> → <TraceLink to={timer.to} />, {say("due")}{" "}
            {timer.dueAt && exactTime(parseTime(timer.dueAt))}
          </li>
        ))}
      </ul>
    </section>
  );
}

function Schedules({ all }: { all: readonly Schedule[] }) {
  const time = (at: string | undefined) => (at ? exactTime(parseTime(at)) : "–");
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
    <section class="card stuck">
      <h2>{say("schedules")}</h2>
      <Table rows={all} keyOf={({ name }) => name} columns={columns} />
    </section>
  );
}

const often = { everyMs: 2000 }; // polled: stuck work has no events

export default function Stuck() {
  const [letters, readLetters] = useLoaded<readonly DeadLetter[]>(filtered("deadletters"), often);
  const [losses, readLosses] = useLoaded<Losses>("/actuator/losses", often);
  const [holds, readHolds] = useLoaded<Holds>("/actuator/holds", often);
  const [outbox, readOutbox] = useLoaded<Outbox>(filtered("outbox"), often);
  const [schedules, readSchedules] = useLoaded<readonly Schedule[]>("/actuator/schedules", often);
  const [run, outcome] = useChange(() => {
    readLetters();
    readOutbox();
  });
  const waits = outbox.value.data?.messages ?? [];
  const isFine =
    letters.value.data?.length === 0 &&
    losses.value.data?.open.length === 0 &&
    holds.value.data?.holds.length === 0 &&
    outbox.value.data !== undefined &&
    waits.every(({ state }) => state === "not due");
  return (
    <>
      <h1>{title("stuck")}</h1>
      <Filter />
      {outcome}
      {isFiltered() && letters.value.data?.length === 0 && outbox.value.data?.messages.length === 0 && (
        <p class="empty">{say("noMatch")}</p>
      )}
      {isFine && !isFiltered() && (
        <div class="card fine">
          <p class="good">✓ {say("fine")}</p>
          <p>{say(waits.length > 0 ? "onlyTimers" : "fineMore")}</p>
        </div>
      )}
      <Shown of={letters} onRetry={readLetters}>
        {all => all.length > 0 && <DeadLetters letters={all} run={run} />}
      </Shown>
      {losses.value.data && <OpenItems {...losses.value.data} onChange={readLosses} />}
      <Shown of={holds} onRetry={readHolds}>
        {all => <OpenHolds {...all} />}
      </Shown>
      <Shown of={outbox} onRetry={readOutbox}>
        {all => (
          <>
            <WaitingMessages outbox={all} run={run} onChange={readOutbox} />
            <Timers outbox={all} />
          </>
        )}
      </Shown>
      <Shown of={schedules} onRetry={readSchedules}>
        {all => all.length > 0 && <Schedules all={all} />}
      </Shown>
    </>
  );
}
