// What the cafeteria offers. Until its manager makes a menu, the node takes any product at any price, and the shop shows samples.

import { useLoaded } from "../../../web/core/live";
import { read } from "../../../web/core/node";
import { language } from "../../../web/core/preferences";
import { type Numbered, rowsOf } from "../../../web/parts/numbered";
import { eventsOf } from "../../../web/parts/own_rows";
import type { components } from "./schema";

export type Product = Pick<components["schemas"]["product"], "productName" | "price" | "soldOut"> & Numbered;

export const useMenu = () =>
  useLoaded("/products?size=1000", {
    read: async (path, end) => rowsOf<Product>(await read(path, end)),
    after: { stream: eventsOf("menu"), when: event => event.context === "menu" },
  });

interface Drink {
  /** As the API has it: `productName`. */
  readonly product: string;
  readonly en: string;
  readonly ko: string;
  readonly price: number;
  /** Its colour in the cup, and of what is on top. */
  readonly liquid: string;
  readonly foam?: string;
  readonly cold?: boolean;
}

const drinks: readonly Drink[] = [
  { product: "coffee", en: "Coffee", ko: "커피", price: 500, liquid: "#5b3420" },
  { product: "latte", en: "Latte", ko: "카페라테", price: 700, liquid: "#b98258", foam: "#f4e6d4" },
  { product: "mocha", en: "Mocha", ko: "카페모카", price: 800, liquid: "#7a4630", foam: "#fbf3ea" },
  { product: "green tea", en: "Green tea", ko: "녹차", price: 500, liquid: "#a3b45c" },
  { product: "hot chocolate", en: "Hot chocolate", ko: "핫초코", price: 700, liquid: "#6b3a2a", foam: "#e8c9a8" },
  { product: "lemonade", en: "Lemonade", ko: "레모네이드", price: 600, liquid: "#f2cf4a", cold: true },
];

export const samples: readonly Product[] = drinks.map(({ product, price }, id) => ({
  id,
  productName: product,
  price,
  soldOut: false,
}));

export const drinkOf = (product: string): Drink | undefined =>
  drinks.find(drink => drink.product === product.toLowerCase());

/** The drink's name in the reader's language; what is no sample is called as it was ordered. */
export const nameOf = (product: string): string => drinkOf(product)?.[language.value] ?? product;
