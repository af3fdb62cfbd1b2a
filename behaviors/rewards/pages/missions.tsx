// A customer's missions, and a button to add one. It works even while rewards are unavailable.

import { create, type WithId } from "crema-web/core/rows";
import { Act } from "crema-web/parts/act";
import { Cards, useOwnRows } from "crema-web/parts/lists";
import { notify } from "crema-web/parts/notices";
import { Badge } from "crema-web/parts/values";
import { Customer, isOf } from "./customer";
import type { components } from "./schema";
import { say } from "./texts";

type Mission = components["schemas"]["mission"] & WithId;

async function achieve(customer: string): Promise<Mission> {
  const body = { customerId: Number(customer), status: "Achieved" };
  const mission = await create<Mission>("/missions", body);
  notify(say("achieved", { id: mission.id }));
  return mission;
}

const Achieved = ({ id, rewardId }: Mission) => (
  <>
    <h2>{say("mission", { id })}</h2>
    <Badge tone={rewardId === null ? "busy" : "good"}>{say(rewardId === null ? "rewardFollows" : "rewarded")}</Badge>
  </>
);

function MissionsOf({ customer }: { customer: string }) {
  const missions = useOwnRows<Mission>(`/missions/search/findByCustomerId?customerId=${customer}`, {
    when: isOf(customer),
    underWay: ({ id, rewardId }) => (rewardId === null ? `/missions/${id}` : undefined),
  });
  return (
    <>
      <p>
        <Act kind="main" onAct={() => achieve(customer).then(missions.put)}>
          {say("achieve")}
        </Act>
      </p>
      <Cards of={missions} empty={say("noMissions")}>
        {Achieved}
      </Cards>
    </>
  );
}

export default function Missions() {
  return (
    <>
      <h1>{say("missions")}</h1>
      <p>{say("missionsIntro")}</p>
      <Customer>{customer => <MissionsOf customer={customer} />}</Customer>
    </>
  );
}
