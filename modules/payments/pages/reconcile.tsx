// Starts the comparison with the payment provider, and says how the last one ended.

import { useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { type AnyRow, rowsOf } from "crema-web/core/rows";
import { Act } from "crema-web/parts/act";
import { say } from "./texts";

function Reconcile() {
  const [list, again] = useLoaded<Parameters<typeof rowsOf>[0]>("/reconciliations", { after: {} });
  const { data } = list.value;
  const status = (data && rowsOf<AnyRow>(data)[0]?.status) as "Running" | "Completed" | "Failed" | undefined;
  const start = () => request("POST", "/reconciliations", { body: {} }).finally(again);
  return (
    <p class="row">
      <Act disabled={status === "Running"} onAct={start}>
        {say("reconcile")}
      </Act>
      <span role="status" class={status === "Failed" ? "bad" : "muted"}>
        {data !== undefined && say(status ? `reconciliation${status}` : "neverReconciled")}
      </span>
    </p>
  );
}

export const Reconciliation = ({ names }: { names: readonly string[] }) =>
  names.includes("provider-payments") ? <Reconcile /> : null;
