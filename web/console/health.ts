// The node's health, and what it says about microservices.

import { useLoaded } from "../core/live";
import { asProblem, read } from "../core/node";
import type { Health, Microservice } from "./answers";

// A node that is DOWN returns 503 with a valid report.
const readHealth = (path: string, end: AbortSignal) =>
  read<Health>(path, end).catch(why => {
    const health = asProblem(why).answer as Health | undefined;
    if (typeof health?.status !== "string") throw why;
    return health;
  });

export const useHealth = (everyMs: number) => useLoaded("/actuator/health", { read: readHealth, everyMs })[0];

/** Empty if the system is not split. */
export const microservicesIn = (health: Health | undefined): readonly Microservice[] =>
  health?.components.cluster?.microservices ?? [];

export const downIn = (health: Health | undefined) => microservicesIn(health).filter(({ status }) => status === "DOWN");
