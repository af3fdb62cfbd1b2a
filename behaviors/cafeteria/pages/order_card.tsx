// One order as its customer sees it: what it is, how far it has come, and the way out of it.

import { Act } from "../../../web/parts/act";
import { type Step, Way } from "../../../web/parts/way";
import { Cup } from "./cup";
import { money } from "./in_shop";
import { nameOf } from "./menu";
import { isRefused, type LiveOrders, type Order } from "./orders";
import { say } from "./texts";
import "./order_card.css";

/** The way of a drink; a canceled one ends early. */
export function stepsOf(status: Order["status"]): readonly Step[] {
  const ordered = say("stepOrdered");
  if (status === "OrderCanceled")
    return [
      { label: ordered, state: "done" },
      { label: say("stepCanceled"), state: "off" },
    ];
  const reached = ["Ordered", "Receipted", "Made", "HandedOver"].indexOf(status);
  const stateOf = (i: number) => (i < reached || status === "Made" ? "done" : i === reached ? "now" : "next");
  return [ordered, say("stepReceipted"), say("stepMade")].map((label, i) => ({ label, state: stateOf(i) }));
}

function News({ status, refused }: { status: Order["status"]; refused: boolean }) {
  if (refused) return <p class="busy">{say("tooLate")}</p>;
  if (status === "OrderCanceled") return <p class="muted">{say("canceled")}</p>;
  if (status === "HandedOver") return <p class="muted">{say("taken")}</p>;
  return status === "Made" ? <p class="good">{say("takeIt")}</p> : null;
}

export function OrderCard({ order, live }: { order: Order; live: LiveOrders }) {
  const { id, productName, qty, amt, status } = order;
  const refused = isRefused(order, live.canceled);
  return (
    <li class="card order arrives">
      <div class="what">
        <Cup product={productName} />
        <div>
          <strong>
            {nameOf(productName)} ×&nbsp;{qty}
          </strong>
          <small>
            #{id} · {money(amt)}
          </small>
        </div>
        {status === "Ordered" && (
          <Act onAct={() => live.cancel(order)} title={say("cancelOrder", { id })}>
            {say("cancel")}
          </Act>
        )}
        {refused && (
          <button type="button" onClick={() => live.forget(id)}>
            {say("understood")}
          </button>
        )}
      </div>
      <Way steps={stepsOf(status)} />
      <div aria-live="polite">
        <News status={status} refused={refused} />
      </div>
    </li>
  );
}
