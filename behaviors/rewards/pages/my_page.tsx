// The progress of a customer's missions, step by step.

import { href } from "crema-web/core/router";
import type { WithId } from "crema-web/core/rows";
import { Cards, useOwnRows } from "crema-web/parts/lists";
import { stepsTo, Way } from "crema-web/parts/way";
import { Customer, isOf } from "./customer";
import type { components } from "./schema";
import { say } from "./texts";

type Row = components["schemas"]["mypage"] & WithId;

const IN_WALLET = 2;

/** The last step that is done: mission, reward, wallet, gift. */
const reached = ({ rewardId, walletId, giftId }: Row): number =>
  [true, rewardId !== null, walletId !== null, giftId !== null].lastIndexOf(true);

function Progress(row: Row) {
  const labels = [say("stepMission"), say("stepReward"), say("stepWallet"), say("stepGift")];
  return (
    <>
      <h2>{say("mission", { id: row.id })}</h2>
      <Way steps={stepsTo(labels, reached(row))} />
      {reached(row) === IN_WALLET && <a href={href(`exchange/${row.id}`)}>{say("exchangeNow")}</a>}
    </>
  );
}

function RowsOf({ customer }: { customer: string }) {
  const rows = useOwnRows<Row>(`/mypages/search/findByCustomerId?customerId=${customer}`, {
    when: isOf(customer),
    underWay: row => (reached(row) < IN_WALLET ? `/missions/${row.id}` : undefined),
  });
  return (
    <Cards of={rows} empty={say("noMissions")} next={<a href={href("missions")}>{say("toMissions")}</a>}>
      {Progress}
    </Cards>
  );
}

export default function MyPage() {
  return (
    <>
      <h1>{say("myPage")}</h1>
      <Customer>{customer => <RowsOf customer={customer} />}</Customer>
    </>
  );
}
