// The overview: what is wrong, the map of the system with the box that is open, and charts of the last minutes.

import { useLoaded } from "../../core/live";
import { opened } from "../addresses";
import type { Conditions } from "../answers";
import { OpenBox } from "../box/box";
import { say as title } from "../texts";
import { Charts } from "./charts";
import { ConditionList } from "./conditions";
import { SystemMap } from "./map";
import { LOOK_MS, useReports } from "./reports";
import "./overview.css";

export default function Overview() {
  const [conditions] = useLoaded<Conditions>("/actuator/conditions", { everyMs: LOOK_MS });
  const reports = useReports(conditions.value.data?.conditions ?? []);
  const box = opened();
  return (
    <>
      <h1>{title("overview")}</h1>
      <ConditionList of={conditions.value} />
      <SystemMap reports={reports} />
      {box && !reports.isLoading && <OpenBox key={box.address} box={box} reports={reports} />}
      <Charts nodes={reports.cluster?.nodes.map(({ node }) => node) ?? []} />
    </>
  );
}
