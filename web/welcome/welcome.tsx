// The first visit, in three steps on one screen: order, see what happened behind it, break something and see that nothing is lost.

import { useEffect, useState } from "preact/hooks";
import type { ContextState, Setting } from "../console/answers";
import type { Tree } from "../console/trace/steps";
import type { NodeEvent, StreamState } from "../core/events";
import { duration } from "../core/format";
import { useEvents, useLoaded } from "../core/live";
import { request } from "../core/node";
import { href, place, setQuery } from "../core/router";
import { create } from "../core/rows";
import { hasRole } from "../core/session";
import { prefix, systemName } from "../core/site";
import { type FirstOrder, firstOrder, isListed, pagesOfSystem } from "../pages";
import { Act } from "../parts/act";
import { notify } from "../parts/notices";
import { Shown } from "../parts/shown";
import { say as sayPart } from "../parts/texts";
import { isInUse } from "./first";
import { Picture } from "./picture";
import { say } from "./texts";
import "./welcome.css";

// The node's process id is stored in its data directory.
function useKillCommand(): string {
  const [settings] = useLoaded<readonly Setting[]>("/actuator/settings");
  const directory = settings.value.data?.find(setting => setting.name === "data.directory")?.value ?? "data";
  return `kill -9 $(cat ${directory}/lock)`;
}

// Detects a restart: the stream was lost and has reconnected.
function useReturn(): boolean {
  const [seen, setSeen] = useState({ lost: false, returned: false });
  const note = (state: StreamState) => {
    if (state === "lost") setSeen({ lost: true, returned: false });
    if (state === "open") setSeen(({ lost }) => ({ lost, returned: lost }));
  };
  useEvents("/events", () => undefined, note);
  return seen.returned;
}

function Kill({ isAll }: { isAll: boolean }) {
  const isBack = useReturn();
  const killCommand = useKillCommand();
  const how = (
    <>
      <p>{say("killWhy")}</p>
      <pre class="command">{killCommand}</pre>
      <p>{say("killThen")}</p>
    </>
  );
  return (
    <>
      <div aria-live="polite">{isBack && <p class="good">{say("back")}</p>}</div>
      {isAll ? (
        how
      ) : (
        <details>
          <summary class="link">{say("kill")}</summary>
          {how}
        </details>
      )}
    </>
  );
}

interface Props {
  readonly context: string;
  readonly onOrder: () => Promise<void>;
}

const FAULT_MS = 10_000; // ends the fault if the order does not reach it

/** Offered only if the visitor may inject faults. */
function Crash({ context: name, onOrder }: Props) {
  const [faults] = useLoaded("/actuator/faults");
  const crash = async () => {
    const body = { target: name, kind: "crash", count: 1, durationMs: FAULT_MS };
    await request("POST", "/actuator/faults", { body });
    await onOrder();
  };
  if (!faults.value.data) return null;
  return (
    <div class="row crash">
      <p>{say("crashWhy", { name })}</p>
      <Act kind="danger" onAct={crash}>
        {say("crash", { name })}
      </Act>
    </div>
  );
}

function Stop({ context: name, onOrder, isStopped, onDone }: Props & { isStopped: boolean; onDone: () => void }) {
  const [wasStopped, setWasStopped] = useState(false);
  const turn = (to: "stop" | "start") => async () => {
    await request("POST", `/actuator/contexts/${name}/${to}`, { body: {} });
    setWasStopped(true);
    onDone();
  };
  if (isStopped)
    return (
      <>
        <p aria-live="polite">{say("stopped", { name })}</p>
        <div class="row">
          <Act kind="main" onAct={onOrder}>
            {say("orderAgain")}
          </Act>
          <Act onAct={turn("start")}>{say("start", { name })}</Act>
        </div>
      </>
    );
  return (
    <div class="row">
      <p aria-live="polite" class={wasStopped ? "good" : ""}>
        {say(wasStopped ? "nothingLost" : "stopWhy", { name })}
      </p>
      <Act kind="danger" onAct={turn("stop")}>
        {say("stop", { name })}
      </Act>
    </div>
  );
}

/** The third step. `context`: the one to stop. If management is unavailable here, the process can still be killed. */
function Break(props: Props) {
  const [contexts, reload] = useLoaded<readonly ContextState[]>("/actuator/contexts");
  const { data, loading } = contexts.value;
  const found = data?.find(({ name }) => name === props.context);
  if (loading) return null;
  return (
    <>
      {found && <Stop {...props} isStopped={found.state === "stopped"} onDone={reload} />}
      <Kill isAll={!found} />
    </>
  );
}

