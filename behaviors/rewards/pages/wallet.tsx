// A customer's rewards and their status.

import { href } from "crema-web/core/router";
import type { WithId } from "crema-web/core/rows";
import { Cards, useOwnRows } from "crema-web/parts/lists";
import { Badge } from "crema-web/parts/values";
import { Customer, isOf } from "./customer";
import { Gift } from "./gift";
import type { components } from "./schema";
import { say } from "./texts";

type Entry = components["schemas"]["wallet"] & WithId;

function Reward({ id, status }: Entry) {
  const isExchanged = status === "Exchanged";
  return (
    <div class="reward">
      <Gift open={isExchanged} />
      <h2>{say("reward", { id })}</h2>
      {isExchanged ? (
        <Badge tone="good">{say("isExchanged")}</Badge>
      ) : (
        <a class="button main" href={href(`exchange/${id}`)} aria-label={say("exchangeReward", { id })}>
          {say("exchange")}
        </a>
      )}
    </div>
  );
}

function WalletOf({ customer }: { customer: string }) {
  const entries = useOwnRows<Entry>(`/wallets/search/findByCustomerId?customerId=${customer}`, {
    when: isOf(customer),
    underWay: () => undefined,
  });
  return (
    <Cards of={entries} empty={say("noRewards")} next={<a href={href("missions")}>{say("toMissions")}</a>}>
      {Reward}
    </Cards>
  );
}

export default function Wallet() {
  return (
    <>
      <h1>{say("wallet")}</h1>
      <Customer>{customer => <WalletOf customer={customer} />}</Customer>
    </>
  );
}
