// What guests and staff must know about an online payment.

import type { Money } from "crema-web/core/money";
import { Badge } from "crema-web/parts/values";
import { money } from "./in_shop";
import { say } from "./payment_texts";
import type { components } from "./schema";

type Order = components["schemas"]["order"];

export const TestMode = ({ of }: { of: Pick<Order, "paymentMode"> }) =>
  of.paymentMode === "Test" ? <Badge tone="busy">{say("Test")}</Badge> : null;

export const PaymentFailure = ({ of }: { of: Pick<Order, "paymentFailure"> }) =>
  of.paymentFailure ? <p class="bad">{say(of.paymentFailure)}</p> : null;

export const TestPayments = ({ amt }: { amt: Money | null | undefined }) =>
  amt ? <p class="busy">{say("testPayments", { amt: money(amt) })}</p> : null;
