// Staff requests that place and change orders.

import { Problem, request } from "crema-web/core/node";
import { language } from "crema-web/core/preferences";
import { type WithId, withId } from "crema-web/core/rows";
import { explained, Unsuccessful } from "crema-web/parts/notices";
import { money } from "./in_shop";
import type { Present } from "./present";
import type { components } from "./schema";
import { say } from "./staff_texts";

type Row = Present<components["schemas"]["order"]>;

/** Only a request may leave out the payment method. */
export type Order = Row & Required<Pick<Row, "paymentMethod">> & WithId;

const WAIT_S = 5; // for the receipt, or the provider's page

/** The shop is closed. Staff may sell anyway. */
export class OutsideHours extends Error {}

/** Places an order, or runs one of its actions. The node localizes these rejections for end users. */
export async function send(path: string, body: object, ifMatch?: string): Promise<Order> {
  const asked = request<Order>("POST", path, { body: { ...body, language: language.value }, waitS: WAIT_S, ifMatch });
  try {
    return withId(await explained(asked, { stale: say("changedMeanwhile"), overloaded: say("notNow") }));
  } catch (why) {
    if (!(why instanceof Problem) || why.outcome !== "not-done" || ![409, 422].includes(why.status)) throw why;
    throw why.field === "ignoreOpeningHours" ? new OutsideHours() : new Unsuccessful(why.message, "not-done");
  }
}

/** The instruction for refunding `back` by the order's payment method. */
export function settlement({ status, paymentMethod, paymentMode }: Order, back: number): string {
  if (status === "AwaitingPayment" || paymentMethod === "Counter" || back === 0) return say("nothingPaid");
  if (paymentMode === "Test") return say("returnTest");
  return say(`return${paymentMethod}`, { amt: money(back) });
}
