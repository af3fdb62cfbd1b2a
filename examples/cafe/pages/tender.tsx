// Takes a payment at the counter.

import type { Money } from "crema-web/core/money";
import { Act } from "crema-web/parts/act";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { AmountInput, amountIn } from "./amount_input";
import { likelyCash } from "./counting";
import { asMoney, money } from "./in_shop";
import { OutsideHours } from "./staff_orders";
import { say } from "./staff_texts";

export interface Payment {
  readonly paymentMethod: "Cash" | "Terminal" | "Provider";
  readonly cashReceived?: Money;
  readonly ignoreOpeningHours?: boolean;
}

interface Props {
  readonly due: number;
  readonly onPay: (payment: Payment) => Promise<unknown>;
}

function Cash({ due, onPay }: Props) {
  const [typed, type] = useState("");
  const other = amountIn(typed);
  const take =
    (received = due) =>
    () =>
      onPay({ paymentMethod: "Cash", cashReceived: asMoney(received) });
  return (
    <>
      <div class="other-cash">
        <AmountInput label={say("cashReceived")} typed={typed} onType={type} />
        <Act disabled={other === undefined || other < due} onAct={take(other)}>
          {say("takeCash")}
        </Act>
      </div>
      <output>
        {other !== undefined && say(other < due ? "stillDue" : "changeIs", { amt: money(Math.abs(other - due)) })}
      </output>
      <div class="quick-cash">
        <Act kind="main" onAct={take()}>
          {say("exact")}
        </Act>
        {likelyCash(due).map(amount => (
          <Act key={amount} onAct={take(amount)}>
            {money(amount)}
          </Act>
        ))}
      </div>
    </>
  );
}

// Neither the first row of a method nor its last records a payment: the second tap of a double tap lands there.
export function Tender({ due, onPay, offersProvider = false }: Props & { offersProvider?: boolean }) {
  const [method, choose] = useState<"Cash" | "Terminal">();
  const [outsideHours, setOutsideHours] = useState<Payment>();
  const back = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => back.current?.focus(), [method, outsideHours]);
  const pay = (payment: Payment) =>
    onPay(payment).catch(why => (why instanceof OutsideHours ? setOutsideHours(payment) : Promise.reject(why)));
  if (!method && !outsideHours)
    return (
      <div class="large-buttons">
        <button type="button" class="main" onClick={() => choose("Cash")}>
          {say("Cash")}
        </button>
        <button type="button" class="main" onClick={() => choose("Terminal")}>
          {say("Terminal")}
        </button>
        {offersProvider && (
          <Act kind="main" onAct={() => pay({ paymentMethod: "Provider" })}>
            {say("byQrCode")}
          </Act>
        )}
      </div>
    );
  const confirm = (question: string, answer: string, payment: Payment) => (
    <>
      <p class="instruction" role="alert">
        {question}
      </p>
      <Act kind="main" onAct={() => pay(payment)}>
        {answer}
      </Act>
    </>
  );
  const goBack = () => {
    choose(undefined);
    setOutsideHours(undefined);
  };
  return (
    <div class="tender">
      {outsideHours && confirm(say("outsideHours"), say("sellAnyway"), { ...outsideHours, ignoreOpeningHours: true })}
      {!outsideHours && method === "Cash" && <Cash due={due} onPay={pay} />}
      {!outsideHours &&
        method === "Terminal" &&
        confirm(say("collectTerminal", { amt: money(due) }), say("cardApproved"), { paymentMethod: "Terminal" })}
      <button type="button" ref={back} onClick={goBack}>
        {say("back")}
      </button>
    </div>
  );
}

export const Total = ({ label = say("total"), amt }: { label?: string; amt: number }) => (
  <p class="due">
    <span>{label}</span> <b>{money(amt)}</b>
  </p>
);
