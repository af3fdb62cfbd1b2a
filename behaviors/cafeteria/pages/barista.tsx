// The barista's board: what is new, what is being made, what is ready. One tap moves a drink on.

import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { eventsOf, useEvents } from "../../../web/core/live";
import type { Numbered } from "../../../web/core/rows";
import { Board, type BoardRows, type Column, useBoardRows } from "../../../web/parts/board";
import { Time } from "../../../web/parts/values";
import { Cup, nameOf } from "./menu";
import type { components } from "./schema";
import { say } from "./texts";
import "./barista.css";

const QUIET_MS = 1500; // between two rings of the bell, however many drinks come

const isBellOn = signal(globalThis.localStorage?.getItem("crema.bell") !== "off");
const isBellAllowed = signal(false);

let sound: AudioContext | undefined;
let rangAt = 0;

function switchBell(): void {
  isBellOn.value = !isBellOn.value;
  localStorage.setItem("crema.bell", isBellOn.value ? "on" : "off");
}

/** To be called when the page is touched. */
async function allowBell(): Promise<void> {
  sound ??= new AudioContext();
  await sound.resume();
  isBellAllowed.value = sound.state === "running";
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

function ring(): void {
  if (!sound || !isBellOn.value || Date.now() - rangAt < QUIET_MS) return;
  rangAt = Date.now();
  strike(sound, 1318, sound.currentTime);
  strike(sound, 1046, sound.currentTime + 0.25);
}

type Row = components["schemas"]["drink"];
type Drink = Pick<Row, "productName" | "qty" | "createTime" | "status"> & Numbered;

const open: readonly Row["status"][] = ["PaymentApproved", "Receipted", "Made"];

/** Rings when a drink is ordered. Browsers are silent until somebody has touched the page. */
function Bell() {
  useEvents(eventsOf("drink"), ({ events }) => {
    if (events.some(({ eventType }) => eventType === "DrinkOrdered")) ring();
  });
  useEffect(() => {
    const end = new AbortController();
    for (const name of ["pointerdown", "keydown"])
      addEventListener(name, () => void allowBell(), { once: true, signal: end.signal });
    return () => end.abort();
  }, []);
  return (
    <>
      {/* It keeps its room: the touch that it asks for is meant for what stands below. */}
      <small class={isBellOn.value && !isBellAllowed.value ? "" : "said"}>{say("bellWaits")}</small>
      <button type="button" aria-pressed={isBellOn.value} onClick={switchBell}>
        {say(isBellOn.value ? "bellOn" : "bellOff")}
      </button>
    </>
  );
}

function What({ id, productName, qty, createTime }: Drink) {
  return (
    <span class="a-drink">
      <Cup product={productName} size={40} />
      <span>
        <strong>
          {nameOf(productName)} ×&nbsp;{qty}
        </strong>
        <small>
          #{id}, <Time at={createTime} />
        </small>
      </span>
    </span>
  );
}

function columnsOf(drinks: BoardRows<Drink>): readonly Column<Drink>[] {
  const { moveTo } = drinks;
  return [
    {
      title: say("new"),
      ...drinks.in("PaymentApproved"),
      empty: say("newEmpty"),
      move: {
        word: say("start"),
        act: moveTo("Receipted"),
        done: say("started"),
        back: { word: say("putBack"), act: moveTo("PaymentApproved") },
      },
    },
    {
      title: say("making"),
      ...drinks.in("Receipted"),
      empty: say("makingEmpty"),
      move: { word: say("finish"), act: moveTo("Made"), done: say("ready") },
    },
    {
      title: say("ready"),
      ...drinks.in("Made"),
      empty: say("readyEmpty"),
      move: { word: say("handOver"), act: moveTo("HandedOver"), done: say("handedOver") },
    },
  ];
}

export default function Barista() {
  const drinks = useBoardRows<Drink>("drinks", "drink", open);
  return (
    <div class="barista">
      <div class="row">
        <h1>{say("barista")}</h1>
        <Bell />
      </div>
      <Board label={say("columns")} of={drinks} columns={columnsOf(drinks)}>
        {What}
      </Board>
    </div>
  );
}
