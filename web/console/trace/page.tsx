// The trace page. Finds traces by aggregate id, trace id or customer data.

import { useEffect, useState } from "preact/hooks";
import { duration } from "../../core/format";
import { useLoaded } from "../../core/live";
import { go, href, place } from "../../core/router";
import type { PageProps } from "../../pages";
import { Empty, Failure, Loading, Shown } from "../../parts/shown";
import { Badge, Time } from "../../parts/values";
import type { Info, Spans } from "../answers";
import { say as title } from "../texts";
import { Conversation, SpanTable, useSpans } from "./conversation";
import { Finds } from "./finds";
import { contextOf, idOf, type Span, type Step, type Tree, withAllThatFollowed } from "./steps";
import { say } from "./texts";
import "./trace.css";

/** The destination of a search: the aggregate or trace that it names, or the finders. */
export function wayOf(text: string): string {
  const wanted = text.trim().replace(/^\//, "");
  const isNamed = /^[0-9a-f]{32}$/.test(wanted) || /^[\w-]+\/\d+$/.test(wanted);
  return isNamed ? `console/trace/${wanted}` : `console/trace?find=${encodeURIComponent(wanted)}`;
}

function Search() {
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const wanted = new FormData(event.currentTarget as HTMLFormElement).get("wanted");
    if (wanted) go(wayOf(String(wanted)));
  };
  return (
    <search>
      <form class="search" onSubmit={submit}>
        <label for="wanted">{say("searchLabel")}</label>
        <span class="row">
          <input
            id="wanted"
            name="wanted"
            type="search"
            required
            placeholder={say("example")}
            defaultValue={place.value.query.get("find") ?? ""}
            autocomplete="off"
          />
          <button type="submit" class="main">
            {say("find")}
          </button>
        </span>
      </form>
    </search>
  );
}

const has = (root: Step, what: (step: Step) => boolean) => withAllThatFollowed(root, "").some(({ step }) => what(step));

/** `only`: the id of the one trace that is wanted. */
function Conversations({ collection, id, only }: { collection: string; id: string; only?: string | undefined }) {
  const [isUnderWay, setUnderWay] = useState(false);
  // Polled: waiting messages and delivered notifications have no events.
  const [tree, again] = useLoaded<Tree>(`/${collection}/${id}/trace`, {
    after: {},
    ...(isUnderWay && { everyMs: 1000 }),
  });
  const { data } = tree.value;
  useEffect(() => setUnderWay(data?.steps.some(root => has(root, step => step.state === "waiting")) ?? false), [data]);
  return (
    <Shown of={tree} onRetry={again}>
      {({ steps, complete, startedAt, hiddenContexts }) => (
        <>
          {!complete && (
            <p class="empty">
              {say("incomplete")} <a href={href(`console/data/${collection}/${id}`)}>{say("allEvents")}</a>
            </p>
          )}
          {hiddenContexts && <p class="empty">{say("hidden", { names: hiddenContexts.join(", ") })}</p>}
          {only && !steps.some(root => has(root, step => step.traceId === only)) && <Empty>{say("notListed")}</Empty>}
          {steps.map((root, i) => {
            if (only && !has(root, step => step.traceId === only)) return null;
            const isOpen = i === 0 || only !== undefined;
            return (
              <Conversation
                key={root.sequence ?? `${root.traceId} ${i}`}
                place={String(i)}
                {...{ root, startedAt, isOpen }}
              />
            );
          })}
        </>
      )}
    </Shown>
  );
}

/** `name`: "order/11" or "orders/11". */
function OfAggregate({ name, only }: { name: string; only?: string | undefined }) {
  const [info, again] = useLoaded<Info>("/actuator/info");
  const context = contextOf(name);
  return (
    <Shown of={info} onRetry={again}>
      {({ collections }) => {
        const found = Object.entries(collections).find(pair => pair.includes(context));
        if (!found)
          return <Empty>{say("noContext", { name: context, all: Object.keys(collections).join(", ") })}</Empty>;
        return <Conversations collection={found[1]} id={idOf(name)} only={only} />;
      }}
    </Shown>
  );
}

// The journal is searched by aggregate, so the spans are used to find one that took part.
function OfTrace({ id }: { id: string }) {
  const { data, problem, loading } = useSpans(id).value;
  if (loading) return <Loading />;
  if (problem?.status === 404) return <Empty>{say("gone")}</Empty>;
  if (!data) return problem ? <Failure problem={problem} /> : null;
  const requests = new Set(data.spans.filter(span => span.kind === "request").map(span => span.spanId));
  const ended = ({ kind, parentSpanId = "" }: Span) =>
    kind === "commit" || kind === "timer" || (kind === "rejection" && requests.has(parentSpanId));
  const first = data.spans.find(span => ended(span) && idOf(span.aggregate ?? ""))?.aggregate;
  return first ? <OfAggregate name={first} only={id} /> : <SpanTable traceId={id} />;
}

function Recent() {
  const [spans, again] = useLoaded<Spans>("/actuator/traces", { after: {} });
  return (
    <Shown of={spans} onRetry={again}>
      {data => {
        const requests = data.spans.filter(span => span.kind === "request").slice(0, 20);
        if (requests.length === 0) return <Empty>{say("recentEmpty")}</Empty>;
        return (
          <div class="table">
            <table class="recent">
              <caption>{say("recent")}</caption>
              <tbody>
                {requests.map(({ spanId, traceId, name, note, failed, startUs, durationUs }) => (
                  <tr key={spanId}>
                    <td>
                      <a href={href(`console/trace/${traceId}`)}>{name}</a>
                    </td>
                    <td>
                      <Badge tone={failed ? "bad" : "good"}>{note?.replace("status=", "") ?? "–"}</Badge>
                    </td>
                    <td class="number">{duration(durationUs / 1000)}</td>
                    <td>
                      <Time at={new Date(startUs / 1000).toISOString()} />
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        );
      }}
    </Shown>
  );
}

function Wanted({ name }: { name: string }) {
  const found = place.value.query.get("find");
  if (/^[0-9a-f]{32}$/.test(name)) return <OfTrace id={name} />;
  if (name) return <OfAggregate name={name} only={place.value.query.get("trace") ?? undefined} />;
  return found ? <Finds wanted={found} /> : <Recent />;
}

export default function Trace({ rest }: PageProps) {
  return (
    <>
      <h1>
        {title("trace")} {rest && <code>{rest}</code>}
      </h1>
      <Search />
      <Wanted name={rest} />
    </>
  );
}
