// The bell of a board: one sound for new work, another for work that was canceled. Browsers play no sound before a user gesture.

import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { NodeEvent } from "../core/events";
import { eventsOf, useEvents } from "../core/live";
import { notify } from "./notices";
import { say } from "./texts";
import "./bell.css";

const QUIET_MS = 1500; // between two rings of one sound, however many events come

// In hertz. The sounds differ in pitch and number of notes, so they can be told apart by ear.
const sounds = { ordered: [1318, 1046], canceled: [523, 440, 349] };
type Sound = keyof typeof sounds;

const isBellOn = signal(globalThis.localStorage?.getItem("crema.bell") !== "off");
const isBellAllowed = signal(false);

let audio: AudioContext | undefined;
const rangAt: Record<Sound, number> = { ordered: 0, canceled: 0 };

function switchBell(): void {
  isBellOn.value = !isBellOn.value;
  localStorage.setItem("crema.bell", isBellOn.value ? "on" : "off");
}

/** Enables sound. Call it from a user gesture, because browsers reject it otherwise. */
async function allowBell(): Promise<void> {
  audio ??= new AudioContext();
  await audio.resume();
  isBellAllowed.value = audio.state === "running";
}

function strike(context: AudioContext, hertz: number, at: number): void {
  const tone = new OscillatorNode(context, { type: "triangle", frequency: hertz });
  const loudness = new GainNode(context, { gain: 0 });
  loudness.gain.setValueAtTime(0.4, at);
  loudness.gain.exponentialRampToValueAtTime(0.001, at + 0.9);
  tone.connect(loudness).connect(context.destination);
  tone.start(at);
  tone.stop(at + 0.9);
}

function ring(sound: Sound): void {
  if (!audio || !isBellOn.value || Date.now() - rangAt[sound] < QUIET_MS) return;
  rangAt[sound] = Date.now();
  for (const [i, hertz] of sounds[sound].entries()) strike(audio, hertz, audio.currentTime + 0.25 * i);
}

/** `ordered` and `canceled` name the event types of the context that ring the two sounds. */
interface Props extends Readonly<Record<Sound, string>> {
  readonly title: string;
  readonly context: string;
  /** Returns the number that a card shows, if that differs from the row's id. */
  readonly numberOf?: (id: unknown) => number | undefined;
  /** Whether an `ordered` event puts a card on the board. By default, each does. */
  readonly isWork?: (event: NodeEvent) => boolean;
}

export function TitleWithBell({ title, context, ordered, canceled, numberOf, isWork = () => true }: Props) {
  useEvents(eventsOf(context), ({ events }) => {
    const of = (type: string) => events.filter(event => event.context === context && event.eventType === type);
    if (of(ordered).some(isWork)) ring("ordered");
    const ids = of(canceled).map(({ id }) => numberOf?.(id) ?? `#${id}`);
    if (ids.length === 0) return;
    ring("canceled");
    notify(say("wasCanceled", { ids: ids.join(", ") }), "not-done"); // its card is gone
  });
  useEffect(() => {
    const end = new AbortController();
    // A touch counts as a user gesture only when it ends.
    for (const name of ["pointerup", "keydown"]) addEventListener(name, () => void allowBell(), { signal: end.signal });
    return () => end.abort();
  }, []);
  return (
    <div class="row with-bell">
      <h1>{title}</h1>
      {/* The hint keeps its space, so that the first touch does not shift the elements below. */}
      <small class={isBellOn.value && !isBellAllowed.value ? "" : "said"}>{say("bellWaits")}</small>
      <button type="button" aria-pressed={isBellOn.value} onClick={switchBell}>
        {say(isBellOn.value ? "bellOn" : "bellOff")}
      </button>
    </div>
  );
}
