// A customer's own rows. Everything derived from a mission carries the mission's id, and the customer's.

import type { NodeEvent } from "crema-web/core/events";
import { Me } from "crema-web/parts/me";
import type { ComponentChildren } from "preact";
import { say } from "./texts";

export const isOf = (customer: string) => (event: NodeEvent) => event.customerId === Number(customer);

export function Customer({ children }: { children: (customer: string) => ComponentChildren }) {
  return (
    <Me field="customerId" label={say("customer")} kind="number" hint={say("customerHint")}>
      {children}
    </Me>
  );
}
