// The barista's board: new, in-progress and ready drinks. One tap advances a drink.

import { parseTime } from "crema-web/core/format";
import { TitleWithBell } from "crema-web/parts/bell";
import { Board, type BoardRows, type Column } from "crema-web/parts/board";
import { now } from "crema-web/parts/values";
import { say as sayBasket } from "./basket_texts";
import { latestDay } from "./counting";
import { type Drink, useDrinks } from "./drinks";
import { today } from "./in_shop";
import { dayName } from "./months";
import { ProductName } from "./product_name";
import { say } from "./staff_texts";
import "./staff.css";
import "./barista.css";

const LATE_MINUTES = 10;

function Waited({ since }: { since: Date }) {
  const count = Math.max(0, Math.floor((now.value.getTime() - since.getTime()) / 60_000));
  return (
    <time dateTime={since.toISOString()} class={count >= LATE_MINUTES ? "bad" : "muted"}>
      {count < 100 ? say("minutes", { count }) : say("hours", { count: Math.floor(count / 60) })}
    </time>
  );
}

/** A ticket from before the `latest` day shows its day: another ticket may have the same number. */
function Ticket({ drink, latest }: { drink: Drink; latest: string }) {
  const { pickupNumber, day, createTime, lines, note, dining, status, paymentMode } = drink;
  // Ready-made products appear only when there is something to hand over.
  const shown = lines
    .map(line => ({ ...line, qty: line.qty - line.refundedQty }))
    .filter(({ qty, readyMade }) => qty > 0 && (!readyMade || status === "Made"));
  return (
    <span class="ticket">
      <span class="ticket-head">
        <strong>{pickupNumber}</strong>
        <span class={dining === "TakeAway" ? "take-away" : ""}>{sayBasket(dining)}</span>
        <Waited since={parseTime(createTime)} />
      </span>
      {day && day < latest && <mark>{dayName(day)}</mark>}
      {paymentMode === "Test" && <mark>{say("testTicket")}</mark>}
      {shown.map(({ qty, productName, options }, at) => (
        <span key={at} class="ticket-line">
          <b>{qty}</b> <ProductName name={productName} /> <span>{options.map(({ name }) => name).join(" · ")}</span>
        </span>
      ))}
      {note && <span class="order-note">{note}</span>}
    </span>
  );
}

function columnsOf(drinks: BoardRows<Drink>): readonly Column<Drink>[] {
  const { moveTo, moveBy } = drinks;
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
      back: { word: say("putBack"), act: moveTo("PaymentApproved") },
    },
    {
      title: say("ready"),
      ...drinks.in("Made"),
      empty: say("readyEmpty"),
      move: { word: say("handOver"), act: moveTo("HandedOver"), done: say("handedOver") },
      back: { word: say("reopen"), act: moveBy("reopen"), isPossible: ({ _links }) => Boolean(_links?.reopen) },
    },
  ];
}

export default function Barista() {
  const drinks = useDrinks();
  const latest = latestDay(drinks.all, today());
  const numberOf = (id: unknown) => drinks.all.find(drink => drink.id === id)?.pickupNumber;
  return (
    <div class="barista">
      <TitleWithBell
        title={say("barista")}
        context="drink"
        ordered="DrinkOrdered"
        canceled="DrinkVoided"
        isWork={({ status }) => status !== "HandedOver"}
        numberOf={numberOf}
      />
      <Board label={say("columns")} of={drinks} columns={columnsOf(drinks)}>
        {drink => <Ticket drink={drink} latest={latest} />}
      </Board>
    </div>
  );
}
