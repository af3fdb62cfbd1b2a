// The disputes that the bank has not decided, with their deadlines.

import { exactTime, parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import type { Money } from "crema-web/core/money";
import { readAll, type WithId } from "crema-web/core/rows";
import { Failure } from "crema-web/parts/shown";
import { type Host, type Mode, money, Subject, TestBadge } from "./parts";
import { say } from "./texts";

interface Dispute {
  readonly providerId: string;
  readonly amount: number;
  readonly status: string;
  readonly reason: string;
  readonly respondBy: string | null;
}

interface Checkout extends WithId {
  readonly price: Money;
  readonly mode: Mode;
  readonly disputes: readonly Dispute[];
}

const undecided = ["NeedsResponse", "UnderReview"];

const readUndecided = async (path: string, end: AbortSignal) =>
  (await Promise.all(undecided.map(status => readAll<Checkout>(`${path}?disputeStatus=${status}`, end)))).flat();

function NextStep({ of: { status, respondBy }, host }: { of: Dispute; host: Host }) {
  if (status === "UnderReview") return <>{say("underReview")}</>;
  const time = respondBy && exactTime(parseTime(respondBy), host.timeZone);
  return <b class="bad">{time ? say("respondBy", { time }) : say("noDeadline")}</b>;
}

export function Disputes({ host }: { host: Host }) {
  const [found, again] = useLoaded("/checkouts/search/findByDisputeStatus", {
    read: readUndecided,
    after: anyEventOf("checkout"),
  });
  const { data = [], problem } = found.value;
  if (data.length === 0) return problem?.status ? <Failure problem={problem} onRetry={again} /> : null;
  return (
    <>
      <h3>{say("disputes")}</h3>
      <ul aria-label={say("disputes")}>
        {data.flatMap(({ id, price, mode, disputes }) =>
          disputes
            .filter(({ status }) => undecided.includes(status))
            .map(dispute => (
              <li key={dispute.providerId}>
                {say("disputed", { amt: money({ ...price, amount: dispute.amount }), reason: dispute.reason })}{" "}
                <NextStep of={dispute} host={host} /> <TestBadge mode={mode} />
                <Subject id={id} providerId={dispute.providerId} host={host} />
              </li>
            )),
        )}
      </ul>
    </>
  );
}
