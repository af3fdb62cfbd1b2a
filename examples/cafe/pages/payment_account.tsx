// For the owner: whether the account at the payment provider works, in the provider's own words.

import { exactTime, parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { read, request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { Act } from "crema-web/parts/act";
import { Badge } from "crema-web/parts/values";
import type { Product } from "./basket";
import { timeZone } from "./in_shop";
import { say } from "./payment_texts";
import type { components } from "./schema";

type Account = components["schemas"]["paymentAccount"] & WithId;

const parts = ["session", "keyMode", "publicAddress", "webhook"] as const;
const tones = { Unverified: "plain", Pending: "busy", Passed: "good", Failed: "bad" } as const;

const timeOf = (text: string | null) => (text ? exactTime(parseTime(text), timeZone()) : "");
const problemsOf = (account: Account) =>
  (["rejectedCheckouts", "unreadableWebhooks"] as const).filter(kind => account[kind].count > 0);

function useAccount(): Account | undefined {
  const { data } = useLoaded<unknown>("/paymentAccounts", {
    after: anyEventOf("paymentAccount"),
  })[0].value;
  return data ? rowsOf<Account>(data)[0] : undefined;
}

// A price from the menu also checks the shop's currency. Pages may request only their own origin; another one is offered as a link.
async function check(): Promise<void> {
  const prices = rowsOf<Product>(await read("/products")).map(({ price }) => price);
  const [price] = prices.toSorted((a, b) => b.amount - a.amount);
  const { probeUrl } = await request<Account>("POST", "/paymentAccounts", { body: { price } });
  if (new URL(probeUrl).origin === location.origin) await fetch(probeUrl, { redirect: "manual" });
}

const Problems = ({ of }: { of: Account }) => (
  <>
    {problemsOf(of).map(kind => (
      <p key={kind} class="provider-words">
        <b class="bad">{say(kind, { count: of[kind].count, time: timeOf(of[kind].lastAt) })}</b> {of[kind].lastReason}
      </p>
    ))}
  </>
);

const Findings = ({ of }: { of: Account }) => (
  <>
    <p class="muted">
      {say("checkedAt", { time: timeOf(of.checkedAt) })}
      <br />
      {say(of.mode)}
    </p>
    <ul class="entries" aria-live="polite">
      {parts.map(part => (
        <li key={part}>
          <span class="grows provider-words">
            {say(part)} <small>{of[part].result !== "Passed" && of[part].detail}</small>
            {part === "publicAddress" && of[part].result === "Unverified" && (
              <a href={of.probeUrl} target="_blank" rel="noreferrer">
                {say("openAddress", { origin: new URL(of.probeUrl).origin })}
              </a>
            )}
          </span>
          <Badge tone={tones[of[part].result]}>{say(of[part].result)}</Badge>
        </li>
      ))}
    </ul>
  </>
);

export function PaymentCheck() {
  const account = useAccount();
  return (
    <div class="stack">
      {account && <Problems of={account} />}
      {account?.checkedAt && <Findings of={account} />}
      <Act disabled={account?.check === "Pending"} onAct={check}>
        {say("check")}
      </Act>
      <small>{say("checkHint")}</small>
    </div>
  );
}

/** Shown until a check has passed. */
export function PaymentProblems() {
  const account = useAccount();
  if (!account || problemsOf(account).length === 0) return null;
  return (
    <section class="card not-printed" role="alert">
      <Problems of={account} />
      <a href={href("set-up")}>{say("check")}</a>
    </section>
  );
}
