// The responses of the management API.

import type { components } from "../schema";

type Schemas = components["schemas"];

/** The invariants' current sums. */
export type CountedInvariants = Schemas["invariants"];
export type Invariant = CountedInvariants["invariants"][number];
export type Difference = Invariant["differences"][number];

export type Conditions = Schemas["conditions"];
export type Condition = Conditions["conditions"][number];

export type ContextState = Schemas["context"];
export type ConsumerGroup = Schemas["consumerGroup"];

export type Bulkheads = Schemas["circuitBreakers"];
export type Bulkhead = Schemas["circuitBreaker"];
export type Circuit = Bulkhead["state"];
/** The call window when the circuit last opened. */
export type Opened = NonNullable<Bulkhead["opened"]>;

/** A node of the supervision tree. */
export type Supervised = Pick<Schemas["supervised"], "name"> &
  Partial<Omit<Schemas["supervised"], "children">> & { readonly children?: readonly Supervised[] };
/** The actors below a context, at any depth. A context's name and an actor's make its path: "payment/partition-3". */
export const actorsIn = ({ children = [] }: Supervised): Supervised[] =>
  children.flatMap(child => [child, ...actorsIn(child)]);
export type Actors = Schemas["actors"];
export type ActiveActor = Schemas["activeActor"];
export type StuckStep = Schemas["stuckStep"];

export type ClusterState = Schemas["cluster"];
export type ClusterNode = Schemas["clusterNode"];
export type Microservice = Schemas["microservice"];

export type Setting = Schemas["setting"];
export type FigureHistory = Schemas["history"];

export type Info = Schemas["info"];
export type Fault = Schemas["fault"];
export type DeadLetter = Schemas["deadLetter"];
export type BacklogOutcome = Schemas["backlogOutcome"];
export type Losses = Schemas["losses"];
export type Outbox = Schemas["outbox"];
export type Locks = Schemas["locks"];
export type Calls = Schemas["calls"];
export type Schedule = Schemas["schedule"];
export type Spans = Schemas["spans"];
