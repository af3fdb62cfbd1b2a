// An external service: why its calls are held, how they are resumed, and how one is resolved by hand.

import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { Sure } from "../../parts/act";
import { Form, type Values } from "../../parts/form";
import { notify } from "../../parts/notices";
import { Empty, Shown } from "../../parts/shown";
import type { Calls } from "../answers";
import { say } from "./call_texts";

const post = (path: string, body: object = {}) => request("POST", `/actuator/calls/${path}`, { body });

export function Service({ name }: { name: string }) {
  const [calls, again] = useLoaded<Calls>(`/actuator/calls?context=${name}`, { everyMs: 2000 });
  const service = calls.value.data?.services.find(one => one.name === name);
  const resume = () => post(`resume?service=${name}`).finally(again);
  return (
    <section>
      <h3>{say("service")}</h3>
      <p>{say("about")}</p>
      {(["missingSetting", "rejection", "unauthorized"] as const).map(
        cause =>
          service?.[cause] && (
            <p key={cause} class="bad">
              {say(cause, { why: service[cause] })}
            </p>
          ),
      )}
      {service?.state === "paused" && (
        <>
          <p class="bad">{say("pausedMeans")}</p>
          <Sure kind="main" question={say("resumeSure", { name })} onAct={resume} done={say("resumed")}>
            {say("resume")}
          </Sure>
        </>
      )}
    </section>
  );
}

export function Resolution({ id, onEnd }: { id: string; onEnd: () => void }) {
  const [found, again] = useLoaded<Calls>(`/actuator/calls?id=${id}`);
  const resolve = (how: object) => post(`${id}/resolve`, how).then(onEnd);
  const withResponse = (response: Values) => resolve({ response }).then(() => notify(say("resolved")));
  const fields = [
    { name: "status", label: say("status"), kind: "number", required: true, min: 200, max: 599, value: 200 },
    { name: "body", label: say("body"), kind: "text" },
  ] as const;
  return (
    <Shown of={found} onRetry={again}>
      {({ calls: [call] }) =>
        call ? (
          <section class="card">
            <h4>{say("resolveOne", { call: call.call, aggregate: call.aggregate })}</h4>
            <p>
              {say("resolveHow", { name: call.service })} <code>{call.key}</code>
            </p>
            <Form fields={fields} send={say("withResponse")} onSend={withResponse} />
            <p class="row">
              <Sure
                question={say("unknownSure")}
                costs={say("unknownCosts")}
                onAct={() => resolve({ result: "unknown" })}
                done={say("resolved")}
              >
                {say("asUnknown")}
              </Sure>
              <button type="button" class="quiet" onClick={onEnd}>
                {say("close")}
              </button>
            </p>
          </section>
        ) : (
          <Empty>{say("ended")}</Empty>
        )
      }
    </Shown>
  );
}
