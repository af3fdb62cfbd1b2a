// The barista's board: what is new, what is being made, what is ready. One tap moves a drink on.

import type { Numbered } from "../../../web/core/rows";
import { TitleWithBell } from "../../../web/parts/bell";
import { Board, type BoardRows, type Column, useBoardRows } from "../../../web/parts/board";
import { Time } from "../../../web/parts/values";
import { Cup, nameOf } from "./menu";
import type { components } from "./schema";
import { say } from "./texts";
import "./barista.css";

type Row = components["schemas"]["drink"];
type Drink = Pick<Row, "productName" | "qty" | "createTime" | "status"> & Numbered;

const open: readonly Row["status"][] = ["PaymentApproved", "Receipted", "Made"];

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
      <TitleWithBell title={say("barista")} context="drink" ordered="DrinkOrdered" canceled="DrinkCanceled" />
      <Board label={say("columns")} of={drinks} columns={columnsOf(drinks)}>
        {What}
      </Board>
    </div>
  );
}
