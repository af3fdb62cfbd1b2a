// The barista's board: drinks that are new, in progress, or made since the page was opened. One tap advances a drink.

import type { NodeEvent } from "crema-web/core/events";
import { eventsOf, useEvents } from "crema-web/core/live";
import type { WithId } from "crema-web/core/rows";
import { TitleWithBell } from "crema-web/parts/bell";
import { Board, type BoardRows, type Column, useBoardRows } from "crema-web/parts/board";
import { Time } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { Cup, nameOf } from "./menu";
import type { components } from "./schema";
import { say } from "./texts";
import "./barista.css";

type Row = components["schemas"]["drink"];
type Drink = Pick<Row, "productName" | "qty" | "createTime" | "status"> & WithId;

const MADE_MAX = 20;

const open: readonly Row["status"][] = ["PaymentApproved", "Receipted"];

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

/** The newest first. Each event carries its drink. */
function useMade(): readonly Drink[] {
  const [made, setMade] = useState<readonly Drink[]>([]);
  useEvents(eventsOf("drink"), ({ events }) => {
    const more = events.filter((event): event is NodeEvent & Drink => event.eventType === "Made").reverse();
    const isOlder = (drink: Drink) => more.every(({ id }) => id !== drink.id);
    if (more.length > 0) setMade(now => [...more, ...now.filter(isOlder)].slice(0, MADE_MAX));
  });
  return made;
}

function columnsOf(drinks: BoardRows<Drink>, made: readonly Drink[]): readonly Column<Drink>[] {
  const { moveTo } = drinks;
  return [
    {
      title: say("new"),
      ...drinks.in("PaymentApproved"),
      empty: say("newEmpty"),
      move: { word: say("start"), act: moveTo("Receipted"), done: say("started") },
    },
    {
      title: say("making"),
      ...drinks.in("Receipted"),
      empty: say("makingEmpty"),
      move: { word: say("finish"), act: moveTo("Made"), done: say("ready") },
    },
    { title: say("ready"), rows: made, total: made.length, empty: say("readyEmpty") },
  ];
}

export default function Barista() {
  const drinks = useBoardRows<Drink>("drinks", "drink", open);
  const made = useMade();
  return (
    <>
      <TitleWithBell title={say("barista")} context="drink" ordered="DrinkOrdered" canceled="DrinkCanceled" />
      <Board label={say("columns")} of={drinks} columns={columnsOf(drinks, made)}>
        {What}
      </Board>
    </>
  );
}
