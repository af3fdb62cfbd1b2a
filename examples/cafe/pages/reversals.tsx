// The voids and refunds of a business day, by the device that made them.

import { parseTime } from "crema-web/core/format";
import { grouped } from "crema-web/core/grouped";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { href } from "crema-web/core/router";
import { readAll, type WithId } from "crema-web/core/rows";
import { texts } from "crema-web/core/texts";
import { Failure } from "crema-web/parts/shown";
import { money, timeZone } from "./in_shop";
import type { components } from "./schema";
import { say as sayStaff } from "./staff_texts";

type Reversal = components["schemas"]["reversal"] & WithId;

const say = texts({
  title: ["Voids and refunds by device", "기기별 취소·환불"],
  total: ["Voids: {voids} · Refunds: {refunds} · Paid back: {amt}", "취소 {voids}건 · 환불 {refunds}건 · 반환 {amt}"],
  unpaid: ["Not paid", "미결제"],
  correction: ["Correction of a refund", "환불 정정"],
  device: ["{name} (device {id})", "{name} (기기 {id})"],
  unknown: ["Without sign-in", "로그인 없음"],
});

function nameOf({ madeBy }: Reversal): string {
  const [, id, name] = madeBy.match(/^device (\d+) \((.*)\)$/s) ?? [];
  if (id && name) return say("device", { id, name });
  return madeBy === "unknown" ? say("unknown") : madeBy;
}

function Entry({ of: { orderId, madeAt, isVoid, paymentMethod, reason, amt } }: { of: Reversal }) {
  const time = parseTime(madeAt).toLocaleTimeString("sv-SE", { timeStyle: "short", timeZone: timeZone() });
  const method = paymentMethod ? sayStaff(paymentMethod) : say("unpaid");
  const kind = amt.amount < 0 ? say("correction") : sayStaff(isVoid ? "void" : "refund");
  return (
    <li>
      <span class="grows">
        <a href={href(`counter?order=${orderId}`)}>{sayStaff("orderNumber", { id: orderId })}</a>{" "}
        <small>{[time, kind, method, reason].filter(Boolean).join(" · ")}</small>
      </span>
      <b>{money(amt)}</b>
    </li>
  );
}

function OfDevice({ name, rows }: { name: string; rows: readonly Reversal[] }) {
  const voids = rows.filter(row => row.isVoid).length;
  const refunds = rows.filter(row => !row.isVoid && row.amt.amount >= 0).length;
  const amt = money(rows.reduce((sum, row) => sum + (row.paymentMethod ? row.amt.amount : 0), 0));
  return (
    <section aria-label={name}>
      <h3>{name}</h3>
      <p class="muted">{say("total", { voids, refunds, amt })}</p>
      <ul class="entries">
        {rows.map(row => (
          <Entry key={row.id} of={row} />
        ))}
      </ul>
    </section>
  );
}

export function Reversals({ day }: { day: string }) {
  const [loaded] = useLoaded(`/reversals/search/findByDay?day=${day}`, {
    read: readAll<Reversal>,
    after: anyEventOf("till"),
  });
  const { data: rows = [], problem } = loaded.value;
  if (rows.length === 0 && !problem) return null;
  return (
    <section class="card" aria-label={say("title")}>
      <h2>{say("title")}</h2>
      {problem && <Failure problem={problem} />}
      {[...grouped(rows, nameOf)].map(([name, own]) => (
        <OfDevice key={name} name={name} rows={own} />
      ))}
    </section>
  );
}
