// The shop as its manager has set it up. A page that shows money or days waits until that is known.

import { signal } from "@preact/signals";
import type { ComponentType } from "preact";
import { money as inCurrency, nodeCurrency } from "../../../web/core/format";
import { useLoaded } from "../../../web/core/live";
import { read } from "../../../web/core/node";
import { hasRole } from "../../../web/core/session";
import { dayInShop, shopZone } from "../../../web/core/shop_time";
import type { PageProps } from "../../../web/pages";
import { type Numbered, rowsOf } from "../../../web/parts/numbered";
import { Shown } from "../../../web/parts/shown";
import { minorUnitsOf } from "./minor_units";
import type { components } from "./schema";

export type SetUp = components["schemas"]["shop"];

export const setUp = signal<SetUp | undefined>(undefined);

export const currency = () => setUp.value?.currency ?? nodeCurrency;
export const timeZone = () => setUp.value?.timeZone ?? shopZone;
export const today = () => dayInShop(new Date(), timeZone());

/** An amount as the node has it. */
export const money = (amount: number) => inCurrency(amount / minorUnitsOf(currency()), currency());

async function readSetUp(path: string, end: AbortSignal): Promise<true> {
  [setUp.value] = rowsOf<SetUp & Numbered>(await read(path, end));
  return true;
}

export const inShop = (Page: ComponentType<PageProps>) =>
  function InShop(props: PageProps) {
    const [loaded, again] = useLoaded("/shops", {
      read: readSetUp,
      ...(hasRole("manager") && { after: { when: event => event.context === "shop" } }),
    });
    return (
      <Shown of={loaded} onRetry={again}>
        {() => <Page {...props} />}
      </Shown>
    );
  };
