// The drinks that the shop page offers. The API accepts any product at any price.

import { language } from "crema-web/core/preferences";

export interface Drink {
  /** The API's `productName`. */
  readonly product: string;
  readonly en: string;
  readonly ko: string;
  readonly price: number;
  /** The colors of the drink and its topping. */
  readonly liquid: string;
  readonly foam?: string;
  readonly cold?: boolean;
}

export const drinks: readonly [Drink, ...Drink[]] = [
  { product: "coffee", en: "Coffee", ko: "커피", price: 500, liquid: "#5b3420" },
  { product: "latte", en: "Latte", ko: "카페라테", price: 700, liquid: "#b98258", foam: "#f4e6d4" },
  { product: "mocha", en: "Mocha", ko: "카페모카", price: 800, liquid: "#7a4630", foam: "#fbf3ea" },
  { product: "green tea", en: "Green tea", ko: "녹차", price: 500, liquid: "#a3b45c" },
  { product: "hot chocolate", en: "Hot chocolate", ko: "핫초코", price: 700, liquid: "#6b3a2a", foam: "#e8c9a8" },
  { product: "lemonade", en: "Lemonade", ko: "레모네이드", price: 600, liquid: "#f2cf4a", cold: true },
];

const drinkOf = (product: string): Drink | undefined => drinks.find(drink => drink.product === product.toLowerCase());

/** The localized name of a drink on the menu. Other products keep the name in the order. */
export const nameOf = (product: string): string => drinkOf(product)?.[language.value] ?? product;

const plain = { liquid: "#8a6a50", foam: undefined, cold: false };

const GLASS = "M11 18h36l-3 30a6 6 0 0 1-6 5H20a6 6 0 0 1-6-5z";
const pen = { fill: "none", stroke: "currentColor", "stroke-width": 2.5 };

const Steam = () => (
  <path d="M24 13c-3-3 3-5 0-9M33 13c-3-3 3-5 0-9" {...pen} stroke-width="2" stroke-linecap="round" opacity="0.45" />
);
const Straw = () => <path d="M33 34 38 6h6" {...pen} stroke-linecap="round" opacity="0.6" />;

/** A decorative drawing of a drink. The adjacent text carries the same information. */
export function Cup({ product, size = 48 }: { product: string; size?: number }) {
  const { liquid, foam, cold } = drinkOf(product) ?? plain;
  return (
    <svg class="cup" width={size} height={size} viewBox="0 0 60 60" aria-hidden="true">
      {cold ? <Straw /> : <Steam />}
      <path d={GLASS} fill="#fffdfa" />
      <path d="M13 24h32l-2.5 23a5 5 0 0 1-5 4h-17a5 5 0 0 1-5-4z" fill={liquid} />
      {foam && <path d="M13 24h32l-.6 5.5q-5 4-10 0t-10.5 0-10.2 0z" fill={foam} />}
      <path d={GLASS} {...pen} stroke-linejoin="round" />
      {!cold && <path d="M46 26h4a6 6 0 0 1 0 14h-5" {...pen} />}
    </svg>
  );
}
