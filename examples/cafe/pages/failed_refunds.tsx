// Failed refunds of any day, which need a manager's action.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { type Numbered, readAll } from "crema-web/core/rows";
import { Act, Sure } from "crema-web/parts/act";
import { explained } from "crema-web/parts/notices";
import { Failure } from "crema-web/parts/shown";
import { money } from "./in_shop";
import type { components } from "./schema";
import { say } from "./staff_texts";

type Checkout = components["schemas"]["checkout"] & Numbered;

const owed = ({ refundDue, waived, refunds }: Checkout) =>
  refunds.reduce((left, { status, amount }) => (status === "Failed" ? left : left - amount), refundDue - waived);

export function FailedRefunds() {
  const [failed, again] = useLoaded("/checkouts/search/findByRefundStatus?refundStatus=Failed", {
    read: readAll<Checkout>,
    after: anyEventOf("checkout"),
  });
  const { data = [], problem } = failed.value;
  if (data.length === 0) return problem?.status ? <Failure problem={problem} onRetry={again} /> : null;
  const act =
    ({ id }: Checkout, action: string) =>
    () =>
      explained(request("POST", `/checkouts/${id}/${action}`, { body: {} }), {
        conflict: say("changedMeanwhile"),
      }).then(again);
  return (
    <section class="card warning not-printed" aria-label={say("failedRefunds")}>
      <b>{say("failedRefunds")}</b>
      <ul class="entries">
        {data.map(checkout => (
          <li key={checkout.id} class="row">
            <span class="grows">
              <a href={href(`receipts?order=${checkout.id}`)}>{say("orderNumber", { id: checkout.id })}</a>
              <small>{say("stillOwed", { amt: money(owed(checkout)) })}</small>
            </span>
            <Act onAct={act(checkout, "retry-refund")}>{say("retryRefund")}</Act>
            <Sure
              kind="plain"
              question={say("waiveIt", { amt: money(owed(checkout)) })}
              costs={say("waiveCosts")}
              onAct={act(checkout, "waive-refund")}
            >
              {say("waive")}
            </Sure>
          </li>
        ))}
      </ul>
    </section>
  );
}
