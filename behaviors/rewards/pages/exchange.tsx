// Exchanges a reward for a gift. The exchange is atomic, so after a rejection the customer keeps the reward and sees the reason.

import { asProblem, request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import type { PageProps } from "crema-web/pages";
import { Act } from "crema-web/parts/act";
import { useOwnRow } from "crema-web/parts/lists";
import { Empty, Shown } from "crema-web/parts/shown";
import { useState } from "preact/hooks";
import { Gift } from "./gift";
import type { components } from "./schema";
import { say } from "./texts";

type Wallet = components["schemas"]["wallet"];

const reasons = {
  stopped: "giftStopped",
  overloaded: "giftOverloaded",
  "timed-out": "giftTimedOut",
  "participant-failed": "giftFailed",
  conflict: "gotAlready",
} as const;
type Reason = keyof typeof reasons;

const ToWallet = () => <a href={href("wallet")}>{say("toWallet")}</a>;

const Rejected = ({ reason }: { reason: Reason }) => (
  <div class="failure" role="alert">
    <h2>{say("notExchanged")}</h2>
    <p>{say(reasons[reason])}</p>
    {reason !== "conflict" && <p>{say("stillInWallet")}</p>}
  </div>
);

function Offer({ id, onExchanged }: { id: string; onExchanged: () => void }) {
  const [rejected, setRejected] = useState<Reason>();
  const exchange = async () => {
    setRejected(undefined);
    try {
      await request("PATCH", `/wallets/${id}`, { body: { status: "Exchanged" } });
      onExchanged();
    } catch (why) {
      const { kind = "", outcome } = asProblem(why);
      if (outcome === "unknown" || !(kind in reasons)) throw why;
      setRejected(kind as Reason);
    }
  };
  return (
    <>
      <p>{say("exchangeIntro")}</p>
      {rejected && <Rejected reason={rejected} />}
      <p class="row">
        <Act kind="main" onAct={exchange}>
          {say("exchangeNow")}
        </Act>
        <ToWallet />
      </p>
    </>
  );
}

const Received = ({ id }: { id: string }) => (
  <div role="status">
    <h2>{say("giftIsYours")}</h2>
    <p>{say("giftNumber", { id })}</p>
    <ToWallet />
  </div>
);

function OneReward({ id }: { id: string }) {
  const [wallet, readAgain] = useOwnRow<Wallet>(`/wallets/${id}`, {
    when: event => event.context === "wallet" && event.id === Number(id),
    underWay: ({ status }) => (status === "Created" ? `/wallets/${id}` : undefined),
  });
  return (
    <Shown of={wallet} onRetry={readAgain}>
      {({ status }) => (
        <section class="card exchange">
          <Gift open={status === "Exchanged"} />
          {status === "Exchanged" ? <Received id={id} /> : <Offer id={id} onExchanged={readAgain} />}
        </section>
      )}
    </Shown>
  );
}

export default function Exchange({ rest }: PageProps) {
  return (
    <>
      <h1>{rest ? say("reward", { id: rest }) : say("exchange")}</h1>
      {rest ? (
        <OneReward id={rest} />
      ) : (
        <Empty>
          {say("choose")} <ToWallet />
        </Empty>
      )}
    </>
  );
}
