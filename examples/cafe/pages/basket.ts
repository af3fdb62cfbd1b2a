// The basket. Pure functions: each returns a new basket.

import type { Money } from "crema-web/core/money";

export interface Option {
  readonly name: string;
  readonly price: Money;
  /** Options of one group exclude each other. */
  readonly group?: string;
}

export interface Product {
  readonly id: number;
  readonly productName: string;
  readonly price: Money;
  readonly soldOut: boolean;
  readonly category?: string;
  readonly position?: number;
  readonly taxRate?: number;
  readonly takeAwayTaxRate?: number;
  readonly pictureId?: number;
  readonly options?: readonly Option[];
  readonly requiredGroups?: readonly string[];
  readonly readyMade?: boolean;
}

export interface Line {
  readonly productId: number;
  readonly productName: string;
  /** Their names, in the order of the menu. */
  readonly options: readonly string[];
  readonly qty: number;
  /** In minor units, with the options, as the customer saw it. */
  readonly unitPrice: number;
}

export type Basket = readonly Line[];

export type Dining = "EatIn" | "TakeAway";

export const LINES_MAX = 30; // the node's limit
export const QTY_MAX = 99;

export const totalOf = (basket: Basket) => basket.reduce((sum, { qty, unitPrice }) => sum + qty * unitPrice, 0);
export const countOf = (basket: Basket) => basket.reduce((sum, { qty }) => sum + qty, 0);

function lineOf({ id, productName, price, options = [] }: Product, names: readonly string[], qty: number): Line {
  const chosen = options.filter(({ name }) => names.includes(name));
  // A group may be newer than the choice.
  const allowed = chosen.filter(one => !one.group || one === chosen.find(({ group }) => group === one.group));
  const unitPrice = allowed.reduce((sum, option) => sum + option.price.amount, price.amount);
  return { productId: id, productName, options: allowed.map(({ name }) => name), qty, unitPrice };
}

const isSame = (a: Line, b: Line) =>
  a.productId === b.productId && a.unitPrice === b.unitPrice && JSON.stringify(a.options) === JSON.stringify(b.options);

/** The required groups of which the line has no option. */
export function missingChoices(line: Line, menu: readonly Product[]): readonly string[] {
  const { options = [], requiredGroups = [] } = menu.find(({ id }) => id === line.productId) ?? {};
  return requiredGroups.filter(
    wanted => !options.some(({ name, group }) => group === wanted && line.options.includes(name)),
  );
}

export const isComplete = (basket: Basket, menu: readonly Product[]) =>
  basket.every(line => missingChoices(line, menu).length === 0);

/** Joins equal lines. */
export function merged(basket: Basket): Basket {
  const lines: Line[] = [];
  for (const line of basket) {
    const same = lines.find(other => isSame(other, line) && other.qty + line.qty <= QTY_MAX);
    if (same) lines[lines.indexOf(same)] = { ...same, qty: same.qty + line.qty };
    else lines.push(line);
  }
  return lines;
}

/** Adds one unit. A product with options becomes the last line, so that they can be chosen. A full basket is returned as it is. */
export function withProduct(basket: Basket, product: Product): Basket {
  const line = lineOf(product, [], 1);
  const next = product.options?.length ? [...merged(basket), line] : merged([...basket, line]);
  return next.length > LINES_MAX ? basket : next;
}

/** 0 removes the line. */
export const withQty = (basket: Basket, index: number, qty: number): Basket =>
  basket.map((line, i) => (i === index ? { ...line, qty: Math.min(qty, QTY_MAX) } : line)).filter(line => line.qty > 0);

/** Switches an option of a line on or off. It replaces the other option of its group. */
export function withOption(basket: Basket, index: number, product: Product, name: string): Basket {
  const groupOf = (one: string) => product.options?.find(option => option.name === one)?.group;
  return basket.map((line, i) => {
    if (i !== index) return line;
    const others = line.options.filter(one => one !== name && !(groupOf(one) && groupOf(one) === groupOf(name)));
    return lineOf(product, line.options.includes(name) ? others : [...others, name], line.qty);
  });
}

export type Correction = { readonly productName: string } & (
  | { readonly kind: "removed" | "soldOut" }
  | { readonly kind: "optionRemoved"; readonly option: string }
  | { readonly kind: "priceChanged"; readonly before: number; readonly now: number }
);

/** Updates the basket to the current menu, and lists the corrections to show to the customer. */
export function corrected(basket: Basket, menu: readonly Product[]): { basket: Basket; corrections: Correction[] } {
  const corrections: Correction[] = [];
  const lines = basket.flatMap(line => {
    const product = menu.find(({ id }) => id === line.productId);
    if (!product || product.soldOut) {
      corrections.push({ kind: product ? "soldOut" : "removed", productName: line.productName });
      return [];
    }
    const next = lineOf(product, line.options, line.qty);
    const { productName, unitPrice } = next;
    for (const option of line.options.filter(name => !next.options.includes(name)))
      corrections.push({ kind: "optionRemoved", productName, option });
    if (unitPrice !== line.unitPrice)
      corrections.push({ kind: "priceChanged", productName, before: line.unitPrice, now: unitPrice });
    return [next];
  });
  return { basket: lines, corrections };
}

/** `lines` and `amt` of a request that places or amends an order. */
export const requestOf = (basket: Basket, currency: string) => ({
  lines: merged(basket).map(({ productId, qty, options, unitPrice }) => ({
    productId,
    qty,
    options,
    unitPrice: { amount: unitPrice, currency },
  })),
  amt: { amount: totalOf(basket), currency },
});
