// The sample menu of a new café, in the user's language.

import { asProblem, read, request } from "crema-web/core/node";
import { language } from "crema-web/core/preferences";
import { rowsOf, type WithId } from "crema-web/core/rows";
import type { Product } from "./basket";
import { asMoney, currency, likelyTimeZone, type SetUp, setUp } from "./in_shop";

type Name = readonly [en: string, ko: string];

interface Priced {
  readonly name: Name;
  readonly cents: number;
}

interface Option extends Priced {
  readonly group?: Name;
}

interface Sample extends Priced {
  readonly category: Name;
  readonly options?: readonly Option[];
  readonly requiredGroups?: readonly Name[];
  readonly readyMade?: boolean;
}

const temperature: Name = ["Temperature", "온도"];
const hot: Option = { name: ["Hot", "핫"], cents: 0, group: temperature };
const iced: Option = { name: ["Iced", "아이스"], cents: 50, group: temperature };
const large: Option = { name: ["Large", "라지"], cents: 100 };
const shot: Option = { name: ["Extra shot", "샷 추가"], cents: 50 };

const coffee = {
  category: ["Coffee", "커피"],
  options: [hot, iced, large, shot],
  requiredGroups: [temperature],
} as const;
const tea = { category: ["Tea", "차"], options: [hot, iced, large], requiredGroups: [temperature] } as const;
const bakery = { category: ["Bakery", "베이커리"], readyMade: true } as const;

const samples: readonly Sample[] = [
  { name: ["Latte", "카페라테"], cents: 450, ...coffee },
  { name: ["Americano", "아메리카노"], cents: 400, ...coffee },
  { name: ["Mocha", "카페모카"], cents: 500, ...coffee },
  { name: ["Flat white", "플랫화이트"], cents: 480, ...coffee },
  { name: ["Green tea", "녹차"], cents: 450, ...tea },
  { name: ["Citron tea", "유자차"], cents: 500, ...tea },
  { name: ["Croissant", "크루아상"], cents: 380, ...bakery },
  { name: ["Scone", "스콘"], cents: 330, ...bakery },
];

const WON_PER_CENT = 10;

const localized = ([en, ko]: Name) => (language.value === "ko" ? ko : en);
const priceOf = ({ cents }: Priced) => asMoney(currency() === "KRW" ? cents * WON_PER_CENT : cents);

// Negative, which no product of the owner's is.
const positionOf = (sample: Sample) => samples.indexOf(sample) - samples.length;

/** The menu is the beginning of the sample menu, as after an interruption. */
export const isPartOfSample = (menu: readonly Product[]) =>
  menu.length < samples.length && menu.every(({ position }, at) => position === at - samples.length);

async function ensureShop(): Promise<void> {
  const [shop] = rowsOf<SetUp & WithId>(await read("/shops"));
  // Both payment providers accept won.
  const body = {
    name: localized(["Café Crema", "카페 크레마"]),
    currency: "KRW",
    timeZone: likelyTimeZone(),
    taxRate: 10,
  };
  setUp.value = shop ?? (await request<SetUp>("POST", "/shops", { body }));
}

async function add(sample: Sample): Promise<void> {
  const body = {
    productName: localized(sample.name),
    price: priceOf(sample),
    category: localized(sample.category),
    position: positionOf(sample),
    options: sample.options?.map(option => ({
      name: localized(option.name),
      price: priceOf(option),
      group: option.group && localized(option.group),
    })),
    requiredGroups: sample.requiredGroups?.map(localized),
    readyMade: sample.readyMade,
  };
  await request("POST", "/products", { body }).catch(why => {
    if (asProblem(why).field !== "productName") throw why; // otherwise, another tab has just added it
  });
}

/** Adds only what is missing, so it can be repeated. */
export async function addSampleMenu(): Promise<void> {
  await ensureShop();
  const menu = rowsOf<Product>(await read("/products"));
  for (const sample of samples)
    if (!menu.some(({ productName }) => sample.name.includes(productName))) await add(sample);
}
