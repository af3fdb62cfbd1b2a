// Tells a manager when guests may be turned away.

import { useLoaded } from "crema-web/core/live";
import { read } from "crema-web/core/node";
import { readAll, type WithId } from "crema-web/core/rows";
import { say } from "./owner_texts";
import type { components } from "./schema";

type Schemas = components["schemas"];

const everyMs = 30_000;

export function GuestLimits() {
  const [health] = useLoaded("/actuator/health", { read: read<{ components: { quotas?: object } }>, everyMs });
  const [quotas] = useLoaded("/guestQuotas", { read: readAll<Schemas["guestQuota"] & WithId>, everyMs });
  const isOverQuota = health.value.data?.components.quotas !== undefined;
  const isCrowded = quotas.value.data?.some(({ unpaid }) => unpaid.some(place => place.reachedLimit));
  if (!isOverQuota && !isCrowded) return null;
  return (
    <section class="card warning not-printed" aria-label={say("guestsLimited")}>
      <b>{say("guestsLimited")}</b>
      {isOverQuota && <p>{say("tooMuchTraffic")}</p>}
      {isCrowded && <p>{say("tooManyUnpaid")}</p>}
    </section>
  );
}