/** Where to go from here. */
function LookAround() {
  const pages = pagesOfSystem.filter(isListed);
  return (
    <nav class="row around" aria-label={say("lookAround")}>
      <span>{say("lookAround")}</span>
      {pages.map(page => (
        <a key={page.path} class="button" href={href(page.path)}>
          {page.title()}
        </a>
      ))}
      {hasRole("operator") && (
        <a class="button" href={href("console")}>
          {sayPart("console")}
        </a>
      )}
    </nav>
  );
}

/** A node that serves several systems has each below its name, and lists them at its root. */
function Systems() {
  const isOneOfSeveral = prefix.endsWith(`/${systemName}`);
  const [root] = useLoaded<{ _links?: object }>(isOneOfSeveral ? "/../" : undefined, { isConstant: true });
  const names = Object.keys(root.value.data?._links ?? {});
  if (!names.includes(systemName)) return null; // a proxy's prefix can look the same
  return (
    <nav class="row systems" aria-label={say("systems")}>
      <span>{say("systems")}</span>
      {names.map(name => (
        <a
          key={name}
          class="button"
          href={`${prefix.slice(0, -systemName.length)}${name}/ui/`}
          aria-current={name === systemName || undefined}
        >
          {name}
        </a>
      ))}
    </nav>
  );
}

const SOON_MS = 1000; // polls for notifications, which have no event

/** Whether the picture may still change without an event. */
const isUnfinished = ({ steps }: Pick<Tree, "steps">): boolean =>
  steps.some(step => (step.state === "waiting" && step.cause === "notification") || isUnfinished(step));

function Happened({ path }: { path: string }) {
  const [open, setOpen] = useState<{ traceId?: string | undefined; isUnfinished: boolean }>({ isUnfinished: true });
  const when = (event: NodeEvent) => open.traceId === undefined || event.traceId === open.traceId;
  const [tree, reload] = useLoaded<Tree>(`${path}/trace`, {
    after: { when },
    ...(open.isUnfinished && { everyMs: SOON_MS }),
  });
  const { data } = tree.value;
  useEffect(() => {
    if (data) setOpen({ traceId: data.steps[0]?.traceId, isUnfinished: isUnfinished(data) });
  }, [data]);
  return (
    <Shown of={tree} onRetry={reload}>
      {now => (
        <>
          <Picture tree={now} />
          <p class="muted">
            {say("slowly", { time: duration(answeredMs(now)) })}{" "}
            <a href={href(`console/trace/${now.aggregate}`)}>{say("moreAboutIt")}</a>
          </p>
        </>
      )}
    </Shown>
  );
}

/** The time until the customer got the response. */
const answeredMs = ({ steps: [root], durationMs }: Tree) => root?.committedMs ?? root?.handledMs ?? durationMs;

function Steps({ first, onInUse }: { first: FirstOrder; onInUse: () => void }) {
  const order = async () => {
    if (await isInUse(first)) return onInUse(); // it was set up a moment ago
    const made = await create(`/${first.collection}`, await first.body());
    setQuery({ order: String(made.id) });
    notify(say("made", { id: made.id }));
  };
  const id = place.value.query.get("order");
  return (
    <ol class="first-steps">
      <li>
        <Act kind="main" onAct={order}>
          {first.label()}
        </Act>
      </li>
      <li>
        <h2>{say("happened")}</h2>
        {id ? <Happened key={id} path={`/${first.collection}/${id}`} /> : <p class="soon">{say("happenedSoon")}</p>}
      </li>
      <li>
        <h2>{say("breakIt")}</h2>
        <Crash context={first.crashes} onOrder={order} />
        <Break context={first.stops} onOrder={order} />
      </li>
    </ol>
  );
}

const Invitation = () => (
  <>
    <h1>{say("title")}</h1>
    <p class="lead">{say("lead")}</p>
  </>
);

const InUse = () => (
  <>
    <h1>{say("welcome")}</h1>
    <p class="lead">{say("inUse")}</p>
  </>
);

function Trial({ first }: { first: FirstOrder }) {
  const [inUse, readAgain] = useLoaded(`/${first.collection}`, { read: (_, end) => isInUse(first, end) });
  const steps = (
    <>
      <Invitation />
      <Steps first={first} onInUse={readAgain} />
    </>
  );
  return (
    <Shown of={inUse} onRetry={readAgain}>
      {is => (is ? <InUse /> : steps)}
    </Shown>
  );
}

export default function Welcome() {
  return (
    <div class="welcome">
      <Systems />
      {firstOrder ? <Trial first={firstOrder} /> : <Invitation />}
      {pagesOfSystem.length === 0 && <p>{say("noFirst")}</p>}
      <LookAround />
    </div>
  );
}
