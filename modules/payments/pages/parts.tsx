// What the lists of the provider's book share.

import { money as inCurrency } from "crema-web/core/format";
import { type Money, toMajor } from "crema-web/core/money";
import { href } from "crema-web/core/router";
import type { SlotProps } from "crema-web/parts/slot";
import { Badge } from "crema-web/parts/values";
import { say } from "./texts";

export type Host = SlotProps["providerBook"];
export type Mode = "Test" | "Live";

export const money = (value: Money) => inCurrency(toMajor(value), value.currency);

export const TestBadge = ({ mode }: { mode: Mode }) => (mode === "Test" ? <Badge>{say("test")}</Badge> : null);

const WITHOUT_ORDER_FROM = 2 ** 48; // unmatched_number_min

/** The order, if there is one, and the id to search for in the provider's dashboard. */
export const Subject = ({ number, providerId, host }: { number: number; providerId: string; host: Host }) => (
  <small class="row">
    {number < WITHOUT_ORDER_FROM && (
      <a href={href(host.orderPath?.(number) ?? `console/trace/checkout/${number}`)}>{say("order", { number })}</a>
    )}
    <code>{providerId}</code>
  </small>
);
