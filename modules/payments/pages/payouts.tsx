// The latest payouts, each with the parts that it is the sum of.

import { localDay, parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import type { Money } from "crema-web/core/money";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { type Column, Table } from "crema-web/parts/table";
import { type Host, type Mode, money, TestBadge } from "./parts";
import { say } from "./texts";

const parts = [
  ["payments", 1],
  ["refunds", -1],
  ["disputes", -1],
  ["fees", -1],
  ["other", 1],
] as const;

interface Payout extends WithId {
  readonly createdAt: string;
  readonly mode: Mode;
  readonly amount: Money;
  readonly hasFailed: boolean;
  /** Null while the provider has not itemized it. */
  readonly breakdown: Readonly<Record<(typeof parts)[number][0], number>> | null;
}

const columnOf = ([part, sign]: (typeof parts)[number]): Column<Payout> => ({
  title: say(part),
  class: "number",
  cell: ({ amount, breakdown }) => (breakdown ? money({ ...amount, amount: sign * breakdown[part] || 0 }) : "–"), // not -0
});

const paidOut = ({ amount, hasFailed }: Payout) =>
  hasFailed ? <b class="bad">{say("payoutFailed")}</b> : <b>{money(amount)}</b>;

export function Payouts({ host }: { host: Host }) {
  const { data } = useLoaded("/accountMovements?kind=Payout&sort=createdAt,desc&size=7", {
    after: anyEventOf("accountMovement"),
  })[0].value;
  const rows = data ? rowsOf<Payout>(data) : [];
  if (rows.length === 0) return null;
  const date = ({ createdAt, mode }: Payout) => (
    <>
      {localDay(parseTime(createdAt), host.timeZone)} <TestBadge mode={mode} />
    </>
  );
  return (
    <details>
      <summary>{say("payouts")}</summary>
      <Table<Payout>
        label={say("payouts")}
        rows={rows}
        keyOf={({ id }) => id}
        columns={[
          { title: say("date"), cell: date },
          ...parts.map(columnOf),
          { title: say("paidOut"), class: "number", cell: paidOut },
        ]}
      />
    </details>
  );
}
