// What the lists of the provider's ledger share.

import { money as inCurrency } from "crema-web/core/format";
import { type Money, toMajor } from "crema-web/core/money";
import { href } from "crema-web/core/router";
import type { SlotProps } from "crema-web/parts/slot";
import { Badge } from "crema-web/parts/values";
import { say } from "./texts";

export type Host = SlotProps["providerLedger"];
export type Mode = "Test" | "Live";

export const money = (value: Money) => inCurrency(toMajor(value), value.currency);

export const TestBadge = ({ mode }: { mode: Mode }) => (mode === "Test" ? <Badge>{say("test")}</Badge> : null);

const WITHOUT_ORDER_FROM = 2 ** 48; // hashed_id_min

/** The order, if there is one, and the id to search for in the provider's dashboard. */
export const Subject = ({ id, providerId, host }: { id: number; providerId: string; host: Host }) => (
  <small class="row">
    {id < WITHOUT_ORDER_FROM && (
      <a href={href(host.orderPath?.(id) ?? `console/trace/checkout/${id}`)}>{say("order", { id })}</a>
    )}
    <code>{providerId}</code>
  </small>
);
