// An animated causal tree of the actors that an order involved.

import { useEffect, useState } from "preact/hooks";
import { contextOf, idOf, type Placed, type Step, type Tree, withAllThatFollowed } from "../console/trace/steps";
import { duration } from "../core/format";
import { say } from "./texts";
import "./picture.css";

/** When an actor and its "on disk" label appear. Actors appear in message order. */
interface Scene {
  readonly appears: number;
  readonly onDisk: number;
  /** The real time since the order arrived, in ms. Undefined if the node no longer has it. */
  readonly onDiskMs: number | undefined;
}

const causeOf = (place: string) => place.slice(0, place.lastIndexOf("."));

/** `steps` are in causal order. The actors of one transaction become durable in one commit, after its last ask. */
export function scenesOf(steps: readonly Placed[]): ReadonlyMap<string, Scene> {
  const at = new Map<string, Step>(steps.map(({ place, step }) => [place, step]));
  const askers = new Map<string, string>(); // position → the coordinator of its transaction
  const last = new Map<string, number>(); // the last that was asked in that transaction
  steps.forEach(({ step, place }, i) => {
    const asker = step.cause === "ask" ? (askers.get(causeOf(place)) ?? place) : place;
    askers.set(place, asker);
    last.set(asker, i);
  });
  const sceneOf = ({ place, step }: Placed, i: number): Scene => {
    const asker = askers.get(place) ?? place;
    return {
      appears: i,
      onDisk: (last.get(asker) ?? i) + 1,
      onDiskMs: step.committedMs ?? at.get(asker)?.committedMs,
    };
  };
  return new Map(steps.map((placed, i) => [placed.place, sceneOf(placed, i)]));
}

const SCENE_MS = 350;

function State({ step, onDiskMs }: { step: Step; onDiskMs: number | undefined }) {
  if (step.state === "waiting") return <small class="busy">… {say("waits")}</small>;
  if (step.state !== "recorded") return <small class="bad">{say("dead")}</small>;
  const isMessage = step.cause === "notification";
  const at = isMessage ? step.handledMs : onDiskMs;
  return (
    <small class="good disk">
      ✓ {say(isMessage ? "delivered" : "onDisk")}
      {at !== undefined && `, ${duration(at)}`}
    </small>
  );
}

function Actor({ step, place, scenes }: { step: Step; place: string; scenes: ReadonlyMap<string, Scene> }) {
  // An actor that sends its own notifications is shown once.
  const isOwnMessage = (next: Step) => next.cause === "notification" && next.aggregate === step.aggregate;
  const hasMark = (kind: string) => step.marks?.some(mark => mark.kind === kind);
  const { appears = 0, onDisk = 0, onDiskMs } = scenes.get(place) ?? {};
  return (
    <li style={{ "--appears": appears, "--on-disk": onDisk }}>
      <div class={`actor ${step.state}`}>
        <small class="how">{say(step.cause)}</small>
        <strong>
          {contextOf(step.aggregate)} {idOf(step.aggregate) && <small>#{idOf(step.aggregate)}</small>}
        </strong>
        {hasMark("crash") && hasMark("restart") && <small class="bad">{say("restarted")}</small>}
        {step.events?.map(name => (
          <code key={name}>{name}</code>
        ))}
        <State step={step} onDiskMs={onDiskMs} />
        {step.steps.filter(isOwnMessage).map(message => (
          <State key={message.sequence} step={message} onDiskMs={undefined} />
        ))}
      </div>
      {!step.steps.every(isOwnMessage) && (
        <ul>
          {step.steps.map(
            (next, i) =>
              isOwnMessage(next) || (
                <Actor key={`${next.aggregate} ${next.message}`} step={next} place={`${place}.${i}`} scenes={scenes} />
              ),
          )}
        </ul>
      )}
    </li>
  );
}

export function Picture({ tree }: { tree: Tree }) {
  const [root] = tree.steps;
  const steps = root ? withAllThatFollowed(root, "0") : [];
  const [isSlow, setSlow] = useState(true);
  // Later steps appear immediately.
  useEffect(() => {
    const timer = setTimeout(setSlow, (steps.length + 2) * SCENE_MS, false);
    return () => clearTimeout(timer);
  }, []);
  if (!root) return null;
  return (
    <ul class="picture" style={{ "--scene": isSlow ? `${SCENE_MS}ms` : "0ms" }}>
      <Actor step={root} place="0" scenes={scenesOf(steps)} />
    </ul>
  );
}
