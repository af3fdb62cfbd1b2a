// The shop's settings. Pages that show money or dates wait until they are loaded.

import { signal } from "@preact/signals";
import { money as inCurrency } from "crema-web/core/format";
import { anyEventOf, LOADING, type Loaded, useLoaded } from "crema-web/core/live";
import { type Money, toMajor } from "crema-web/core/money";
import { partialAnswersOf, read } from "crema-web/core/node";
import { newKey } from "crema-web/core/pending_requests";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { hasRole, signInNeeded } from "crema-web/core/session";
import { nodeTimeZone } from "crema-web/core/site";
import type { PageProps, Storefront } from "crema-web/pages";
import { Shown } from "crema-web/parts/shown";
import type { ComponentType } from "preact";
import { asGuest } from "./as_guest";
import { businessDay } from "./counting";
import type { components } from "./schema";
import { say } from "./texts";

export type SetUp = components["schemas"]["shop"];

/** Undefined until the café is set up. */
export const setUp = signal<SetUp | undefined>(undefined);

export const currency = () => setUp.value?.currency ?? "";
export const timeZone = () => setUp.value?.timeZone ?? nodeTimeZone;

/** The business day by this device's clock. */
export const today = () => businessDay(new Date(), timeZone(), setUp.value?.dayEndsAt);

/** For a new café: the node's time zone if one was configured, or else the browser's. */
export const likelyTimeZone = () =>
  nodeTimeZone === "UTC" ? Intl.DateTimeFormat().resolvedOptions().timeZone : nodeTimeZone;

export const asMoney = (amount: number): Money => ({ amount, currency: currency() });

/** "₩4,500". A number is an amount in minor units of the shop's currency. */
export const money = (value: Money | number): string =>
  typeof value === "number" ? money(asMoney(value)) : inCurrency(toMajor(value), value.currency);

async function readSetUp(path: string, end: AbortSignal): Promise<true> {
  const partialBefore = partialAnswersOf(end);
  const [row] = rowsOf<SetUp & WithId>(await read(path, end));
  if (row || partialAnswersOf(end) === partialBefore) setUp.value = row; // else it may be in the missing shard
  return true;
}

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
  if (!isNeeded) return undefined;
  if (reading[0].value.loading) return "loading";
  return { name: setUp.value?.name ?? say("cafe"), home: homePage() };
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
