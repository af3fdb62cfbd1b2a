// An open item: what has happened, and a button for each resolution that the node offers.

import type { Money } from "crema-web/core/money";
import { request } from "crema-web/core/node";
import type { WithId } from "crema-web/core/rows";
import { Sure } from "crema-web/parts/act";
import { explained } from "crema-web/parts/notices";
import { type Host, type Mode, money, Subject, TestBadge } from "./parts";
import { say } from "./texts";

type Resolution = "Accept" | "Refund" | "Offset" | "Waive" | "Exclude";

export interface Item extends WithId {
  readonly collection: "checkouts" | "accountMovements";
  readonly aggregateId: number;
  readonly kind:
    | "UnmatchedPayment"
    | "MissingPayment"
    | "ProviderRefund"
    | "ExcessRefund"
    | "Dispute"
    | "RefundDue"
    | "RefundHeld"
    | "PayoutDifference"
    | "OtherMovement"
    | "RefundStalled"
    | "FailedPayout"
    | "UnreadableMovement";
  /** The provider's amount less ours. */
  readonly amount: Money;
  readonly resolutions: readonly Resolution[];
  readonly explanation: string;
  readonly providerId: string;
  readonly mode: Mode;
}

function describe({ kind, amount }: Item): string {
  const values = { signed: money(amount), amt: money({ ...amount, amount: Math.abs(amount.amount) }) };
  if (amount.amount > 0 && kind === "Dispute") return say("disputeReversed", values);
  if (amount.amount > 0 && (kind === "ProviderRefund" || kind === "ExcessRefund")) return say("refundReversed", values);
  return say(kind, values);
}

function wordingOf({ collection, kind }: Item, resolution: Resolution) {
  if (collection === "accountMovements" || kind === "RefundStalled") return "Acknowledge";
  return resolution === "Refund" && kind === "RefundHeld" ? "RefundAnyway" : resolution;
}

export function OpenItem({ item, host, onSent }: { item: Item; host: Host; onSent: () => void }) {
  const { collection, aggregateId, kind, amount, resolutions, providerId, mode } = item;
  const resolve = (resolution: Resolution) =>
    explained(request("POST", `/${collection}/${aggregateId}/resolve`, { body: { kind, amount, resolution } }), {
      conflict: say("changedMeanwhile"),
    }).finally(onSent);
  return (
    <li class="row">
      <div>
        {describe(item)} {item.explanation && <q>{item.explanation}</q>} <TestBadge mode={mode} />
        <Subject id={aggregateId} providerId={providerId} host={host} />
      </div>
      {resolutions.map(resolution => (
        <Sure
          key={`${resolution} ${amount.amount}`} // a change of the amount withdraws the question
          kind="plain"
          question={say("confirm")}
          costs={say(`${wordingOf(item, resolution)}Means`, { amt: money(amount) })}
          onAct={() => resolve(resolution)}
        >
          {say(wordingOf(item, resolution))}
        </Sure>
      ))}
    </li>
  );
}
