// The shop's settings. Pages that show money or dates wait until they are loaded.

import { signal } from "@preact/signals";
import { dayInShop, money as inCurrency } from "crema-web/core/format";
import { newKey } from "crema-web/core/intents";
import { anyEventOf, LOADING, type Loaded, useLoaded } from "crema-web/core/live";
import { asGuest, partialAnswersOf, read } from "crema-web/core/node";
import { type Numbered, rowsOf } from "crema-web/core/rows";
import { hasRole, signInNeeded } from "crema-web/core/session";
import { nodeCurrency, shopZone } from "crema-web/core/site";
import type { PageProps, Storefront } from "crema-web/pages";
import { Shown } from "crema-web/parts/shown";
import type { ComponentType } from "preact";
import type { components } from "./schema";

// Currencies that do not have two decimal places, from ISO 4217. Intl gives the customary number of digits, which is fewer for some (IQD)
// and may change with the browser's version.
const notTwo: Readonly<Record<number, string>> = {
  0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF",
  3: "BHD IQD JOD KWD LYD OMR TND",
};

/** Minor units per major unit: 100 for "EUR", or 1 without a currency. Amounts are integers in minor units. */
export const minorUnitsOf = (currency: string): number =>
  currency ? 10 ** Number(Object.entries(notTwo).find(([, codes]) => codes.includes(currency))?.[0] ?? 2) : 1;

export type SetUp = components["schemas"]["shop"];

export const setUp = signal<SetUp | undefined>(undefined);

export const currency = () => setUp.value?.currency ?? nodeCurrency;
export const timeZone = () => setUp.value?.timeZone ?? shopZone;
export const today = () => dayInShop(new Date(), timeZone());

/** Formats an amount given in minor units. */
export const money = (amount: number) => inCurrency(amount / minorUnitsOf(currency()), currency());

async function readSetUp(path: string, end: AbortSignal): Promise<true> {
  const partialBefore = partialAnswersOf(end);
  const [row] = rowsOf<SetUp & Numbered>(await read(path, end));
  if (row || partialAnswersOf(end) === partialBefore) setUp.value = row; // else it may be in the missing shard
  return true;
}

/** A café that is set up has a name. Only such a café takes orders from guests. */
export const isCafe = () => Boolean(setUp.value?.name);

// One key per browser, so that its tabs share their streams. No order belongs to it.
function browsingKey(): string {
  const key = localStorage.getItem("crema.browsingKey") ?? newKey();
  localStorage.setItem("crema.browsingKey", key);
  return key;
}

/** For the shop, the menu and its pictures: a reader without a role in the shop reads them as a guest. */
export const publicPath = (path: string) =>
  !signInNeeded.value && hasRole("manager", "barista", "customer") ? path : asGuest(browsingKey(), path);

function homePage(): string {
  if (hasRole("manager", "customer")) return "shop";
  if (hasRole("barista")) return "counter";
  return hasRole("display") ? "wall" : "shop";
}

let reading: ReturnType<typeof useLoaded<true>> = [signal<Loaded<true>>(LOADING), () => undefined];

/** Keeps `setUp` current for all pages. The application calls it before it draws any of them. */
export function useStorefront(isNeeded: boolean): Storefront | "loading" | undefined {
  reading = useLoaded(isNeeded ? "/shops" : undefined, {
    read: (path, end) => readSetUp(publicPath(path), end),
    ...(!signInNeeded.value && hasRole("manager", "barista") && { after: anyEventOf("shop") }),
  });
  if (isNeeded && reading[0].value.loading) return "loading";
  const name = setUp.value?.name;
  return name ? { name, home: homePage() } : undefined;
}

export const inShop = (Page: ComponentType<PageProps>) =>
  function InShop(props: PageProps) {
    const [loaded, again] = reading;
    return (
      <Shown of={loaded} onRetry={again}>
        {() => <Page {...props} />}
      </Shown>
    );
  };
